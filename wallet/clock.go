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
