package members

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
)

// healthiestFirst sorts nodes in place by expected response time, based on gossip.
// Draining nodes come after serving ones, and nodes that are not alive come last.
func healthiestFirst(nodes []string, members []membership.Member) []string {
	type health struct {
		class int
		wait  time.Duration
	}
	const serving, draining, absent = 0, 1, 2
	of := func(node string) health {
		i := slices.IndexFunc(members, func(m membership.Member) bool { return m.Node == node })
		switch {
		case i < 0 || members[i].State != membership.StateAlive:
			return health{class: absent}
		case members[i].Draining:
			return health{draining, expectedWait(members[i])}
		}
		return health{serving, expectedWait(members[i])}
	}
	slices.SortStableFunc(nodes, func(a, b string) int {
		x, y := of(a), of(b)
		return cmp.Or(cmp.Compare(x.class, y.class), cmp.Compare(x.wait, y.wait))
	})
	return nodes
}

// expectedWait scales the round-trip time by an estimate of queueing delay. The factor
// is 2 at half load and 100 at full load.
func expectedWait(m membership.Member) time.Duration {
	if m.RTT == 0 {
		return math.MaxInt64 // not measured yet
	}
	return m.RTT * 100 / time.Duration(100-min(m.LoadPercent, 99))
}
