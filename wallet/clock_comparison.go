package wallet

import "slices"

// ClockJump is the Result.Incident of a Clock operation whose readings were rejected
// as an implausible jump.
const ClockJump = "clock_jump"

// comparison is what a shard concludes from the voters' clock readings.
type comparison struct {
	// expectedMS is what the clocks show if none has been changed. If measured is true, it comes
	// from the proposer's monotonic clock. Otherwise it is the time of the last entry, and an
	// unknown downtime has passed since then.
	expectedMS int64
	measured   bool
	// agreedMS is the time that the shard takes from the readings.
	agreedMS int64
	// forwardMS is the part of agreedMS that is known to be a step forward, and not elapsed time.
	forwardMS int64
	// rejectedMS is the known size of a jump forward that the shard ignores.
	rejectedMS int64
}

// agree sets shard time from the voters' sorted clock readings, since version 5 (PROTOCOL 2).
// An administrator can force a jump by giving a reason.
func (s *Shard) agree(readings []int64, reason string) *Result {
	res, c := &Result{}, s.compare(readings)
	if reason == "" && s.disprovesJump(c, readings) {
		res.Incident, c = ClockJump, c.withoutJump()
		s.guessed = s.guessed || !c.measured
	} else {
		s.guessed = false
	}
	s.follow(c)
	return res
}

func (s *Shard) compare(readings []int64) comparison {
	c := comparison{expectedMS: s.ClockMS()}
	proposedAnchor := s.anchorMS != 0 && s.proposer == s.anchorBy
	if c.measured = proposedAnchor && 0 < s.sinceMS && s.sinceMS <= maxTimeMS; c.measured {
		c.expectedMS = s.anchorMS + s.sinceMS
	}
	// It takes more than half of the readings to move the time away from the expected value.
	lowerMedianMS, upperMedianMS := readings[(len(readings)-1)/2], readings[len(readings)/2]
	c.agreedMS = min(max(c.expectedMS, lowerMedianMS), upperMedianMS)
	c.forwardMS = max(c.agreedMS-c.expectedMS, 0)
	if !c.measured {
		// Only what an earlier leader measured is known to be a step. The rest may be downtime.
		c.forwardMS = min(c.forwardMS, s.steps.rejectedMS)
	}
	return c
}

// disprovesJump reports whether the clocks have moved by more than an hour, and something shows
// that they are wrong. Without such evidence the jump may be real, because the shard may have
// been down.
func (s *Shard) disprovesJump(c comparison, readings []int64) bool {
	isExpected := func(ms int64) bool { return max(ms-c.expectedMS, c.expectedMS-ms) <= clockJumpMS }
	if isExpected(c.agreedMS) {
		return false
	}
	// A measurement from an estimated anchor says nothing about the time before it.
	lessTimeHasPassed := c.measured && !s.guessed && c.agreedMS > c.expectedMS
	aVoterDisagrees := slices.ContainsFunc(readings, isExpected)
	return lessTimeHasPassed || aVoterDisagrees
}

// withoutJump returns a comparison by which time continues from the expected value.
func (c comparison) withoutJump() comparison {
	c.agreedMS, c.forwardMS, c.rejectedMS = min(c.expectedMS, maxTimeMS), 0, c.forwardMS
	return c
}

// follow makes the agreed time the anchor. Shard time moves back only if it is more than an hour
// ahead. A smaller lead is slewed, or stalls shard time before version 10.
func (s *Shard) follow(c comparison) {
	resumesAfterRestore := s.anchorMS == 0 && s.epoch > 1
	s.anchorMS, s.anchorBy = c.agreedMS, s.proposer
	if s.nowMS-c.agreedMS > clockJumpMS {
		s.nowMS, s.setBackMS, s.steps = c.agreedMS, c.agreedMS, s.steps.before(c.agreedMS)
		s.resumedMS = 0
	} else if s.version >= versionClockSteps {
		s.noteStep(c)
	}
	s.advanceTo(c.agreedMS)
	if resumesAfterRestore && s.version >= versionForeignTimes {
		s.resumedMS = c.agreedMS
	}
}
