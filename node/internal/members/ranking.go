package members

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/membership"
)

// healthiestFirst orders nodes by how soon each is likely to answer, as gossip has measured
// it. Nodes that drain follow the others, and those that are not alive come last. It sorts
// in place.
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

// expectedWait is the round trip, stretched as a queue stretches it: twice at half load, a
// hundred times at full load.
func expectedWait(m membership.Member) time.Duration {
	if m.RTT == 0 {
		return math.MaxInt64 // not measured yet
	}
	return m.RTT * 100 / time.Duration(100-min(m.LoadPercent, 99))
}
