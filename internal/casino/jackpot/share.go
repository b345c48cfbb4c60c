package jackpot

import "math/big"

const million = 1_000_000

// MeanOddsMinor returns the mean turnover between wins. A capped pot drops halfway on average.
func MeanOddsMinor(t Tier) int64 {
	if t.CapMinor == 0 {
		return t.OddsMinor
	}
	odds := big.NewInt(t.CapMinor - t.SeedMinor)
	return odds.Mul(odds, big.NewInt(million/2)).Quo(odds, big.NewInt(t.RatePPM)).Int64()
}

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
		if t.CapMinor == 0 {
			sum.Add(sum, tierShare(t))
		} else {
			sum.Add(sum, big.NewRat(t.CapMinor, t.ClaimOddsMinor()))
		}
	}
	return sum
}

func tierShare(t Tier) *big.Rat {
	return new(big.Rat).Add(big.NewRat(t.RatePPM, million), big.NewRat(t.SeedMinor, MeanOddsMinor(t)))
}
