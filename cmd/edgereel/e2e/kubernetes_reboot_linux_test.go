package e2e

import (
	"errors"
	"fmt"
)

// powerOff kills the containers of the selected voter's pod, as a reboot would. Without its
// sandbox, the pod gets a new IP address. Containers that have already exited cannot be killed, so
// the caller must check the effect.
const powerOff = `list() {
  ctr --namespace k8s.io containers list --quiet "labels.\"io.kubernetes.pod.name\"==edgereel-voter-$NODE-0,labels.\"io.cri-containerd.kind\"==$1"
}
ids="$(list container) $(list sandbox)"
for id in $ids; do ctr --namespace k8s.io tasks kill --signal KILL "$id" || true; done`

// kube-proxy keeps the survivor's UDP flow on the old IP address until the pod is ready, and the
// pod is not ready until the survivor has admitted it. The players retry for two minutes.
func (c *kubeCluster) rebootWithRegionDown() {
	c.selectRegion("ap")
	c.run("kubectl scale statefulset edgereel-voter-ap-1 --replicas 0\n" + powerOff)
	c.awaitPods("voter", 2)
	c.t.Logf("the loss of a region made players wait %.2f s", c.awaitPlay().Seconds())

	const path = "namespaces/us/pods/edgereel-voter-us-1-0"
	c.selectRegion("us")
	before, err := c.api.get(c.t.Context(), path)
	c.must(err)
	c.run(powerOff)
	c.await(func() error {
		pod, err := c.api.get(c.t.Context(), path)
		if err != nil {
			return err
		}
		if ip := pod.text("status.podIP"); ip == "" || ip == before.text("status.podIP") {
			return fmt.Errorf("the rebooted pod has the address %q, want a new one", ip)
		}
		if !podIsReady(pod) {
			return errors.New("the rebooted pod is not ready")
		}
		return nil
	})
	c.t.Logf("the reboot of a second voter made players wait %.2f s", c.awaitPlay().Seconds())

	c.run("kubectl scale statefulset edgereel-voter-ap-1 --replicas 1 --context ap")
	c.awaitDoctor()
	// Later acts would take the pod's restart count for a crash.
	c.run(c.guide("Restart a voter", 0))
	c.awaitHealthy()
}
