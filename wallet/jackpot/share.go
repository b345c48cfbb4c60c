package jackpot

import (
	"math/big"

	"github.com/edgereel/edgereel/wallet"
)

const million = 1_000_000

// Share returns what a pool adds to the long-run return of its games.
func Share(p *Pool) *big.Rat {
	sum := new(big.Rat)
	for _, t := range p.Tiers {
		sum.Add(sum, tierShare(t))
	}
	return sum
}

// PeakShare is like [Share], for a round that is played while every capped pot is full.
func PeakShare(p *Pool) *big.Rat {
	sum := new(big.Rat)
	for _, t := range p.Tiers {
		switch {
		case t.CapMinor == 0:
			sum.Add(sum, tierShare(t))
		case p.CapRule == wallet.CapRuleEqualShares: // the cheapest round has about an equal share of the values
			sum.Add(sum, big.NewRat(t.CapMinor, int64(len(p.Tiers))))
		case p.CapRule == wallet.CapRuleShard: // the pot counts as at least one minor unit below its cap
			sum.Add(sum, new(big.Rat).Mul(big.NewRat(t.CapMinor, 1), big.NewRat(t.RatePPM, million)))
		default:
			sum.Add(sum, big.NewRat(t.CapMinor, t.ClaimOddsMinor()))
		}
	}
	return sum
}

func tierShare(t Tier) *big.Rat {
	return new(big.Rat).Add(big.NewRat(t.RatePPM, million), big.NewRat(t.SeedMinor, t.MeanOddsMinor()))
}
