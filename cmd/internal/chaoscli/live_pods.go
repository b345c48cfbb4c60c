package chaoscli

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment/outside"
)

// chartCommands stop and start a voter of the Helm chart.
const chartCommands = `  --inject 'kubectl --context "$REGION" scale statefulset "edgereel-voter-$NODE" --replicas 0' \
  --heal 'kubectl --context "$REGION" scale statefulset "edgereel-voter-$NODE" --replicas 1'`

// namedPods is the adapter of --kubernetes. It refuses a node whose pod has another name.
type namedPods struct {
	outside.Kubernetes
	// checked has the nodes that were looked up, so that an injection does not wait for that again.
	checked sync.Map
}

// Step implements outside.Adapter.
func (p *namedPods) Step(ctx context.Context, node, fault string) (outside.Step, error) {
	if _, done := p.checked.Load(node); !done {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		// Other errors prove nothing, because an account may delete pods that it cannot read.
		out, err := exec.CommandContext(ctx, "kubectl", "-n", p.Namespace, "get", "pod", node).CombinedOutput()
		if err != nil && bytes.Contains(out, []byte("NotFound")) {
			return outside.Step{}, fmt.Errorf("the namespace %s of the current context has no pod %s. With the Helm chart, use the fault stop, and replace --kubernetes with:\n%s", p.Namespace, node, chartCommands)
		}
		p.checked.Store(node, true)
	}
	return p.Kubernetes.Step(ctx, node, fault)
}
