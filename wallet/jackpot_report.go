package wallet

import (
	"cmp"
	"slices"
)

// PotID names the pot of one tier. The pot outlives changes to the tier's terms.
type PotID struct {
	Operator string `json:"operator"`
	Pool     string `json:"pool"`
	Currency string `json:"currency"`
	Tier     string `json:"tier"`
}

// Compare orders pots by their fields.
func (p PotID) Compare(q PotID) int {
	return cmp.Or(cmp.Compare(p.Operator, q.Operator), cmp.Compare(p.Pool, q.Pool), cmp.Compare(p.Currency, q.Currency), cmp.Compare(p.Tier, q.Tier))
}

// String returns a name such as "acme/gold/mini (EUR)".
func (p PotID) String() string {
	return p.Operator + "/" + p.Pool + "/" + p.Tier + " (" + p.Currency + ")"
}

// PotAmount is Minor + Micros / 1,000,000 minor units, with Micros from 0 to 999,999.
type PotAmount struct {
	Minor  int64 `json:"minor"`
	Micros int64 `json:"micros,omitempty"`
}

// Plus returns x + y.
func (x PotAmount) Plus(y PotAmount) PotAmount {
	micros := x.Micros + y.Micros
	return PotAmount{x.Minor + y.Minor + micros/million, micros % million}
}

// Minus returns x - y.
func (x PotAmount) Minus(y PotAmount) PotAmount {
	return x.Plus(PotAmount{-y.Minor - 1, million - y.Micros})
}

// Less reports whether x < y.
func (x PotAmount) Less(y PotAmount) bool {
	return x.Minor < y.Minor || x.Minor == y.Minor && x.Micros < y.Micros
}

// PotCounter is what one shard has put into a pot and paid from it.
type PotCounter struct {
	Pot         PotID     `json:"pot"`
	Contributed PotAmount `json:"contributed"`
	// PaidMinor is the sum of the paid ranges, PaidToMinor their highest end, and LastNumber the
	// highest number of a win.
	PaidMinor   int64  `json:"paid_minor,omitempty"`
	PaidToMinor int64  `json:"paid_to_minor,omitempty"`
	LastNumber  uint64 `json:"last_number,omitempty"`
}

// ClaimID is the position of the Play that hit a jackpot.
type ClaimID struct {
	Epoch uint32 `json:"epoch"`
	Seq   uint64 `json:"seq"`
}

// JackpotClaim is a hit that waits for its [PayJackpot]. It keeps the terms that it was drawn under.
type JackpotClaim struct {
	ID     ClaimID     `json:"id"`
	Pot    PotID       `json:"pot"`
	Tier   JackpotTier `json:"tier"`
	Roll   uint64      `json:"roll"`
	Wallet ID          `json:"wallet"`
	Round  uint64      `json:"round"`
	TimeMS int64       `json:"time_ms"`
	// Capped is set if the tier has a cap and cap rule 2.
	Capped CappedClaim `json:"capped,omitzero"`
}

// JackpotReport is a copy of all that a shard knows about pots.
type JackpotReport struct {
	Cluster string `json:"cluster"`
	Shard   uint32 `json:"shard"`
	// Counters is sorted by pot, and Claims from the oldest to the newest.
	Counters []PotCounter   `json:"counters,omitempty"`
	Claims   []JackpotClaim `json:"claims,omitempty"`
	// Capped is [Shard.CappedPots]. The registry does not need it.
	Capped []KnownPot `json:"-"`
	// Epoch is [Shard.AreaEpoch].
	Epoch uint32 `json:"epoch,omitempty"`
}

// JackpotReport returns the shard's counters and claims.
func (s *Shard) JackpotReport() JackpotReport {
	return JackpotReport{s.cluster, s.number, s.potCounters(), append([]JackpotClaim(nil), s.claims...), s.CappedPots(), s.AreaEpoch()}
}

// JackpotReport returns the counters and claims at the time of the freeze.
func (f *Frozen) JackpotReport() JackpotReport { return f.jackpots }

// PendingClaims returns the number of rounds that wait for a [PayJackpot].
func (s *Shard) PendingClaims() int { return len(s.claims) }

func (s *Shard) potCounters() (counters []PotCounter) {
	for _, c := range s.pots {
		counters = append(counters, *c)
	}
	slices.SortFunc(counters, func(a, b PotCounter) int { return a.Pot.Compare(b.Pot) })
	return counters
}
