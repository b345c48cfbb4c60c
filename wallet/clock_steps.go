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
	leadMS := (s.steps.slewUntilMS - shardMS) / (slewDivisor - 1)
	return shardMS - leadMS
}

// WasSetBack reports whether shard time has ever moved back, so that the journal is not sorted by time.
func (s *Shard) WasSetBack() bool { return s.setBackMS != 0 }

// advanceTo moves shard time forward to where it is when the clocks show clockMS.
func (s *Shard) advanceTo(clockMS int64) {
	var leadMS int64
	if 0 < clockMS && clockMS < s.steps.slewUntilMS {
		leadMS = (s.steps.slewUntilMS - clockMS) / slewDivisor
	}
	s.nowMS = max(s.nowMS, min(clockMS+leadMS, maxTimeMS))
}

// noteStep records a step of the clocks as a skip or a slew. Differences up to clockStepMS are the
// noise of reading distant clocks.
func (s *Shard) noteStep(c comparison) {
	s.steps.rejectedMS = c.rejectedMS
	if leadMS := s.nowMS - c.agreedMS; !c.measured && leadMS < clockStepMS {
		// The clocks have come close to shard time, through downtime or a step that nobody
		// measured. Only the lead that remains is slewed.
		s.steps.endSlewBy(slewEndMS(s.nowMS, max(leadMS, 0)))
	}
	steppedForward, steppedBack := c.forwardMS > clockStepMS, s.ClockMS()-c.agreedMS > clockStepMS
	if !steppedForward && !steppedBack {
		return
	}
	if steppedForward {
		s.advanceTo(c.agreedMS - c.forwardMS) // this much time has really passed
	}
	// A step forward can also leave shard time ahead, if it undoes a part of a step back.
	if leadMS := s.nowMS - c.agreedMS; leadMS >= 0 {
		s.steps.slew(s.nowMS, leadMS)
	} else {
		s.steps.endSlewBy(s.nowMS)
		s.steps.addSkip(skip{s.nowMS, c.agreedMS})
	}
}

// slewEndMS returns the time at which the clocks meet a slewed shard time that is leadMS ahead.
func slewEndMS(nowMS, leadMS int64) int64 { return nowMS + (slewDivisor-1)*leadMS }

// slew starts to remove a lead, or changes the end of the slewing that is under way.
func (c *clockSteps) slew(nowMS, leadMS int64) {
	if isSlewing := nowMS < c.slewUntilMS; !isSlewing {
		c.slewFromMS = nowMS
	}
	c.slewUntilMS = slewEndMS(nowMS, leadMS)
}

func (c *clockSteps) endSlewBy(ms int64) { c.slewUntilMS = min(c.slewUntilMS, ms) }

// addSkip forgets the skips that are older than the longest wait, and the shortest one if there
// are still too many.
func (c *clockSteps) addSkip(added skip) {
	isOld := func(k skip) bool { return added.fromMS-c.afterSkips(k.fromMS) >= coolingOffMS }
	kept := append(slices.DeleteFunc(slices.Clone(c.skips), isOld), added)
	if len(kept) > maxSkips {
		shortest := slices.MinFunc(kept, func(a, b skip) int { return cmp.Compare(a.lengthMS(), b.lengthMS()) })
		i := slices.Index(kept, shortest)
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
