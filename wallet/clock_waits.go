package wallet

import "cmp"

// Most timestamps in a shard are its own, and lie in the future only after shard time was set
// back. Two kinds can also come from another shard or a restored cluster, whose time may be ahead:
// Limit.RequestedMS and LimitState.CountedMS. They must not be passed to age or waited.

// versionForeignTimes is the first version in which such a timestamp ends no limit early.
const versionForeignTimes = 11

// age returns the shard time that has passed since one of the shard's own timestamps. One in the
// future was recorded before shard time was set back, so its age is counted from that correction.
func (s *Shard) age(ms int64) int64 { return age(ms, s.nowMS, s.setBackMS) }

func age(ms, nowMS, setBackMS int64) int64 {
	if ms > nowMS {
		ms = min(ms, setBackMS)
	}
	return nowMS - ms
}

// waitStartMS moves the start of a wait forward by the time that has been skipped since.
func (s *Shard) waitStartMS(sinceMS int64) int64 { return s.steps.afterSkips(s.nowMS - s.age(sinceMS)) }

// waited is like age, but does not count skipped time. It measures the waits that protect players.
func (s *Shard) waited(sinceMS int64) int64 { return s.nowMS - s.waitStartMS(sinceMS) }

// waitEndMS returns the time of the clocks at which a wait that began at sinceMS is over.
func (s *Shard) waitEndMS(sinceMS, lengthMS int64) int64 {
	return s.deadlineMS(s.waitStartMS(sinceMS) + lengthMS)
}

// deadlineMS converts the shard time at which a wait ends to the time of the clocks. A wait that
// is over never gets a deadline in their future.
func (s *Shard) deadlineMS(endMS int64) int64 {
	if endMS <= s.nowMS {
		return min(endMS, s.ClockMS())
	}
	return s.ClockAt(endMS)
}

// cooledOffMS returns the shard time at which a request for a looser limit has cooled off. If the
// request lies in the future, its wait begins only then.
func (s *Shard) cooledOffMS(requestedMS int64) int64 {
	if s.version < versionForeignTimes {
		return s.waitStartMS(requestedMS) + coolingOffMS
	}
	return s.steps.afterSkips(requestedMS) + coolingOffMS
}

// futureCountedMS returns the time in whose periods losses count if they are dated in the future.
// That is the last restore or set-back, because only those can leave such a date.
func (s *Shard) futureCountedMS(countedMS int64) int64 {
	if s.version < versionForeignTimes {
		return s.nowMS - s.age(countedMS)
	}
	return cmp.Or(s.resumedMS, s.setBackMS, s.ClockMS())
}

// slewedSince returns the real time since a timestamp that slewing has kept out of shard time.
func (s *Shard) slewedSince(ms int64) int64 {
	fromMS, toMS := max(ms, s.steps.slewFromMS), min(s.nowMS, s.steps.slewUntilMS)
	return max(toMS-fromMS, 0) / (slewDivisor - 1)
}
