package gamelogic

import (
	"fmt"
	"math/big"
	"math/bits"
)

// FractionsPerMinor is the denominator of every fraction of a minor unit. It is
// 2¹⁰·3⁵·5⁶·7²·11·13·17·19, which the usual unit stakes divide and a JSON number holds exactly.
const FractionsPerMinor = 8_799_558_768_000_000

const maxUnitStake = 1_000_000_000

func (m *Manifest) checkUnitStake() error {
	if u := m.UnitStake; u < 0 || u > maxUnitStake || u != 0 && FractionsPerMinor%u != 0 {
		return refuse("manifest: unit_stake %d: must be 1 to %d and divide 2^10*3^5*5^6*7^2*11*13*17*19, as 20, 88, 100, 243 and 1000000 do", u, maxUnitStake)
	}
	if m.UnitStake != 0 && m.StakeMultipleMinor != 1 {
		return refuse("manifest: stake_multiple_minor %d: omit it, because a game with a unit_stake takes any stake", m.StakeMultipleMinor)
	}
	return nil
}

// WholeStakeMinor returns the smallest stake at which every win and cost is a whole number of
// minor units. For a game without a unit stake, that is StakeMultipleMinor.
func (m *Manifest) WholeStakeMinor() int64 {
	if m.UnitStake == 0 {
		return m.StakeMultipleMinor
	}
	stake := m.UnitStake
	for _, mode := range m.Modes {
		step := 100 / gcd(mode.CostX100, 100)
		stake *= step / gcd(stake, step)
	}
	return stake
}

func gcd(a, b int64) int64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// Cost returns the exact cost of a round. Only a game with a unit stake can cost a fraction of a
// minor unit. For other games, and on overflow, it returns ErrBadStake as Mode.CostMinor does.
func (m *Manifest) Cost(mode Mode, stakeMinor int64) (minor, fraction int64, err error) {
	if product, ok := mul(stakeMinor, mode.CostX100); ok && m.UnitStake != 0 {
		return product / 100, product % 100 * (FractionsPerMinor / 100), nil
	}
	minor, err = mode.CostMinor(stakeMinor)
	return minor, 0, err
}

// scaleUnits returns units × stakeMinor / unitStake exactly. It returns false if units is negative
// or the result overflows.
func scaleUnits(units, stakeMinor, unitStake int64) (minor, fraction int64, ok bool) {
	high, low := bits.Mul64(uint64(units), uint64(stakeMinor))
	if units < 0 || high >= uint64(unitStake) {
		return 0, 0, false
	}
	whole, remainder := bits.Div64(high, low, uint64(unitStake))
	return int64(whole), int64(remainder) * (FractionsPerMinor / unitStake), int64(whole) >= 0
}

// scaleWin converts the win that a module returned into money. It returns a description of the
// problem if the win is negative or takes the round past its maximum.
func (p *plan) scaleWin(win int64, out *Outcome) (detail string) {
	minor, fraction, ok := win, int64(0), win >= 0
	if win != 0 && p.moduleStake != p.stakeMinor {
		minor, fraction, ok = scaleUnits(win, p.stakeMinor, p.moduleStake)
	}
	roundedUp := (fraction + p.wonFraction + FractionsPerMinor - 1) / FractionsPerMinor
	if !ok || minor > p.leftMinor-roundedUp {
		left := ExactAmount(p.leftMinor, -p.wonFraction)
		left.Mul(left, big.NewRat(p.moduleStake, p.stakeMinor))
		return fmt.Sprintf("win %d, at most %s is left of the declared maximum", win, left.RatString())
	}
	out.WinMinor, out.WinFraction = minor, fraction
	return ""
}

// AddWin adds the win of a step to WonMinor and WonFraction, for the round's next step.
func (s *Step) AddWin(minor, fraction int64) {
	s.WonMinor += minor
	if s.WonFraction += fraction; s.WonFraction >= FractionsPerMinor {
		s.WonMinor, s.WonFraction = s.WonMinor+1, s.WonFraction-FractionsPerMinor
	}
}

// ExactAmount returns minor + fraction / FractionsPerMinor.
func ExactAmount(minor, fraction int64) *big.Rat {
	amount := big.NewRat(fraction, FractionsPerMinor)
	return amount.Add(amount, big.NewRat(minor, 1))
}
