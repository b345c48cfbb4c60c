package wallet

import (
	"cmp"
	"slices"
)

// versionClockSteps is the first version in which a step of the voters' clocks neither stalls
// shard time nor shortens a wait.
const versionClockSteps = 10

// clockSteps is what a shard remembers of the steps of the voters' clocks (PROTOCOL 2). It is
// zero if they have never stepped.
type clockSteps struct {
	// After a step back, shard time is slewed: it runs slower than the clocks from slewFromMS
	// until they meet it at slewUntilMS. That keeps the journal sorted by time.
	slewFromMS, slewUntilMS int64
	// rejectedMS is the size of a measured jump forward that the shard is ignoring. A new leader
	// accepts that jump, and could not otherwise tell it from downtime.
	rejectedMS int64
	// skips holds the recent steps forward, oldest first.
	skips []skip
}

// skip is a range of shard time that took no real time.
type skip struct{ fromMS, toMS int64 }

func (k skip) lengthMS() int64 { return k.toMS - k.fromMS }

// ClockMS returns the time of the voters' clocks at the last entry. It equals shard time unless
// that is ahead after a step back. Dates, such as midnight or the end of a block, refer to it.
func (s *Shard) ClockMS() int64 { return s.ClockAt(s.nowMS) }

// ClockAt converts a recent or future shard time to the time of the voters' clocks.
func (s *Shard) ClockAt(shardMS int64) int64 {
	if shardMS < s.steps.slewFromMS || shardMS >= s.steps.slewUntilMS {
		return shardMS
	}
	return shardMS - (s.steps.slewUntilMS-shardMS)/(slewDivisor-1)
}

// advanceTo moves shard time forward to where it is when the clocks show clockMS.
func (s *Shard) advanceTo(clockMS int64) {
	if 0 < clockMS && clockMS < s.steps.slewUntilMS {
		clockMS += (s.steps.slewUntilMS - clockMS) / slewDivisor
	}
	s.nowMS = max(s.nowMS, min(clockMS, maxTimeMS))
}

// noteStep prepares for clocks that show agreedMS, after a known step forward of forwardMS.
// Differences up to clockStepMS are the noise of reading distant clocks.
func (s *Shard) noteStep(agreedMS, forwardMS int64) {
	if forwardMS > clockStepMS {
		s.advanceTo(agreedMS - forwardMS)
	} else if agreedMS >= s.ClockMS()-clockStepMS {
		return
	}
	c := &s.steps
	if agreedMS > s.nowMS {
		c.slewUntilMS = min(c.slewUntilMS, s.nowMS)
		c.addSkip(skip{s.nowMS, agreedMS})
		return
	}
	if s.nowMS >= c.slewUntilMS {
		c.slewFromMS = s.nowMS
	}
	c.slewUntilMS = agreedMS + slewDivisor*(s.nowMS-agreedMS)
}

// addSkip forgets the skips that are older than the longest wait, and the shortest one if there
// are still too many.
func (c *clockSteps) addSkip(added skip) {
	kept := slices.DeleteFunc(slices.Clone(c.skips), func(k skip) bool { return added.fromMS-c.afterSkips(k.fromMS) >= coolingOffMS })
	if kept = append(kept, added); len(kept) > maxSkips {
		i := slices.Index(kept, slices.MinFunc(kept, func(a, b skip) int { return cmp.Compare(a.lengthMS(), b.lengthMS()) }))
		kept = slices.Delete(kept, i, i+1)
	}
	c.skips = kept
}

// before returns what remains when shard time is set back to ms.
func (c *clockSteps) before(ms int64) (left clockSteps) {
	for _, k := range c.skips {
		if k.fromMS < ms {
			left.skips = append(left.skips, skip{k.fromMS, min(k.toMS, ms)})
		}
	}
	return left
}

// afterSkips moves a timestamp forward by the time that has been skipped since.
func (c *clockSteps) afterSkips(ms int64) int64 {
	for _, k := range c.skips {
		if ms < k.toMS {
			ms += k.toMS - max(k.fromMS, ms)
		}
	}
	return ms
}

// waited is like age, but does not count skipped time. It measures the waits that protect players.
func (s *Shard) waited(sinceMS int64) int64 {
	return s.nowMS - s.steps.afterSkips(s.nowMS-s.age(sinceMS))
}

// waitEndMS returns the time of the clocks at which a wait that began at sinceMS is over.
func (s *Shard) waitEndMS(sinceMS, lengthMS int64) int64 {
	endMS := s.nowMS - s.waited(sinceMS) + lengthMS
	if endMS <= s.nowMS {
		return min(endMS, s.ClockMS())
	}
	return s.ClockAt(endMS)
}

// slewedSince returns the real time since a timestamp that slewing has kept out of shard time.
func (s *Shard) slewedSince(ms int64) int64 {
	return max(min(s.nowMS, s.steps.slewUntilMS)-max(ms, s.steps.slewFromMS), 0) / (slewDivisor - 1)
}

func (c *clockSteps) isSet() bool {
	return c.slewUntilMS != 0 || c.rejectedMS != 0 || len(c.skips) != 0
}

func (c *clockSteps) encode(w *writer) {
	if !c.isSet() {
		return
	}
	w.byte(tagClockSteps)
	w.int(c.slewFromMS)
	w.int(c.slewUntilMS)
	w.int(c.rejectedMS)
	encodeEach(w, c.skips, func(w *writer, k skip) {
		w.int(k.fromMS)
		w.int(k.toMS)
	})
}

func (c *clockSteps) decode(r *reader) {
	if r.tagged(tagClockSteps) {
		c.slewFromMS, c.slewUntilMS, c.rejectedMS = r.int(), r.int(), r.int()
		c.skips = decodeEach(r, func(r *reader) skip { return skip{r.int(), r.int()} })
		r.set(c.isSet() && len(c.skips) <= maxSkips)
	}
}
