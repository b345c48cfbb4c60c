package record

import (
	"fmt"
	"strings"
)

// Jackpot is a round's draw for a progressive jackpot. The module has no part in it, so [Replay]
// does not check it; `edgereel round verify` and `edgereel studio replay` do.
type Jackpot struct {
	Pool       string        `json:"pool"`
	Tiers      []JackpotTier `json:"tiers"`
	CostMinor  int64         `json:"cost_minor"`  // what the round's first step debited
	Hit        uint8         `json:"hit"`         // the tier that was hit, counted from 1, or 0
	Roll       string        `json:"roll"`        // the second random value in decimal, or 0 without a hit
	Pending    bool          `json:"pending"`     // the hit has not been decided yet
	PrizeMinor int64         `json:"prize_minor"` // part of paid_minor, but not of win_minor

	CapRule      uint8 `json:"cap_rule,omitempty"`       // 2 or 3 if the shard decides capped tiers
	CappedTier   uint8 `json:"capped_tier,omitempty"`    // under those rules, the tier that the draw wins if its pot is large enough
	DropsAtMinor int64 `json:"drops_at_minor,omitempty"` // the least such pot
	PotMinor     int64 `json:"pot_minor,omitempty"`      // the pot by which the ledger decided

	// The next field also makes the verifiers of v0.6.0 say that they are too old to judge cap rule 3.

	MaxCostMinor int64 `json:"max_cost_minor,omitempty"` // under cap rule 3, the most of a round's cost that counts
}

// JackpotTier holds the terms of one pot.
type JackpotTier struct {
	Name      string `json:"name"`
	RatePPM   int64  `json:"rate_ppm"`
	SeedMinor int64  `json:"seed_minor"`
	OddsMinor int64  `json:"odds_minor,omitempty"`
	CapMinor  int64  `json:"cap_minor,omitempty"`
}

// IsPending reports whether the round is waiting for the decision on a hit. j may be nil.
func (j *Jackpot) IsPending() bool { return j != nil && j.Pending }

// String describes the outcome and the terms in one line.
func (j *Jackpot) String() string {
	outcome, terms := "no hit", make([]string, len(j.Tiers))
	for i, t := range j.Tiers {
		limit := fmt.Sprint("odds ", t.OddsMinor)
		if t.CapMinor != 0 {
			limit = fmt.Sprint("cap ", t.CapMinor)
		}
		terms[i] = fmt.Sprintf("%q has rate %d ppm, seed %d, %s", t.Name, t.RatePPM, t.SeedMinor, limit)
		switch {
		case i+1 != int(j.Hit):
		case j.Pending:
			outcome = fmt.Sprintf("waiting for %q", t.Name)
		case j.PrizeMinor == 0:
			outcome = fmt.Sprintf("%q did not drop", t.Name)
		default:
			outcome = fmt.Sprintf("%q paid %d", t.Name, j.PrizeMinor)
		}
	}
	if i := int(j.CappedTier) - 1; i >= 0 && i < len(j.Tiers) {
		terms[i] += fmt.Sprintf(", counted as %d and needed %d", j.PotMinor, j.DropsAtMinor)
	}
	return fmt.Sprintf("%s in pool %q (%s)", outcome, j.Pool, strings.Join(terms, "; "))
}
