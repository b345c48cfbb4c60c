package shardsim

import (
	"fmt"
	"strings"
	"time"
)

// String is the report of a run.
func (r *Result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %s of virtual time, %d faults, %d leaders lost, %d acknowledged, %d refused, %d unknown, %d reads in %d attempts\n",
		r.Seed, r.Virtual.Round(time.Second), len(r.Faults), r.LeaderLosses(), r.Acknowledged, r.Refused, r.Unknown, r.Reads, r.Attempts)
	fmt.Fprintf(&b, "  faults: %v; nodes that stopped by themselves %d, segments fetched %d, messages lost %d, repeated %d\n",
		r.Kinds(), r.Stopped, r.Segments, r.Lost, r.Repeated)
	fmt.Fprintf(&b, "  %d operations in the journals, %d zero-sum checks, final ledger version %d\n", r.Records, r.Looks, r.Version)
	fmt.Fprintf(&b, "  no shard was without a leader for longer than %s while a majority was connected; all replicas had caught up %s after a fault\n",
		r.Leaderless, r.CaughtUp.Round(time.Millisecond))
	for i, v := range r.Violations {
		if i == shownViolations {
			fmt.Fprintf(&b, "  and %d more\n", len(r.Violations)-i)
			break
		}
		fmt.Fprintf(&b, "  VIOLATION %s\n", v)
	}
	return b.String()
}

// LeaderLosses is how often a shard lost its leader to a fault.
func (r *Result) LeaderLosses() int {
	n := 0
	for _, f := range r.Faults {
		n += f.Lost
	}
	return n
}

// Kinds returns the number of injected faults of each kind.
func (r *Result) Kinds() map[Kind]int {
	kinds := map[Kind]int{}
	for _, f := range r.Faults {
		kinds[f.Fault.Kind]++
	}
	return kinds
}
