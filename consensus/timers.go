package consensus

import (
	"slices"
	"time"
)

// Bounds of the timers that are derived from round trips (PROTOCOL 21).
const (
	// minHeartbeat is the lower limit of the heartbeat timeout. With a shorter
	// timeout, followers on a loaded two-core machine would depose healthy leaders.
	minHeartbeat = 150 * time.Millisecond
	// stall is the allowance for scheduler and garbage collector pauses.
	stall = 50 * time.Millisecond
	// leastSpreadLease is the minimum lease for a multi-region shard. It suits round
	// trips of up to 150 ms.
	leastSpreadLease = 300 * time.Millisecond
	// leaseFactor is the minimum ratio of the lease to the p99 round trip.
	leaseFactor = 1.5
)

// FitHeartbeat returns the heartbeat timeout for rtt, the round trip to the farthest
// voter that a quorum needs.
func FitHeartbeat(rtt time.Duration) time.Duration {
	return max(minHeartbeat, roundUp(4*rtt+stall))
}

// FitLease returns the shortest leader lease for the round-trip time rtt. It covers the pause
// between heartbeats, but no retransmission, so [Group.Retime] raises it.
func FitLease(rtt time.Duration) time.Duration {
	return max(minHeartbeat, roundUp(2*rtt))
}

// Fit fills in the timeouts that are not configured. last and worst are the latest and
// the longest round-trip time that the node has stored. spread is true for a
// multi-region shard.
//
// Short measured round trips never reduce the lease below that of the node's first
// start. They may come from a quiet period, and the load can return faster than
// [Group.Retime] follows it.
func (t Timers) Fit(last, worst time.Duration, spread bool) Timers {
	if mutantHalfLease && last > 0 {
		worst, spread = last, false
	}
	if t.Lease == 0 {
		t.Lease = FitLease(worst)
		if spread {
			t.Lease = max(t.Lease, leastSpreadLease)
		}
	}
	if t.Heartbeat == 0 {
		t.Heartbeat = max(t.Lease, FitHeartbeat(last))
		t.Election = t.Heartbeat
	}
	return t
}

// FitsLease reports whether a lease is long enough for a round trip.
func FitsLease(lease, rtt time.Duration) bool {
	return float64(lease) >= leaseFactor*float64(rtt)
}

// roundUp rounds d up to a fixed step, so that small changes in a measured round trip
// do not change the timeouts.
func roundUp(d time.Duration) time.Duration {
	const step = 10 * time.Millisecond
	return (d + step - 1) / step * step
}

// Place is a voter and its region.
type Place struct{ Node, Region string }

// FarthestNeeded returns the longest round trip that any leader would need to reach a
// quorum after any one region is lost. It skips regions whose loss leaves no quorum.
// If that skips every region, it considers the loss of a single voter instead. Two voters
// need each other. It returns false if too few round trips are known.
func FarthestNeeded(voters []Place, rtt func(a, b string) (time.Duration, bool)) (time.Duration, bool) {
	majority := len(voters)/2 + 1
	var farthest time.Duration
	known, looked := true, false
	lose := func(lost func(Place) bool) {
		left := slices.DeleteFunc(slices.Clone(voters), lost)
		if len(left) < majority {
			return
		}
		looked = true
		for _, leader := range left {
			needed, ok := nearest(leader, left, majority-1, rtt)
			farthest, known = max(farthest, needed), known && ok
		}
	}
	for _, v := range voters {
		lose(func(p Place) bool { return p.Region == v.Region })
	}
	if !looked {
		for _, v := range voters {
			lose(func(p Place) bool { return p.Node == v.Node })
		}
	}
	if len(voters) == 2 {
		lose(func(Place) bool { return false })
	}
	return farthest, known && looked
}

// nearest returns the round trip from a leader to the n-th nearest of the others.
func nearest(leader Place, others []Place, n int, rtt func(a, b string) (time.Duration, bool)) (time.Duration, bool) {
	var trips []time.Duration
	for _, o := range others {
		if o.Node == leader.Node {
			continue
		}
		if d, ok := rtt(leader.Node, o.Node); ok {
			trips = append(trips, d)
		}
	}
	if len(trips) < n {
		return 0, false
	}
	if n == 0 {
		return 0, true
	}
	slices.Sort(trips)
	return trips[n-1], true
}

// roundTripper is a Witness that knows the current round trips to other nodes.
type roundTripper interface {
	RTT(node string) (time.Duration, bool)
}

// timeoutFor returns the silence after which this replica agrees that a leader is lost. The
// heartbeat timeout suits the farthest voter, and a nearer leader is heard from more often.
func (g *Group) timeoutFor(leader string) time.Duration {
	return g.timeoutAt(g.roundTrips(leader))
}

// pollAfter returns the silence after which this replica asks the others whether a leader is
// lost. One refusal ends a poll, so it waits until the farthest voter could agree. That voter's
// round trip to the leader is at least the difference of this replica's two.
func (g *Group) pollAfter(leader string) time.Duration {
	own, farthest := g.roundTrips(leader)
	return max(g.timeoutAt(own, farthest), g.timeoutAt(farthest-own, farthest)-g.longestHold())
}

// roundTrips returns the round trips to a leader and to the farthest voter. They are zero if
// the first is unknown, or if the timeouts are configured.
func (g *Group) roundTrips(leader string) (own, farthest time.Duration) {
	links, ok := g.cfg.Witness.(roundTripper)
	if !ok || !g.leaderMonitor.adaptive.Load() {
		return 0, 0
	}
	if own, ok = links.RTT(leader); !ok {
		return 0, 0
	}
	farthest = own
	for _, v := range g.Voters() {
		rtt, _ := links.RTT(v)
		farthest = max(farthest, rtt)
	}
	return own, farthest
}

// timeoutAt returns the timeout for a leader whose round trip is rtt.
func (g *Group) timeoutAt(rtt, farthest time.Duration) time.Duration {
	timeout := g.Heartbeat()
	// Only the distance is subtracted, so the allowance for recent stalls remains.
	return min(timeout, max(timeout-FitHeartbeat(farthest)+FitHeartbeat(rtt), FitHeartbeat(rtt), g.cfg.Timers.Lease))
}

// Timing holds the inputs from which a replica derives its heartbeat timeout.
type Timing struct {
	// Needed is the timeout that the measured round trips require.
	Needed time.Duration
	// Shortest and Longest are the extremes of the timeouts that the other voters
	// report.
	Shortest, Longest time.Duration
}

// Retime updates the inputs for this replica's heartbeat timeout. It does not block.
//
// A leader derives its heartbeat interval from its own timeout. If that timeout were
// much longer than a follower's, the follower would time out between heartbeats. So
// the followers go first when the timeout grows, and the leader goes first when it
// shrinks. Large changes happen in steps, small ones are ignored, and the timeout
// never drops below Timers.Lease. From the first call on, the lease equals the timeout.
func (g *Group) Retime(t Timing) {
	g.leaderMonitor.adaptive.Store(true)
	select {
	case <-g.leaderMonitor.times:
	default:
	}
	select {
	case g.leaderMonitor.times <- t:
	default:
	}
}

// timingRatio is the largest allowed ratio of the leader's timeout to a follower's.
// Two heartbeat intervals, each up to a fifth of the leader's timeout, must fit into
// the follower's.
const timingRatio = 2

// wanted returns the heartbeat timeout that a replica should use, depending on whether
// it is the leader.
func (t Timing) wanted(leads bool, lease time.Duration) time.Duration {
	wanted := max(t.Needed, t.Longest/timingRatio)
	if leads {
		wanted = min(t.Needed, timingRatio*max(t.Shortest, lease))
	}
	return max(wanted, lease)
}

// follow adjusts Raft's timeouts and the lease to this replica's role and the
// latest Timing.
func (l *leaderMonitor) follow() {
	if l.timing.Needed == 0 || l.group.usual.Load() != 0 {
		return
	}
	g := l.group
	before, after, err := g.transport.Retime(l.timing.wanted(g.isRaftLeader(), g.cfg.Timers.Lease))
	if err != nil {
		g.cfg.Logger.Error("failed to change the Raft timeouts", "shard", g.cfg.Shard, "error", err)
	} else if after != before {
		g.cfg.Logger.Info("timers follow the round trip", "shard", g.cfg.Shard, "heartbeat_ms", after.Milliseconds(), "before_ms", before.Milliseconds())
	}
}
