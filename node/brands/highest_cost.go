package brands

import (
	"math"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// HighestCostMinor returns the most that any of an operator's players can pay for a round of a mode.
// It returns 0 if the mode is not offered in the currency.
func (s *Store) HighestCostMinor(o *wallet.Operator, game, currency string, mode wallet.Mode) int64 {
	offer, offered := o.HighestOffer(game, currency)
	if !offered || !offer.AllowsMode(mode.Name, mode.CostX100) {
		return 0
	}
	limits := wallet.Release{MaxStakeMinor: s.MaxStakeMinor, StakeLimits: s.Stakes}
	_, maxStakeMinor := limits.Stakes(o, currency)
	costOf := func(stakeMinor int64) int64 {
		x100, err := wallet.Mul(stakeMinor, uint64(mode.CostX100))
		if err != nil {
			return math.MaxInt64 / 100 // the ledger refuses a higher cost
		}
		return x100/100 + min(x100%100, 1) // a carried fraction can add a minor unit
	}
	highestMinor := costOf(maxStakeMinor)
	if limitMinor := offer.Bets.MaxRoundCostMinor; limitMinor != 0 {
		highestMinor = min(highestMinor, limitMinor)
	}
	if len(offer.Bets.LevelsMinor) == 0 {
		return highestMinor
	}
	for _, level := range slices.Backward(offer.Bets.LevelsMinor) {
		if costOf(level) <= highestMinor {
			return costOf(level)
		}
	}
	return 0
}
