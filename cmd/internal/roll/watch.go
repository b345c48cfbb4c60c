package roll

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

const (
	watchEvery = time.Second
	// troubleTime is how long the cluster may be unhealthy while it is monitored after
	// a restart. It is long enough for a planned leadership transfer, and shorter than
	// the time for which a client retries.
	troubleTime = 10 * time.Second
)

var (
	// ownFaults are the error codes that always indicate a problem in the node itself.
	// A bad request, a leadership transfer or a restart cannot cause them.
	ownFaults = []string{"internal", "bad_seed", "disk_full"}
	// steadyFaults are the error codes that indicate a problem once a restart is
	// complete. Some of them are normal while a node is stopping or starting.
	steadyFaults = slices.Concat(ownFaults, []string{"no_leader", "unavailable"})
)

// watch polls the nodes for r.Pause after a restart and returns their last status. It
// fails if a node's metrics show new serious errors.
//
// It also fails if the cluster stays unhealthy for troubleTime, which is how it
// detects a stalled shard. Error counters cannot show a stall, because a normal
// leadership transfer causes the same retryable errors.
func (r *Roll) watch(ctx context.Context, restarted string, last nodes) (nodes, error) {
	short := retryPolicy{within: troubleTime, tell: func(string, ...any) {}}
	for end := time.Now().Add(r.Pause); ; {
		if !wait.For(ctx, min(watchEvery, time.Until(end))) {
			return nil, ctx.Err()
		}
		now, err := r.awaitHealthy(ctx, short, func(all nodes) error { return all.serveWith(restarted, r.To) })
		if err == nil {
			err = now.failedSince(last, steadyFaults)
		}
		if err != nil || !time.Now().Before(end) {
			return now, err
		}
		last = now
	}
}

// forget drops the metrics of a restarted node, whose counters start again at 0.
func (all nodes) forget(name string) nodes {
	rest := slices.Clone(all)
	for i, n := range rest {
		if n.GetNode() == name {
			rest[i].metrics = nil
		}
	}
	return rest
}

// failedSince compares the nodes' metrics with an earlier reading. It returns an error
// if a node has since restarted, had a game module fail, or rejected a call with one
// of the given error codes.
func (all nodes) failedSince(before nodes, faults []string) error {
	for i, n := range all {
		if !n.stopped && n.countersReset(before[i]) {
			return fmt.Errorf("%s restarted unexpectedly: see its log", n.GetNode())
		}
		now, then := n.sums("edgereel_refusals_total", "code"), before[i].sums("edgereel_refusals_total", "code")
		for _, code := range faults {
			if now[code] > then[code] {
				return fmt.Errorf("%s has refused %d calls with %s", n.GetNode(), now[code]-then[code], code)
			}
		}
		if failed := n.total("edgereel_incidents_total") - before[i].total("edgereel_incidents_total"); failed > 0 {
			return fmt.Errorf("%d game steps have failed on %s", failed, n.GetNode())
		}
	}
	return nil
}

// countersReset reports whether any of the node's counters decreased, which means that
// it restarted.
func (n node) countersReset(before node) bool {
	for _, m := range before.metrics {
		name := m.GetName()
		if (strings.HasSuffix(name, "_total") || name == "edgereel_fsync_seconds") && n.total(name) < before.total(name) {
			return true
		}
	}
	return false
}
