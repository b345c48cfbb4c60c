package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

const helmWithBackup = helmTemplate + "--values backup.yaml "

// drillPod returns the pod that the release's CronJob would create.
func drillPod(all []manifest) manifest {
	template := having(all, "kind", "CronJob")[0].part("spec.jobTemplate.spec.template")
	return manifest{"apiVersion": "v1", "kind": "Pod", "metadata": manifest{"name": "drill", "labels": template.part("metadata.labels")}, "spec": template["spec"]}
}

// Only the voters and the drill reach the target, and only the drill has the private key.
func (k kube) testBackup(t *testing.T) {
	rendered := k.run(t, helmWithBackup)
	all := manifests(t, rendered)
	drill, err := yaml.Marshal(drillPod(all))
	if err != nil {
		t.Fatal(err)
	}
	if err := k.validate(t, rendered+"\n---\n"+string(drill)); err != nil {
		t.Error(err)
	}
	var got []string
	for _, pod := range append(podsOf(all), drillPod(all)) {
		access := pod.name() + ":"
		for _, volume := range pod.list("spec.volumes") {
			if secret := volume.text("secret.secretName"); secret != "" && len(having(pod.container().list("volumeMounts"), "name", volume.text("name"))) == 1 {
				access += " " + secret
			}
		}
		for _, policy := range having(all, "kind", "NetworkPolicy") {
			for _, rule := range policy.list("spec.egress") {
				if rule.list("ports")[0].number("port") == 9000 && len(selectedBy(policy.part("spec.podSelector.matchLabels"), []manifest{pod})) > 0 {
					access += " " + rule.list("to")[0].text("ipBlock.cidr")
				}
			}
		}
		got = append(got, access)
	}
	slices.Sort(got)
	want := []string{"drill: private-key s3 192.0.2.0/24", "edgereel-edge-0: edgereel-edge-b", "edgereel-voter-a-0: s3 edgereel-voter-a 192.0.2.0/24"}
	if !slices.Equal(got, want) {
		t.Errorf("the pods have access to %q, want %q", got, want)
	}
	edited := " backup.yaml | " + helmTemplate + "--values -"
	for script, want := range map[string]string{
		helmWithBackup + "--set backup.secret=":                 "the pods cannot read /etc/edgereel-backup/credentials",
		helmWithBackup + "--set backup.drill.identitySecret=s3": "must differ",
		helmWithBackup + "--set-file plan=plan.yaml":            "no backup.target",
		"sed s,s3:/,," + edited:                                 "share no directory",
		`sed 's/endpoint: [^,]*,//'` + edited:                   "{port: 443, protocol: TCP}",
	} {
		if out, err := k.try(t, "", script); !strings.Contains(fmt.Sprint(out, err), want) {
			t.Errorf("%s: %v, want %q", script, err, want)
		}
	}
}

// The CronJob's command line tests a backup in S3, and doctor reports the result.
func TestLong_ChartDrill(t *testing.T) {
	tier.Long(t)
	k, target := newKube(t), servers.Start(t)
	k.path = filepath.Dir(program(t)) + ":" + k.path
	port, err := provision.FreePorts(6)
	if err != nil {
		t.Fatal(err)
	}
	k.run(t, fmt.Sprintf(`edgereel backup keygen --out backup-key.txt; cp %s credentials
cat >plan.yaml <<END
cluster: prod
shards: 3
operators: [{id: acme, jurisdiction: TEST}]
nodes:
  - {node: a, region: eu-west, address: "127.0.0.1:%d"}
  - {node: b, region: us-east, address: "127.0.0.1:%d"}
  - {node: c, region: ap-south, address: "127.0.0.1:%d"}
backup:
  target: {url: %q, endpoint: %q, credentials_file: /etc/edgereel-backup/credentials}
  recipients: [$(grep -o 'age1[a-z0-9]*' backup-key.txt)]
END`, target.CredentialsFile, port, port+2, port+4, target.URL, target.Endpoint))
	mounts := strings.NewReplacer("/etc/edgereel-backup", k.home, "/etc/edgereel-drill", k.home, "=/tmp", "="+t.TempDir())
	drill := "env -u HOME edgereel"
	for _, arg := range valueAt[[]any](drillPod(manifests(t, k.run(t, helmWithBackup+"--set-file plan=plan.yaml"))).container(), "args") {
		drill += " " + mounts.Replace(arg.(string))
	}
	out := k.run(t, `sed -i "s,/etc/edgereel-backup,$PWD," plan.yaml
edgereel cluster init --plan plan.yaml --out prod
export EDGEREEL_CLUSTER=prod/cluster.json pids=
trap 'kill $pids; wait' EXIT
for n in a b c; do edgereel node --config prod/nodes/$n/node.yaml >$n.log 2>&1 & pids="$pids $!"; done
timeout 120 sh -c 'until edgereel play --game comet-spins --rounds 20; do :; done'
edgereel backup now
`+drill+`
timeout 120 sh -c 'until edgereel doctor | grep -B1 "it last passed"; do :; done'`)
	wantOutput(t, out, `fine +backup +it is \d+s old\nfine +restore drill`)
}
