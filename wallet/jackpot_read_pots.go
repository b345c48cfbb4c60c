package wallet

import (
	"maps"
	"slices"
)

// MaxPotReadings is the most readings that one [ReadPots] may have.
const MaxPotReadings = 128

// maxReadingMinor keeps the sums with a reading within 64 bits.
const maxReadingMinor = 1<<62 + 1<<61

// PotReading is what the registry tells one shard about a pot.
type PotReading struct {
	// OthersMinor is the pot's total without that shard's contributions.
	OthersMinor int64 `json:"others_minor"`
	// SpentMinor is what has left the pot. A win under cap rule 2 counts with the fund by which it
	// was decided, instead of its prize.
	SpentMinor int64  `json:"spent_minor"`
	Wins       uint64 `json:"wins"`
}

// Supersedes reports whether r is newer than old. None of a reading's fields falls within an epoch.
func (r PotReading) Supersedes(old PotReading) bool {
	return r != old && r.OthersMinor >= old.OthersMinor && r.SpentMinor >= old.SpentMinor && r.Wins >= old.Wins
}

func (r PotReading) fundMinor(contributedMinor int64) int64 {
	return max(0, r.OthersMinor+contributedMinor-r.SpentMinor)
}

func (r PotReading) valid() bool {
	return min(r.OthersMinor, r.SpentMinor) >= 0 && max(r.OthersMinor, r.SpentMinor) <= maxReadingMinor
}

// KnownPot is a pot with a reading.
type KnownPot struct {
	Pot     PotID
	Reading PotReading
}

// ReadPots tells a shard the state of capped pots. It ignores a reading that is not newer than its
// own. It requires version 9.
type ReadPots struct {
	Meta
	Pots []KnownPot
}

// Kind implements Op.
func (*ReadPots) Kind() Kind { return KindReadPots }

func (o *ReadPots) encode(w *writer) { o.Meta.encode(w); encodeEach(w, o.Pots, encodeKnownPot) }

func (o *ReadPots) decode(r *reader) { o.Meta.decode(r); o.Pots = decodeEach(r, decodeKnownPot) }

func (o *ReadPots) apply(s *Shard) (*Result, error) {
	invalid := func(p KnownPot) bool {
		return !p.Reading.valid() || s.operators[p.Pot.Operator] == nil || !validPotName(p.Pot.Pool) || !ValidCurrencyCode(p.Pot.Currency) || !validPotName(p.Pot.Tier)
	}
	if len(o.Pots) == 0 || len(o.Pots) > MaxPotReadings || slices.ContainsFunc(o.Pots, invalid) {
		return nil, refuse(CodeInvalid, "the operation needs 1 to %d valid readings of known operators' pots", MaxPotReadings)
	}
	for _, p := range o.Pots {
		s.learnPot(p.Pot, p.Reading)
	}
	return &Result{}, nil
}

func (s *Shard) learnPot(id PotID, r PotReading) {
	if !r.Supersedes(s.readings[id]) {
		return
	}
	if s.readings == nil {
		s.readings = map[PotID]PotReading{}
	}
	s.readings[id] = r
}

// CappedPots returns the pots that have cap rule 2 or later, in order, with the shard's readings.
func (s *Shard) CappedPots() (pots []KnownPot) {
	for name, o := range s.operators {
		for _, p := range o.Jackpots() {
			for _, t := range p.Tiers {
				if id := (PotID{name, p.ID, p.Currency, t.Name}); p.ShardDecides() && t.CapMinor != 0 {
					pots = append(pots, KnownPot{id, s.readings[id]})
				}
			}
		}
	}
	slices.SortFunc(pots, func(a, b KnownPot) int { return a.Pot.Compare(b.Pot) })
	return pots
}

// allReadings includes those of pots that have ended.
func (s *Shard) allReadings() (pots []KnownPot) {
	for _, id := range slices.SortedFunc(maps.Keys(s.readings), PotID.Compare) {
		pots = append(pots, KnownPot{id, s.readings[id]})
	}
	return pots
}
