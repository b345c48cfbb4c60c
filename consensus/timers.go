package consensus

import (
	"slices"
	"time"
)

// Bounds of the timers that are derived from round trips (PROTOCOL 21).
const (
	// minHeartbeat is what a loaded machine of two cores bears without moving
	// leaders that are well.
	minHeartbeat = 150 * time.Millisecond
	// stall is how long a scheduler or a collector may hold a process up.
	stall = 50 * time.Millisecond
	// leastSpreadLease is that of shards over several regions; it fits 150 ms.
	leastSpreadLease = 300 * time.Millisecond
	// leaseFactor times the p99 round trip is the shortest lease that fits one.
	leaseFactor = 1.5
)

// FitHeartbeat is the heartbeat timeout for a round trip to the farthest voter
// needed.
func FitHeartbeat(rtt time.Duration) time.Duration {
	return max(minHeartbeat, roundUp(4*rtt+stall))
}

// FitLease is the lease for it: longer than PROTOCOL 21 asks for, because the
// next heartbeat leaves only some time after the last one was answered.
func FitLease(rtt time.Duration) time.Duration {
	return max(minHeartbeat, roundUp(2*rtt))
}

// Fit fills in the times that nobody configured, for the last round trip that a node
// remembers at its start and for the worst one. A node that comes back never has a shorter
// lease than at its first start: the round trips of quiet hours say nothing of a busy one,
// and a lease cannot be changed while it runs.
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

// FitsLease says whether a lease is long enough for a round trip.
func FitsLease(lease, rtt time.Duration) bool {
	return float64(lease) >= leaseFactor*float64(rtt)
}

// roundUp keeps small changes of a measurement from changing timers.
func roundUp(d time.Duration) time.Duration {
	const step = 10 * time.Millisecond
	return (d + step - 1) / step * step
}

// Place is a voter and the region it is lost with.
type Place struct{ Node, Region string }

// FarthestNeeded is the longest round trip that any leader of these voters may
// have to wait for after any one region is lost: to the farthest of the nearest
// voters that make a majority with it. Losses that leave no majority do not
// count; where every region is one, the loss of any one voter is looked at
// instead. It is false where too few round trips are known.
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
	return farthest, known && looked
}

// nearest is the round trip from a leader to the n-th nearest of the others.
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

// Heartbeat is this replica's present heartbeat timeout.
func (g *Group) Heartbeat() time.Duration { return g.heartbeat() }

// Timing is what a replica's heartbeat timeout follows.
type Timing struct {
	// Needed is the timeout that the round trips ask for.
	Needed time.Duration
	// Shortest and Longest are the other voters' present timeouts, as they told
	// them; a voter that told none counts as one of the shortest possible.
	Shortest, Longest time.Duration
}

// Retime tells this replica what to follow from now on; it returns at once.
//
// A leader sends its heartbeats by its own timeout and followers judge by
// theirs, so no leader goes far above the shortest and no follower far below
// the longest: a longer timeout is taken by followers first, a shorter one by
// the leader first, in steps where they are far apart. Nothing goes below the
// lease, and small changes are left alone.
func (g *Group) Retime(t Timing) {
	select {
	case <-g.lookout.times:
	default:
	}
	select {
	case g.lookout.times <- t:
	default:
	}
}

// timingRatio is how far apart leader and follower may be: heartbeats come at
// least every fifth of the leader's timeout, and two of them must fit.
const timingRatio = 2

// leaseRatio bounds the timeout by the lease, which is fixed when the group opens:
// a heartbeat leaves up to a fifth of the timeout after the answer to the last one,
// and has to be answered before the lease ends. A leader that beats more slowly
// steps down although all is well.
const leaseRatio = 3

// wanted is the timeout that a replica of a role should have.
func (t Timing) wanted(leads bool, lease time.Duration) time.Duration {
	wanted := max(t.Needed, t.Longest/timingRatio)
	if leads {
		wanted = min(t.Needed, timingRatio*max(t.Shortest, lease))
	}
	return min(max(wanted, lease), leaseRatio*lease)
}

// follow changes raft's timeouts of heartbeats and elections to what its role
// and the last measurement ask for.
func (l *lookout) follow() {
	if l.timing.Needed == 0 || l.group.usual.Load() != 0 {
		return
	}
	l.group.reloading.Lock()
	defer l.group.reloading.Unlock()
	rc := l.group.raft.ReloadableConfig()
	before := rc.HeartbeatTimeout
	wanted := l.timing.wanted(l.group.isRaftLeader(), l.group.cfg.Timers.Lease)
	if wanted*20 <= before*21 && wanted*5 >= before*4 {
		return
	}
	rc.HeartbeatTimeout, rc.ElectionTimeout = wanted, wanted
	if err := l.group.raft.ReloadConfig(rc); err != nil {
		l.group.cfg.Logger.Error("raft's timers stay", "shard", l.group.cfg.Shard, "error", err)
		return
	}
	l.group.cfg.Logger.Info("timers follow the round trip", "shard", l.group.cfg.Shard,
		"heartbeat_ms", wanted.Milliseconds(), "before_ms", before.Milliseconds())
}
