package outside

import (
	"context"
	"fmt"
)

// Kubernetes is an Adapter that uses kubectl. The nodes must be pods of a StatefulSet,
// each named after its node. Those of the Helm chart are not.
type Kubernetes struct{ Namespace string }

var _ Adapter = Kubernetes{}

// Step implements Kill and Stop by deleting the pod, which its controller then
// recreates. It implements BlackHole with a NetworkPolicy that denies all traffic, so
// the cluster's network plugin must enforce policies.
func (k Kubernetes) Step(_ context.Context, node, fault string) (Step, error) {
	kubectl := "kubectl -n " + quote(k.Namespace)
	pod := quote(node)
	switch fault {
	case Kill:
		return Step{Make: fmt.Sprintf("%s delete pod %s --grace-period=0 --force --wait=false", kubectl, pod)}, nil
	case Stop:
		return Step{Make: fmt.Sprintf("%s delete pod %s --wait=false", kubectl, pod)}, nil
	case BlackHole:
		name := quote("chaos-" + node)
		policy := fmt.Sprintf(`{"apiVersion":"networking.k8s.io/v1","kind":"NetworkPolicy","metadata":{"name":%q},`+
			`"spec":{"podSelector":{"matchLabels":{"statefulset.kubernetes.io/pod-name":%q}},"policyTypes":["Ingress","Egress"]}}`, "chaos-"+node, node)
		return Step{
			Make: fmt.Sprintf("echo %s | %s apply -f -", quote(policy), kubectl),
			Heal: fmt.Sprintf("%s delete networkpolicy %s --ignore-not-found", kubectl, name),
		}, nil
	}
	return Step{}, fmt.Errorf("%s: %w: only %s, %s and %s are supported with --kubernetes; use --inject and --heal instead", fault, ErrCannot, BlackHole, Kill, Stop)
}
