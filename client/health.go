package client

import (
	"slices"
	"time"
)

const (
	// longestAvoidance is the longest time for which a failing node is avoided before
	// one call tests whether it has recovered.
	longestAvoidance = time.Minute
	// lateAnswers is the number of consecutive late responses that count as a failure.
	lateAnswers = 2
)

// health is the client's view of whether a node is working. A node's count of failed
// calls is reset only by a successful call, never by a probe. A probe
// succeeds even on a node that is cut off from its cluster and cannot
// commit anything.
type health struct {
	// avoidUntil is when the node may be tried first again.
	avoidUntil time.Time
	// leavingUntil is when a draining node may be tried first again.
	leavingUntil time.Time
	// greeted is the time of the last successful probe. doubted is set if the node has
	// failed to respond since then, first at doubtedAt. Calls avoid it until a probe succeeds.
	greeted, doubtedAt time.Time
	doubted            bool
	// strikes counts consecutive calls that another node had to complete. late counts
	// consecutive responses that arrived after the attempt timeout.
	strikes, late int
	// onTrial is set while a trial call tests whether the node has recovered.
	onTrial bool
}

// doubt records that a call got no response, and reports whether the node should be
// probed. It does nothing if a probe succeeded recently: the node is then known to be
// up, and the call was probably waiting for an unavailable shard.
func (s *health) doubt(now time.Time, suspectTime time.Duration) (probe bool) {
	if s.doubted || now.Sub(s.greeted) < suspectTime {
		return false
	}
	s.doubted, s.doubtedAt = true, now
	return true
}

// probed records the result of a probe.
func (s *health) probed(answered bool, now time.Time) {
	switch {
	case answered:
		s.greeted, s.doubted = now, false
	case !s.doubted:
		s.doubted, s.doubtedAt = true, now
	}
}

// recheckAfter returns the interval between the probes of an unresponsive node. It grows with
// the outage, which also spreads out the handshakes of the players who return afterwards.
func (s *health) recheckAfter(now time.Time, suspectTime time.Duration) time.Duration {
	return min(max(now.Sub(s.doubtedAt)/4, suspectTime), 10*suspectTime)
}

func (s *health) avoid(until time.Time) {
	if until.After(s.avoidUntil) {
		s.avoidUntil = until
	}
}

// strike records a call that another node had to complete. Concurrent failures count
// only once.
func (s *health) strike(now time.Time, suspectTime time.Duration) {
	if s.strikes > 0 && now.Before(s.avoidUntil) && !s.onTrial {
		return
	}
	s.avoid(now.Add(s.backoff(suspectTime)))
	s.strikes++
	s.late, s.onTrial = 0, false
}

// backoff returns how long the node is avoided after its next failed call. The time
// doubles with each consecutive failure.
func (s *health) backoff(suspectTime time.Duration) time.Duration {
	backoff := suspectTime
	for range min(s.strikes, 8) {
		backoff = min(2*backoff, longestAvoidance)
	}
	return backoff
}

// reset clears all recorded failures.
func (s *health) reset() {
	s.avoidUntil, s.doubted, s.strikes, s.late, s.onTrial = time.Time{}, false, 0, 0, false
}

// choose returns the node on which a call starts. That is the best-ranked node, or the
// shard's leader if it is about as near. leads is the leader's index, or -1 if
// unknown.
//
// If the chosen node failed earlier and its backoff has expired, this call tests
// whether it has recovered. Other calls avoid the node meanwhile.
func (r *ranking) choose(leads int, now time.Time, suspectTime time.Duration) int {
	chosen := r.order(now)[0]
	if leads >= 0 && r.asNear(leads, chosen, now) {
		chosen = leads
	}
	if s := &r.health[chosen]; s.strikes > 0 && !now.Before(s.avoidUntil) {
		s.onTrial = true
		s.avoid(now.Add(s.backoff(suspectTime)))
	}
	return chosen
}

// decided updates node health after a successful call. by is the node that completed
// the call, and left lists the nodes that the call gave up on, which are passed to
// blame. late means that the response arrived after the attempt had timed out. In that
// case only the slow node itself can be penalized.
func (r *ranking) decided(by int, late bool, left []int, now time.Time, suspectTime time.Duration) {
	s := &r.health[by]
	s.doubted = false
	switch {
	case late && len(left) == 1:
		if s.late++; s.late >= lateAnswers || s.onTrial {
			s.strike(now, suspectTime)
		}
		return
	case late:
		return
	}
	s.reset()
	r.blame(by, left, now, suspectTime)
}

// blame records a failure for each node in left, the nodes that a call gave up on. by
// is the node that finally responded. If that node is also in left, the shard was
// probably unavailable on all nodes, so none is penalized.
func (r *ranking) blame(by int, left []int, now time.Time, suspectTime time.Duration) {
	if slices.Contains(left, by) {
		return
	}
	for _, node := range left {
		r.health[node].strike(now, suspectTime)
	}
}
