package client

import (
	"math/rand/v2"
	"time"
)

// hedgeBudget limits the hedges of one caller that do not help, as gRPC's retry throttling does.
// A slow cluster would otherwise get every request from every node. The value is the number of
// successful calls that it takes to fill the budget again.
type hedgeBudget int

const (
	// maxHedges lets a call reach each of the connected nodes without delay.
	maxHedges = standbys
	// callsPerHedge successful calls earn one hedge.
	callsPerHedge = 10
	// A call that was never late counts as promptCalls calls, because the slowness is over.
	promptCalls = callsPerHedge / 2
)

func (b *hedgeBudget) spend() bool {
	if *b > (maxHedges-1)*callsPerHedge {
		return false
	}
	*b += callsPerHedge
	return true
}

func (b *hedgeBudget) earn(calls int) { *b = max(*b-hedgeBudget(calls), 0) }

// unpaidHedgeDelay returns how much longer a hedge waits if the budget is spent. It is never
// dropped, because the slow node may be down.
func unpaidHedgeDelay() time.Duration { return 2*time.Second + jitter(time.Second) }

// jitter returns a random duration from 0 to limit.
func jitter(limit time.Duration) time.Duration {
	return rand.N(limit + 1) //nolint:gosec // jitter is not security sensitive
}

// canHedge reports whether op may be in flight on two nodes at once.
func (r *route) canHedge(op operation) bool {
	return !op.pinned && op.timeout == 0 && len(r.c.nodes) > 1
}

// slowTimes scales the attempt timeout with the load: a call waits this many times the
// recent average latency before it tries another node.
const slowTimes = 4

// attemptTime returns how long a call waits for its current node before it hedges. The time
// grows after each attempt without a response. A node whose last call had to fail over gets
// less, based on recent latency.
func (r *route) attemptTime(p *progress) time.Duration {
	rtt, struck := r.c.roundTrip(r.at)
	usual := slowTimes * time.Duration(r.c.typical.Load())
	limit := max(r.c.cfg.AttemptTimeout+4*rtt, usual)
	if struck {
		limit = min(limit, max(r.c.cfg.AttemptTimeout/6, usual)+4*rtt)
	}
	for range min(p.silences, 8) {
		limit += limit / 2
	}
	return min(limit, maxAttemptTime)
}

// nextGone returns a channel that is closed when n's port is next reported unreachable.
func (n *node) nextGone() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.gone
}

// hurry makes all calls that are waiting for n try another node now.
func (n *node) hurry() {
	n.mu.Lock()
	defer n.mu.Unlock()
	close(n.gone)
	n.gone = make(chan struct{})
}

// setLate adds or removes an attempt that Full may cancel.
func (n *node) setLate(f *flight, late bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if late {
		n.late[f] = struct{}{}
	} else {
		delete(n.late, f)
	}
}

// Full is called when the stream to n is at its limit of requests in flight. It cancels the
// overdue attempts. Otherwise requests for one unresponsive shard could fill the stream and
// block the players of other shards.
func (n *node) Full() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for f := range n.late {
		f.cancel()
	}
	clear(n.late)
}
