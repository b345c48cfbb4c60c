package wallet

import (
	"math"
	"math/bits"
)

// CapRuleShard is cap rule 2, under which a shard decides a capped tier from the pot that it knows
// (PROTOCOL 56).
//
// A round that adds g to a pot of x wins with the probability g / (cap - x), and a win spends the x
// by which it was decided. However outdated x is, the wins' cap - x then add up to the
// contributions on average, and so do their x - seed. That fixes the mean odds.
const CapRuleShard = 2

// CapRuleEqualShares is cap rule 3. It is like [CapRuleShard], except that any paid round wins a full
// pot with a chance of at least about 1/8. For that, the tiers' mean chances take at most half of a
// round's values, the capped tiers get equal shares of the rest, and a full pot wins all of its share.
const CapRuleEqualShares = 3

// ShardDecides reports whether the pool has cap rule 2 or later.
func (p *JackpotPool) ShardDecides() bool { return p.CapRule >= CapRuleShard }

// CappedDraw is a draw that wins a capped tier if its pot is large enough.
type CappedDraw struct {
	// Tier is counted from 1.
	Tier uint8
	// DropsAtMinor is the least pot that the round wins, including the seed.
	DropsAtMinor int64
}

// CappedClaim is what a claim records since cap rule 2.
type CappedClaim struct {
	DropsAtMinor int64 `json:"drops_at_minor"`
	// PotMinor is the pot by which the shard decided, and ContributedMinor its counter before the round.
	PotMinor         int64 `json:"pot_minor"`
	ContributedMinor int64 `json:"contributed_minor"`
}

// span returns the distance from a capped tier's seed to its cap.
func (t JackpotTier) span() uint64 { return uint64(t.CapMinor - t.SeedMinor) }

// mulDiv returns a * b / c, or the highest value if that overflows.
func mulDiv(a, b, c uint64) uint64 {
	high, low := bits.Mul64(a, b)
	if high >= c {
		return math.MaxUint64
	}
	quotient, _ := bits.Div64(high, low, c)
	return quotient
}

// cappedShare returns how many times its weight each capped tier gets of the values that the other
// tiers leave to a round under cap rule 2. That is at least the round's counted cost.
func (p *JackpotPool) cappedShare(counted uint64) uint64 {
	left, weights := uint64(math.MaxUint64), uint64(0)
	for _, t := range p.Tiers {
		if t.CapMinor == 0 {
			left -= counted * p.weight(t)
		} else {
			weights += p.weight(t)
		}
	}
	return left / weights
}

// width returns how many of a round's 2^64 values belong to a tier.
func (p *JackpotPool) width(t JackpotTier, counted uint64) uint64 {
	switch {
	case t.CapMinor == 0:
		return counted * p.weight(t)
	case p.CapRule != CapRuleEqualShares:
		return p.cappedShare(counted) * p.weight(t)
	}
	spare, capped := uint64(math.MaxUint64), uint64(0)
	for _, other := range p.Tiers {
		if spare -= counted * p.weight(other); other.CapMinor != 0 {
			capped++
		}
	}
	return counted*p.weight(t) + spare/capped
}

// gapMinor returns how far below its cap a pot may be for a tier's value at a position, counted
// from 1, to win it.
func (p *JackpotPool) gapMinor(t JackpotTier, counted, position uint64) int64 {
	return int64(min(t.span(), mulDiv(counted*p.weight(t), t.span(), position)/2))
}

// DrawAt returns what a uniform value draws since cap rule 2, without terms and roll. No tier's range
// of values depends on a pot, so a nearly full pot takes no chance from another tier.
func (p *JackpotPool) DrawAt(value uint64, costMinor int64) JackpotDraw {
	counted := uint64(p.CountedMinor(costMinor))
	for i, t := range p.Tiers {
		if width := p.width(t, counted); value >= width {
			value -= width
			continue
		}
		if t.CapMinor == 0 {
			return JackpotDraw{Tier: uint8(i + 1)}
		}
		dropsAtMinor := t.CapMinor - p.gapMinor(t, counted, value+1)
		if counted > 0 && dropsAtMinor <= p.HighestPotMinor(t, costMinor) {
			return JackpotDraw{Capped: CappedDraw{uint8(i + 1), dropsAtMinor}}
		}
		break
	}
	return JackpotDraw{}
}

// HighestPotMinor returns the pot at which a round's chance fills a capped tier's range of values.
// A larger pot counts as this one. Cap rule 2 rounds it down, which can leave most of the range unused.
func (p *JackpotPool) HighestPotMinor(t JackpotTier, costMinor int64) int64 {
	counted := uint64(p.CountedMinor(costMinor))
	if p.CapRule == CapRuleEqualShares {
		return t.CapMinor - p.gapMinor(t, counted, p.width(t, counted))
	}
	high, low := bits.Mul64(t.span(), counted)
	gap, rest := bits.Div64(high, low, 2*p.cappedShare(counted))
	return t.CapMinor - int64(gap+min(rest, 1))
}

// knownPotMinor returns the pot by which the shard decides a new round's draw, or 0 if it needs none.
func (s *Shard) knownPotMinor(a *account, ev *Evaluation, draw CappedDraw) int64 {
	if draw.Tier == 0 {
		return 0
	}
	t := ev.Pool.Tiers[draw.Tier-1]
	id := PotID{a.operator, ev.Pool.ID, ev.Pool.Currency, t.Name}
	fundMinor := s.readings[id].fundMinor(s.contributedMinor(id))
	for i := range s.claims {
		if c := &s.claims[i]; c.Capped.PotMinor != 0 && c.Pot == id {
			fundMinor = max(0, fundMinor-(c.Capped.PotMinor-c.Tier.SeedMinor))
		}
	}
	return min(t.SeedMinor+fundMinor, ev.Pool.HighestPotMinor(t, ev.CostMinor))
}

func (s *Shard) contributedMinor(id PotID) int64 {
	if c := s.pots[id]; c != nil {
		return c.Contributed.Minor
	}
	return 0
}

// PotAt returns the pot by which a claim with a [CappedClaim] is finally decided. It is less than the
// shard's only if money has left the pot without the shard knowing.
func (c *JackpotClaim) PotAt(r PotReading) int64 {
	return min(c.Capped.PotMinor, c.Tier.SeedMinor+r.fundMinor(c.Capped.ContributedMinor))
}
