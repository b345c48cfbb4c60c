package studio

import (
	"math/big"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic"
)

// AmountText formats an exact amount in minor units, such as 5, 5.1 or 10/9.
func AmountText(minor, fraction int64) string {
	amount := gamelogic.ExactAmount(minor, fraction)
	if places, finite := amount.FloatPrec(); finite {
		return amount.FloatString(places)
	}
	return amount.RatString()
}

// times formats how many times an amount was won.
func times(won, of *big.Rat) string {
	multiple, _ := new(big.Rat).Quo(won, of).Float64()
	return strconv.FormatFloat(multiple, 'f', 2, 64)
}

// analysisStake is like stake, but replaces a stake at which amounts are not whole. That needs a
// unit stake, with which the figures are the same at every stake.
func analysisStake(g gamelogic.Game, mode string, asked int64, p *Progress) (int64, error) {
	if m := g.Manifest(); m.UnitStake != 0 && asked > 0 && asked%m.WholeStakeMinor() != 0 {
		p.say("the game has a unit stake, so its figures at %d are exactly those at %d, which is used", asked, m.WholeStakeMinor())
		asked = 0
	}
	return stake(g, mode, asked)
}
