package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// waiter is a process of a voter that a peer has not admitted. The address is empty if the
// process has reported that itself.
type waiter struct{ voter, peer, address string }

func waitersIn(reading map[string]*dto.MetricFamily) (found []waiter) {
	for _, series := range reading["edgereel_waiting_process"].GetMetric() {
		found = append(found, waiter{labelOf(series, "voter"), labelOf(series, "peer"), labelOf(series, "address")})
	}
	return found
}

// waiters returns the processes that waited at both readings. A shorter wait is normal after a crash.
func (c *cluster) waiters() (found []waiter) {
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, w := range waitersIn(n.Metrics.after) {
			if slices.Contains(waitersIn(n.Metrics.before), w) {
				found = append(found, w)
			}
		}
	}
	return found
}

// waitsAmong reports whether one of the nodes waits for another of them.
func (c *cluster) waitsAmong(nodes ...string) bool {
	return slices.ContainsFunc(c.waiters(), func(w waiter) bool { return slices.Contains(nodes, w.voter) && slices.Contains(nodes, w.peer) })
}

// waitingProcesses reports the voters that have a process waiting to be admitted.
func (c *cluster) waitingProcesses() {
	peers, addresses := map[string][]string{}, map[string][]string{}
	for _, w := range c.waiters() {
		peers[w.voter] = append(peers[w.voter], w.peer)
		if w.address != "" {
			addresses[w.voter] = append(addresses[w.voter], w.address)
		}
	}
	list := func(names []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
	}
	for _, voter := range slices.Sorted(maps.Keys(peers)) {
		says := fmt.Sprintf("it waits for %s to admit it, because another process of this voter may be running", list(peers[voter]))
		if len(addresses[voter]) > 0 {
			says += "; the waiting one calls from " + list(addresses[voter])
		}
		do := "run this voter on only one host, the one with its newest data, and keep both data directories; the remaining process is then admitted within seconds"
		c.fail("process of "+voter, says, do)
	}
}
