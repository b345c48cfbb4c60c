package e2e

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// manifest is an object of Kubernetes, or a part of one. Paths are keys with dots between.
type manifest map[string]any

func manifests(t *testing.T, rendered string) (all []manifest) {
	t.Helper()
	for decoder := yaml.NewDecoder(strings.NewReader(rendered)); ; {
		var m manifest
		if err := decoder.Decode(&m); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, m)
	}
}

func valueAt[T any](m manifest, path string) T {
	if key, rest, deeper := strings.Cut(path, "."); deeper {
		return valueAt[T](m.part(key), rest)
	}
	value, _ := m[path].(T)
	return value
}

func (m manifest) part(path string) manifest { return valueAt[manifest](m, path) }
func (m manifest) text(path string) string   { return valueAt[string](m, path) }
func (m manifest) number(path string) int    { return valueAt[int](m, path) }
func (m manifest) name() string              { return m.text("metadata.name") }
func (m manifest) container() manifest       { return m.list("spec.containers")[0] }

func (m manifest) list(path string) (parts []manifest) {
	for _, part := range valueAt[[]any](m, path) {
		parts = append(parts, part.(manifest))
	}
	return parts
}

// having gives those that have a text at a path.
func having(all []manifest, path, value string) []manifest {
	return slices.DeleteFunc(slices.Clone(all), func(m manifest) bool { return m.text(path) != value })
}

func selectedBy(selector manifest, pods []manifest) []manifest {
	return slices.DeleteFunc(slices.Clone(pods), func(pod manifest) bool {
		for key, value := range selector {
			if pod.part("metadata.labels")[key] != value {
				return true
			}
		}
		return false
	})
}

// podsOf gives the pods that the StatefulSets of a release have when they are scaled out.
func podsOf(all []manifest) (pods []manifest) {
	for _, set := range having(all, "kind", "StatefulSet") {
		spec, count := maps.Clone(set.part("spec.template.spec")), set.number("spec.replicas")
		for _, scaler := range having(all, "spec.scaleTargetRef.name", set.name()) {
			count = scaler.number("spec.maxReplicas")
		}
		for _, claim := range set.list("spec.volumeClaimTemplates") {
			volume := manifest{"name": claim.name(), "persistentVolumeClaim": manifest{"claimName": claim.name()}}
			spec["volumes"] = append([]any{volume}, valueAt[[]any](spec, "volumes")...)
		}
		for i := range count {
			name, labels := fmt.Sprint(set.name(), "-", i), maps.Clone(set.part("spec.template.metadata.labels"))
			labels["statefulset.kubernetes.io/pod-name"] = name
			pods = append(pods, manifest{"apiVersion": "v1", "kind": "Pod", "metadata": manifest{"name": name, "labels": labels}, "spec": spec})
		}
	}
	return pods
}

// misfits finds what no API server sees: objects that do not fit each other, or a node.
func misfits(all []manifest) (err error) {
	pods := podsOf(all)
	voters := selectedBy(manifest{"app.kubernetes.io/component": "voter"}, pods)
	for _, m := range slices.Concat(all, pods) {
		want := func(ok bool, otherwise string) {
			if !ok {
				err = errors.Join(err, fmt.Errorf("%s %s %s", m["kind"], m.name(), otherwise))
			}
		}
		switch m["kind"] {
		case "Service":
			behind := selectedBy(m.part("spec.selector"), pods)
			if m.name() == "edgereel-games" { // it serves only files, and no peer calls it
				want(len(behind) == len(pods), "leaves pods out")
				want(!valueAt[bool](m, "spec.publishNotReadyAddresses"), "sends browsers to a node that is not ready")
			} else {
				want(len(behind) == 1 || len(behind) > 1 && m.text("spec.clusterIP") == "None", "selects no pod of its own")
				want(valueAt[bool](m, "spec.publishNotReadyAddresses"), "hides a node that waits for others")
			}
			for _, pod := range behind {
				for _, port := range m.list("spec.ports") {
					named := having(pod.container().list("ports"), "name", port.text("targetPort"))
					want(len(having(named, "protocol", port.text("protocol"))) > 0, "leads to no port")
				}
			}
		case "PodDisruptionBudget":
			want(len(selectedBy(m.part("spec.selector.matchLabels"), pods)) > 0, "selects no pod")
		case "NetworkPolicy":
			want(len(selectedBy(m.part("spec.podSelector.matchLabels"), pods)) == len(pods), "leaves pods out")
			for _, rule := range m.list("spec.ingress") {
				admin := slices.ContainsFunc(rule.list("ports"), func(p manifest) bool { return p["port"] == 7444 })
				want(!admin || len(rule.list("from")) > 0, "opens the admin port")
			}
		case "HorizontalPodAutoscaler":
			first := m.text("spec.scaleTargetRef.name") + "-0"
			want(len(having(pods, "metadata.name", first)) > len(having(voters, "metadata.name", first)), "scales no edges")
		case "StatefulSet":
			want(len(selectedBy(m.part("spec.selector.matchLabels"), voters)) == 0 || m.text("spec.updateStrategy.type") == "OnDelete", "restarts voters")
		case "Pod":
			c := m.container()
			want(m.number("spec.terminationGracePeriodSeconds") >= c.number("lifecycle.preStop.sleep.seconds")+40, "has no time to stop")
			want(c["image"] == pods[0].container()["image"], "has another image")
			want(c.text("livenessProbe.httpGet.path") == "/healthz/live", "is killed for want of a quorum")
			for _, voter := range voters {
				for _, volume := range voter.list("spec.volumes") {
					secret := volume.text("secret.secretName")
					want(secret == "" || voter.name() == m.name() || len(having(m.list("spec.volumes"), "secret.secretName", secret)) == 0, "reads a voter's files")
				}
			}
		}
	}
	return err
}
