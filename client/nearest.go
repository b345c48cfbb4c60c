package client

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// minGain is the minimum improvement in round-trip time for which a player moves to
// another node. See nearerByEnough.
const minGain = 10 * time.Millisecond

// confirmations is the number of consecutive measurements in which another node must
// be clearly nearer before the client switches to it.
const confirmations = 2

// ranking orders nodes by round-trip time and tracks the preferred node. The caller
// must synchronize access.
type ranking struct {
	// rtt holds each node's round-trip time, or 0 if its last probe failed.
	rtt    []time.Duration
	health []health
	// regions holds each node's region. lots is a random order that decides between equally
	// near nodes of a region. It never changes, so a node that starts later gets its share of
	// the clients, and the others stay where they are.
	regions []string
	lots    []int
	// byDistance lists the nodes by distance, and then by lot.
	byDistance []int
	// preferred is the node to use, or -1 until a node has responded.
	preferred int
	// challenger is a node that is significantly nearer than preferred, or -1. streak
	// counts the consecutive rankings that it has won.
	challenger, streak int
	// complete is when all nodes were last probed.
	complete time.Time
}

func newRanking(nodes int) *ranking {
	r := &ranking{
		rtt: make([]time.Duration, nodes), health: make([]health, nodes), preferred: -1, challenger: -1,
		regions: make([]string, nodes), lots: rand.Perm(nodes), //nolint:gosec // not security sensitive
	}
	r.sort()
	return r
}

// sort updates byDistance. Regions at the same distance keep their configured order.
func (r *ranking) sort() {
	type key struct{ distance, region, lot int64 }
	keys := make([]key, len(r.rtt))
	r.byDistance = r.byDistance[:0]
	for i, region := range r.regions {
		keys[i] = key{int64(r.distance(i)), int64(i), int64(r.lots[i])}
		if region != "" {
			keys[i].region = int64(slices.Index(r.regions, region))
		}
		r.byDistance = append(r.byDistance, i)
	}
	slices.SortFunc(r.byDistance, func(i, j int) int {
		a, b := keys[i], keys[j]
		return cmp.Or(cmp.Compare(a.distance, b.distance), cmp.Compare(a.region, b.region), cmp.Compare(a.lot, b.lot))
	})
}

// due returns the nodes that need a probe. full is false if they are only the unresponsive ones.
// The others are spared, because they have taken over those nodes' players.
func (r *ranking) due(now time.Time, every time.Duration) (nodes []int, full bool) {
	all := r.preferred < 0 || now.Sub(r.complete) >= every
	if all {
		r.complete = now
	}
	for i, rtt := range r.rtt {
		if all || rtt == 0 || r.health[i].doubted || r.challenger >= 0 && (i == r.challenger || i == r.preferred) {
			nodes = append(nodes, i)
		}
	}
	return nodes, all || r.challenger >= 0
}

// measured records new round-trip times and updates the preferred node.
func (r *ranking) measured(rtt []time.Duration) {
	copy(r.rtt, rtt)
	r.sort()
	best := r.best()
	switch {
	case best < 0:
		return
	case r.preferred < 0 || r.rtt[r.preferred] == 0:
		r.prefer(best)
	case !nearerByEnough(r.rtt[r.preferred], r.rtt[best]):
		r.prefer(r.preferred)
	case r.challenger != best:
		r.challenger, r.streak = best, 1
	default:
		r.streak++
	}
	if r.streak >= confirmations {
		r.prefer(best)
	}
}

// prefer chooses node, or an equally near node of its region that has a better lot.
func (r *ranking) prefer(node int) {
	for i := range r.rtt {
		if r.areNeighbors(node, i) && r.distance(i) == r.distance(node) && r.lots[i] < r.lots[node] {
			node = i
		}
	}
	r.preferred, r.challenger, r.streak = node, -1, 0
}

// areNeighbors reports whether two nodes are in one region and have both responded.
func (r *ranking) areNeighbors(a, b int) bool {
	return r.regions[a] != "" && r.regions[a] == r.regions[b] && r.rtt[a] > 0 && r.rtt[b] > 0
}

// distance returns a node's round-trip time, or that of its region's nearest node if the two
// differ by less than minGain.
func (r *ranking) distance(node int) time.Duration {
	nearest := r.rtt[node]
	for i, rtt := range r.rtt {
		if rtt < nearest && r.areNeighbors(node, i) {
			nearest = rtt
		}
	}
	if r.rtt[node]-nearest < minGain {
		return nearest
	}
	return r.rtt[node]
}

// best returns the nearest node that responded, or -1 if none did.
func (r *ranking) best() int {
	best := -1
	for i, rtt := range r.rtt {
		if rtt > 0 && (best < 0 || rtt < r.rtt[best]) {
			best = i
		}
	}
	return best
}

// nearerByEnough reports whether candidate is enough of an improvement to move
// players. The margin prevents flapping between nodes with similar latency.
func nearerByEnough(present, candidate time.Duration) bool {
	return 3*candidate < 2*present && present-candidate >= minGain
}

// asNear reports whether node is healthy and less than minGain farther away than
// other.
func (r *ranking) asNear(node, other int, now time.Time) bool {
	return r.rtt[node] > 0 && !r.avoided(node, now) && r.rtt[node]-r.rtt[other] < minGain
}

// avoided reports whether a node should be tried last, because it failed recently or
// is draining.
func (r *ranking) avoided(node int, now time.Time) bool {
	s := &r.health[node]
	return s.doubted || now.Before(s.avoidUntil) || now.Before(s.leavingUntil)
}

// order returns all nodes in the order in which to try them. Healthy nodes come first,
// starting with the preferred node and then by round-trip time. Suspect nodes that
// also fail probes come last.
func (r *ranking) order(now time.Time) []int {
	nodes := slices.Clone(r.byDistance)
	class := func(i int) int {
		switch {
		case r.avoided(i, now) && r.rtt[i] == 0:
			return 4
		case r.avoided(i, now):
			return 3
		case i == r.preferred:
			return 0
		case r.rtt[i] > 0:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(nodes, func(a, b int) int { return cmp.Compare(class(a), class(b)) })
	return nodes
}
