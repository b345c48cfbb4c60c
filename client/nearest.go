package client

import (
	"cmp"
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
	// preferred is the node to use, or -1 until a node has responded.
	preferred int
	// challenger is a node that is significantly nearer than preferred, or -1. streak
	// counts the consecutive rankings that it has won.
	challenger, streak int
	// complete is when all nodes were last probed.
	complete time.Time
}

func newRanking(nodes int) *ranking {
	return &ranking{
		rtt: make([]time.Duration, nodes), health: make([]health, nodes), preferred: -1, challenger: -1,
	}
}

// known returns the round-trip times that are still fresh, with 0 for each node that
// needs a probe. While a node is unresponsive, only that node is probed repeatedly.
// The other nodes are spared because they have taken over its players, and a probe's
// handshake costs them more than a game step.
func (r *ranking) known(now time.Time, every time.Duration) []time.Duration {
	known := make([]time.Duration, len(r.rtt))
	if r.preferred < 0 || r.challenger >= 0 || now.Sub(r.complete) >= every {
		r.complete = now
		return known
	}
	for i, rtt := range r.rtt {
		if !r.health[i].doubted {
			known[i] = rtt
		}
	}
	return known
}

// measured records new round-trip times and updates the preferred node.
func (r *ranking) measured(rtt []time.Duration) {
	copy(r.rtt, rtt)
	best := r.best()
	switch {
	case best < 0:
		return
	case r.preferred < 0 || r.rtt[r.preferred] == 0:
		r.prefer(best)
	case !nearerByEnough(r.rtt[r.preferred], r.rtt[best]):
		r.challenger, r.streak = -1, 0
	case r.challenger != best:
		r.challenger, r.streak = best, 1
	default:
		r.streak++
	}
	if r.streak >= confirmations {
		r.prefer(best)
	}
}

func (r *ranking) prefer(node int) {
	r.preferred, r.challenger, r.streak = node, -1, 0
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
	return now.Before(r.health[node].avoidUntil) || now.Before(r.health[node].leavingUntil)
}

// order returns all nodes in the order in which to try them. Healthy nodes come first,
// starting with the preferred node and then by round-trip time. Suspect nodes that
// also fail probes come last.
func (r *ranking) order(now time.Time) []int {
	nodes := make([]int, len(r.rtt))
	for i := range nodes {
		nodes[i] = i
	}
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
	slices.SortStableFunc(nodes, func(a, b int) int {
		return cmp.Or(cmp.Compare(class(a), class(b)), cmp.Compare(r.rtt[a], r.rtt[b]))
	})
	return nodes
}
