package wallet

import "slices"

// Clock anchors shard time: the wall clocks a majority of voters just reported,
// in milliseconds since 1970. The median counts, so that one clock that runs
// hours ahead cannot carry the shard along.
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

// apply takes the lower median, so that half the voters running ahead cannot
// move the shard's time on their own.
func (o *Clock) apply(s *Shard) (*Result, error) {
	if len(o.ReadingsMS) == 0 || len(o.ReadingsMS) > maxReadings {
		return nil, refuse(CodeInvalid, "a clock anchor needs 1 to %d readings, not %d", maxReadings, len(o.ReadingsMS))
	}
	readings := slices.Sorted(slices.Values(o.ReadingsMS))
	if readings[0] <= 0 || readings[len(readings)-1] > maxTimeMS || len(s.proposer) > maxNameBytes {
		return nil, refuse(CodeInvalid, "a clock reading is from 1 to %d ms, by a proposer of at most %d bytes", maxTimeMS, maxNameBytes)
	}
	if s.version >= versionFair {
		return s.agree(readings, o.Reason), nil
	}
	s.anchorMS, s.anchorBy = readings[(len(readings)-1)/2], s.proposer
	s.nowMS = max(s.nowMS, s.anchorMS)
	return &Result{}, nil
}

// ClockJump is what the result of a Clock names as its incident where the voters' clocks
// were not believed.
const ClockJump = "clock_jump"

// agree takes the readings of the voters' clocks, in order, as the shard's time from
// version 5 on. Half of the voters cannot move it, whichever way they are wrong.
//
// A jump by more than an hour is believed where the shard may have stood still for that
// long: no voter says that it has not, and the proposer did not measure it either. An
// operator's reason decides in any other case; without one the time goes on as it did.
// What is measured from a time that was only guessed so denies nothing.
// So most voters' clocks can be wrong at once, and where that was believed, time comes
// back with them.
func (s *Shard) agree(readings []int64, reason string) *Result {
	expected, measured := s.nowMS, s.anchorMS != 0 && s.proposer == s.anchorBy && s.sinceMS > 0 && s.sinceMS <= maxTimeMS
	if measured {
		expected = s.anchorMS + s.sinceMS
	}
	agreed := readings[(len(readings)-1)/2]
	if agreed < expected {
		agreed = min(readings[len(readings)/2], expected)
	}
	res, guessed := &Result{}, false
	if reason == "" && jumps(expected, agreed) {
		denied := measured && !s.guessed && agreed > expected
		for _, ms := range readings {
			denied = denied || !jumps(expected, ms)
		}
		if denied {
			agreed, res.Incident = min(expected, maxTimeMS), ClockJump
			guessed = s.guessed || !measured
		}
	}
	s.anchorMS, s.anchorBy, s.guessed = agreed, s.proposer, guessed
	if agreed < s.nowMS-clockJumpMS {
		s.nowMS, s.setBackMS = agreed, agreed
	}
	s.nowMS = max(s.nowMS, agreed)
	return res
}

func jumps(fromMS, toMS int64) bool { return toMS-fromMS > clockJumpMS || fromMS-toMS > clockJumpMS }

// age gives the shard time since a moment of it. What lies ahead was noted before time
// was set back, and is as old as that at least.
func (s *Shard) age(ms int64) int64 { return age(ms, s.nowMS, s.setBackMS) }

func age(ms, nowMS, setBackMS int64) int64 {
	if ms > nowMS {
		ms = min(ms, setBackMS)
	}
	return nowMS - ms
}
