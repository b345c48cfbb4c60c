package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	helmTemplate = `helm template edgereel deploy/helm/edgereel --set image="$IMAGE" --set region=eu-west `
	helmOfPlan   = helmTemplate + "--set-file plan=plan.yaml "
)

// TestLong_Kubernetes repeats these checks with an API server.
func TestChart(t *testing.T) {
	tier.Long(t)
	newKube(t).testTemplates(t)
}

func (k kube) testTemplates(t *testing.T) {
	t.Run("values", k.testValues)
	t.Run("areas", k.testAreas)
	t.Run("backup", k.testBackup)
	t.Run("analytics", k.testAnalytics)
	t.Run("browser", k.testBrowser)
}

// judge says what is wrong with a release, and with the pods that would be made for it.
func (k kube) judge(t *testing.T, rendered string) error {
	t.Helper()
	all := manifests(t, rendered)
	for _, pod := range podsOf(all) {
		one, err := yaml.Marshal(pod)
		if err != nil {
			t.Fatal(err)
		}
		rendered += "\n---\n" + string(one)
	}
	err := k.validate(t, rendered)
	return errors.Join(err, misfits(all))
}

func (k kube) testValues(t *testing.T) {
	for script, wants := range map[string][]string{
		helmOfPlan: {`values: ["eu-west-1b"]`, `values: ["eu-west-1a","eu-west-1c"]`},
		"sed s/192.0.2/198.19.0/ plan.yaml >internal.yaml; " + helmTemplate + "--set-file plan=internal.yaml --set region=us-east,service.type=ClusterIP": {`values: ["1"]`, `clusterIP: "198.19.0.21"`},
		helmTemplate + "--values values.yaml": {`hostname":"a.example","pool":"own"`, `loadBalancerIP: "2001:db8::1"`, "{port: 443, protocol: UDP}"},
		"grep -v ^voters plan.yaml >all.yaml; " + helmTemplate + "--set-file plan=all.yaml --set region=ap-south": {"edgereel-voter-ap-1"},
		helmOfPlan + "--set voters.restoreImage=busybox":                                                          {"name: restore"},
		helmTemplate + "--set-file plan=grown.yaml":                                                               {"edgereel-voter-eu-3"},
	} {
		rendered := k.run(t, script)
		if err := k.judge(t, rendered); err != nil {
			t.Errorf("%s: %v", script, err)
		}
		for _, want := range wants {
			if !strings.Contains(rendered, want) {
				t.Errorf("%s gives no %s", script, want)
			}
		}
	}
	for flags, want := range map[string]string{
		"--set image=edgereel:1":                  "image",
		"--set voters.replicas=5":                 "replicas",
		"--set voters.maxUnavailable=2":           "maxUnavailable",
		"--set edges.min=3":                       "the plan has 2 edges",
		"--set region=moon":                       "no node in region moon",
		"--set 'edges.env[0].name=EDGEREEL_DATA'": "sets EDGEREEL_DATA itself",
		"--set-file plan=all.yaml":                "4 nodes vote in eu-west",
		"--set-file plan=values.yaml":             "plan has no nodes",
	} {
		if _, err := k.try(t, "", helmOfPlan+flags); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want a refusal with %q", flags, err, want)
		}
	}
}

// The registry and gossip span all areas, so every region must be able to call every other.
func (k kube) testAreas(t *testing.T) {
	for region, voter := range map[string]string{"eu-west": "eu-1", "us-north": "us-3", "ap-east": "ap-3"} {
		rendered := k.run(t, helmTemplate+"--set-file plan=areas.yaml --set region="+region)
		if err := k.judge(t, rendered); err != nil {
			t.Errorf("%s: %v", region, err)
		}
		all := manifests(t, rendered)
		if voters := having(podsOf(all), "metadata.name", "edgereel-voter-"+voter+"-0"); len(voters) != 1 {
			t.Errorf("%s has %d pods of its voter %s", region, len(voters), voter)
		}
		policy := having(all, "kind", "NetworkPolicy")[0]
		for _, want := range []struct {
			rules, peers string
			port         int
		}{{"spec.ingress", "from", 7443}, {"spec.egress", "to", 7443}, {"spec.egress", "to", 443}} {
			allows := func(rule manifest) bool {
				udp := having(rule.list("ports"), "protocol", "UDP")
				return rule[want.peers] == nil && slices.ContainsFunc(udp, func(p manifest) bool { return p.number("port") == want.port })
			}
			if !slices.ContainsFunc(policy.list(want.rules), allows) {
				t.Errorf("%s of %s does not allow UDP port %d for every address", want.rules, region, want.port)
			}
		}
	}
	// In an area, a shard has one voter in each region, however many voters the region has.
	uneven := `sed -E -e '/^voters|node: (ap-|us-[23]|eu-4)/d' -e 's/us-east, area: us/eu-west, area: eu/' areas.yaml >uneven.yaml
		echo '  - {node: eu-5, region: eu-west, area: eu, address: "192.0.2.15:7443"}' >>uneven.yaml; `
	if rendered := k.run(t, uneven+helmTemplate+"--set-file plan=uneven.yaml"); strings.Count(rendered, "kind: StatefulSet") != 3 {
		t.Errorf("eu-west does not have three of the five voters:\n%s", rendered)
	}
}

// Each seeded defect is found, and for its own reason.
func (k kube) testDefects(t *testing.T) {
	sound := k.run(t, helmOfPlan+"; echo ---; cat others.yaml")
	if err := k.judge(t, sound); err != nil {
		t.Fatal(err)
	}
	for _, defect := range []struct{ name, from, to, found string }{
		{"missing volume", "name: tmp, emptyDir", "name: other, emptyDir", `Not found: "tmp"`},
		{"more at least than at most", "minReplicas: 1", "minReplicas: 3", "spec.maxReplicas: Invalid"},
		{"misspelt strategy", "type: OnDelete", "type: OnDelet", "spec.updateStrategy: Invalid"},
		{"mixed access modes", "[ReadWriteOncePod]", "[ReadWriteOncePod, ReadWriteOnce]", "with other access modes"},
		{"bad port name", "name: quic, containerPort", "name: QUIC_1, containerPort", `Invalid value: "QUIC_1"`},
		{"unknown field", "minReadySeconds:", "minReady:", "minReady: field not declared"},
		{"user -1", "runAsUser: 65532", "runAsUser: -1", "runAsUser: Invalid"},
		{"duplicate port", "name: https, containerPort", "name: quic, containerPort", `Duplicate value: "quic"`},
		{"minute 77", `"7 3 `, `"77 3 `, "spec.schedule: Invalid"},
		{"no surge and none unavailable", "maxSurge: 1", "maxSurge: 0", "may not be 0"},
		{"selector of nothing", "pod-name: edgereel-edge-1", "pod-name: edgereel-edge-2", "selects no pod"},
		{"missing target port", "targetPort: https", "targetPort: web", "leads to no port"},
		{"grace below preStop", "terminationMessagePolicy: FallbackToLogsOnError", "lifecycle: {preStop: {sleep: {seconds: 50}}}", "has no time to stop"},
		{"edge with a voter's files", "secretName: edgereel-edge-eu-3", "secretName: edgereel-voter-eu-1", "reads a voter's files"},
		{"scaled voter", "StatefulSet, name: edgereel-edge", "StatefulSet, name: edgereel-voter-eu-1", "scales no edges"},
		{"soft pod", "allowPrivilegeEscalation: false", "allowPrivilegeEscalation: true", "violates PodSecurity"},
	} {
		if err := k.judge(t, strings.Replace(sound, defect.from, defect.to, 1)); !strings.Contains(fmt.Sprint(err), defect.found) {
			t.Errorf("%s: %v, want %q", defect.name, err, defect.found)
		}
	}
}
