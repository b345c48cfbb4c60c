package wallet

import "slices"

// Clock synchronises the shard's clock with the voters' clocks. The time that it sets
// is called the anchor, and later entries advance the clock from there. ReadingsMS are
// the current wall clocks of a quorum of voters, in Unix milliseconds. The median is
// used, so that a single wrong clock cannot move shard time.
type Clock struct {
	Meta
	ReadingsMS []int64
}

// Kind implements Op.
func (*Clock) Kind() Kind { return KindClock }

func (o *Clock) encode(w *writer) {
	o.Meta.encode(w)
	w.uint(uint64(len(o.ReadingsMS)))
	for _, ms := range o.ReadingsMS {
		w.int(ms)
	}
}

func (o *Clock) decode(r *reader) {
	o.Meta.decode(r)
	for range r.items() {
		o.ReadingsMS = append(o.ReadingsMS, r.int())
	}
}

// apply uses the lower median, so shard time stays correct even if half of the voters'
// clocks run ahead.
func (o *Clock) apply(s *Shard) (*Result, error) {
	if len(o.ReadingsMS) == 0 || len(o.ReadingsMS) > maxReadings {
		return nil, refuse(CodeInvalid, "a clock anchor needs 1 to %d readings, not %d", maxReadings, len(o.ReadingsMS))
	}
	readings := slices.Sorted(slices.Values(o.ReadingsMS))
	if readings[0] <= 0 || readings[len(readings)-1] > maxTimeMS || len(s.proposer) > maxNameBytes {
		return nil, refuse(CodeInvalid, "a clock reading must be 1 to %d ms, and the proposer's name at most %d bytes", maxTimeMS, maxNameBytes)
	}
	if s.version >= versionFair {
		res := s.agree(readings, o.Reason)
		s.epochs.start(s.nowMS)
		return res, nil
	}
	s.anchorMS, s.anchorBy = readings[(len(readings)-1)/2], s.proposer
	s.nowMS = max(s.nowMS, s.anchorMS)
	return &Result{}, nil
}

// ClockJump is the Result.Incident of a Clock operation whose readings were rejected
// as an implausible jump.
const ClockJump = "clock_jump"

// agree sets shard time from the voters' sorted clock readings, since version 5. It
// takes more than half of the readings to move the time away from its expected value,
// in either direction.
//
// A jump of more than an hour may be real, because the shard may have been down. It is
// rejected, and time continues from the expected value, in two cases:
//   - Some voter's clock is still near the expected time.
//   - The jump is forward, and the proposer's monotonic clock shows that less time
//     has passed since the last Clock operation. This case does not apply if that
//     operation could only estimate the time (see Shard.guessed).
//
// An operator can force a jump by giving a reason.
//
// If most clocks are wrong at once, a wrong jump may be accepted. Shard time then
// moves back when the clocks are corrected. If it is at most an hour ahead, it is slewed
// instead, or stalls before version 10.
func (s *Shard) agree(readings []int64, reason string) *Result {
	expected, measured := s.ClockMS(), s.anchorMS != 0 && s.proposer == s.anchorBy && s.sinceMS > 0 && s.sinceMS <= maxTimeMS
	if measured {
		expected = s.anchorMS + s.sinceMS
	}
	agreed := readings[(len(readings)-1)/2]
	if agreed < expected {
		agreed = min(readings[len(readings)/2], expected)
	}
	forwardMS := max(agreed-expected, 0)
	if !measured {
		forwardMS = min(forwardMS, s.steps.rejectedMS) // the rest may be downtime
	}
	res, guessed, rejectedMS := &Result{}, false, int64(0)
	if reason == "" && jumps(expected, agreed) {
		denied := measured && !s.guessed && agreed > expected
		for _, ms := range readings {
			denied = denied || !jumps(expected, ms)
		}
		if denied {
			agreed, res.Incident = min(expected, maxTimeMS), ClockJump
			guessed = s.guessed || !measured
			forwardMS, rejectedMS = 0, forwardMS
		}
	}
	s.anchorMS, s.anchorBy, s.guessed = agreed, s.proposer, guessed
	if agreed < s.nowMS-clockJumpMS {
		s.nowMS, s.setBackMS, s.steps = agreed, agreed, s.steps.before(agreed)
	} else if s.version >= versionClockSteps {
		s.steps.rejectedMS = rejectedMS
		if !measured && agreed > s.nowMS-clockStepMS {
			// The clocks have come close to shard time, through downtime or a step that nobody
			// measured. Only the difference that remains is slewed.
			s.steps.slewUntilMS = min(s.steps.slewUntilMS, s.nowMS+(slewDivisor-1)*max(s.nowMS-agreed, 0))
		}
		s.noteStep(agreed, forwardMS)
	}
	s.advanceTo(agreed)
	return res
}

// WasSetBack reports whether shard time has ever moved back, so that the journal is not sorted by time.
func (s *Shard) WasSetBack() bool { return s.setBackMS != 0 }

func jumps(fromMS, toMS int64) bool { return toMS-fromMS > clockJumpMS || fromMS-toMS > clockJumpMS }

// age returns the shard time that has passed since ms. A timestamp in the future was
// recorded before shard time was set back, so its age is counted from that correction.
func (s *Shard) age(ms int64) int64 { return age(ms, s.nowMS, s.setBackMS) }

func age(ms, nowMS, setBackMS int64) int64 {
	if ms > nowMS {
		ms = min(ms, setBackMS)
	}
	return nowMS - ms
}
