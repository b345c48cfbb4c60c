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
	// troubleTime is more than any planned move of a leader takes, and less than a client's budget.
	troubleTime = 10 * time.Second
)

var (
	// ownFaults are the refusals that no caller, no planned move and no restart causes.
	ownFaults = []string{"internal", "bad_seed", "disk_full"}
	// calmFaults are those while no node stops or starts.
	calmFaults = slices.Concat(ownFaults, []string{"no_leader", "unavailable"})
)

// watch looks at the cluster again and again for the pause after a restart, and gives its
// last look. Refusals cannot show a shard that stands still: a leader that goes home causes
// the same ones, and clients repeat them. So no trouble may last long.
func (r *Roll) watch(ctx context.Context, restarted string, last nodes) (nodes, error) {
	short := patience{troubleTime, func(string, ...any) {}}
	for end := time.Now().Add(r.Pause); ; {
		if !wait.For(ctx, min(watchEvery, time.Until(end))) {
			return nil, ctx.Err()
		}
		now, err := r.calm(ctx, short, func(all nodes) error { return all.serveWith(restarted, r.To) })
		if err == nil {
			err = now.failedSince(last, calmFaults)
		}
		if err != nil || !time.Now().Before(end) {
			return now, err
		}
		last = now
	}
}

// forget drops the counters of a node that is restarted: its next ones begin at 0.
func (all nodes) forget(name string) nodes {
	rest := slices.Clone(all)
	for i, n := range rest {
		if n.GetNode() == name {
			rest[i].metrics = nil
		}
	}
	return rest
}

// failedSince finds rounds that failed by the cluster's fault, and nodes that crashed.
func (all nodes) failedSince(before nodes, faults []string) error {
	for i, n := range all {
		if n.countsAnew(before[i]) {
			return fmt.Errorf("%s has started again by itself: its log says why", n.GetNode())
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

// countsAnew tells a node whose counters have fallen, which only a start does to them.
func (n node) countsAnew(before node) bool {
	for _, m := range before.metrics {
		name := m.GetName()
		if (strings.HasSuffix(name, "_total") || name == "edgereel_fsync_seconds") && n.total(name) < before.total(name) {
			return true
		}
	}
	return false
}
