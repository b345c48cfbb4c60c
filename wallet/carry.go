package wallet

import (
	"errors"
	"fmt"
)

// A wallet's carry is the part of a minor unit that the player owns beyond the balance. Costs
// and payouts change the sum of the two exactly, and only the change in its whole part is
// posted. The carried money stays in the game account until then, so the books hold whole
// amounts that sum to zero. An open round keeps the fraction of its own win.

// versionCarry is the first ledger version with fractions of a minor unit.
const versionCarry = 6

// CarryResult is the part of a Result that concerns fractions of a minor unit.
type CarryResult struct {
	// UnitStake and the round's StakeMinor are set for a Play whose module has a unit stake.
	UnitStake  int64
	StakeMinor int64
	// BeforeFraction and Fraction are the wallet's carry before and after the operation.
	BeforeFraction int64
	Fraction       int64
	// RoundWinFraction is the fractional part of the round's win so far.
	RoundWinFraction int64
	// CarriedMinor is what the carry added to a payout: 0 or 1 beyond the whole part of a win, or
	// -1 to 1 beyond the debit that a refund returns. Result.WinMinor includes it.
	CarriedMinor int64
}

func (c *CarryResult) encode(w *writer) {
	w.int(c.UnitStake)
	w.int(c.StakeMinor)
	w.fraction(c.BeforeFraction)
	w.fraction(c.Fraction)
	w.fraction(c.RoundWinFraction)
	w.int(c.CarriedMinor)
}

func (c *CarryResult) decode(r *reader) {
	c.UnitStake, c.StakeMinor = r.int(), r.int()
	c.BeforeFraction, c.Fraction, c.RoundWinFraction, c.CarriedMinor = r.fraction(), r.fraction(), r.fraction(), r.int()
	r.set(*c != CarryResult{})
}

// exactCost returns stake × costX100 / 100. The product must not overflow.
func exactCost(stakeMinor int64, costX100 uint32) exact {
	product := stakeMinor * int64(costX100)
	return exact{product / 100, product % 100 * hundredth}
}

// roundCost returns the cost of a new round, or a refusal.
func (s *Shard) roundCost(stakeMinor int64, mode Mode) (exact, error) {
	switch minor, err := Cost(stakeMinor, mode.CostX100); {
	case err == nil:
		return exact{minor: minor}, nil
	case errors.Is(err, ErrOverflow):
		return exact{}, refuse(CodeOverflow, "the cost would overflow 64 bits")
	case s.version < versionCarry:
		return exact{}, refuse(CodeBadStake, "%v", err)
	}
	cost := exactCost(stakeMinor, mode.CostX100)
	if cost.minor == 0 {
		return exact{}, refuse(CodeBadStake, "a round must cost at least one minor unit")
	}
	return cost, nil
}

// cost is what the player paid for the round. costMinor is the part that left the balance.
func (o *round) cost() exact {
	if cost := exactCost(o.stakeMinor, o.mode.CostX100); cost.fraction != 0 {
		return cost
	}
	return exact{minor: o.costMinor}
}

// stepCredit is the effect of a step's win on its round and wallet.
type stepCredit struct {
	// win is the step's win, after a grant's maximum. roundWin includes the earlier steps.
	win, roundWin exact
	// postedMinor is the amount to post for this step, which includes carriedMinor.
	postedMinor, carriedMinor int64
	carryFraction             int64
}

// credit adds a win to the round and, if the round closes, its fraction to the carry. It changes
// nothing.
func (o *round) credit(win exact, closes bool, carryFraction int64) stepCredit {
	c := stepCredit{win: win, roundWin: o.win.plus(win), carryFraction: carryFraction}
	if closes && !mutantLostFraction {
		sum := exact{fraction: carryFraction}.plus(exact{fraction: c.roundWin.fraction})
		c.carriedMinor, c.carryFraction = sum.minor, sum.fraction
	}
	c.postedMinor = c.roundWin.minor - o.win.minor + c.carriedMinor
	return c
}

// checkFractions refuses a fraction that the step's module cannot have caused.
func (s *Shard) checkFractions(o *Play, ev *Evaluation) error {
	switch {
	case o.scaled() && s.version < versionCarry:
		return refuseRetryable(CodeUnsupportedVersion, "a unit stake needs ledger version %d, but version %d is active", versionCarry, s.version)
	case o.UnitStake == 0 && ev.fractionalCost:
		return refuse(CodeBadStake, "stake times the mode's cost is not a whole number of minor units")
	case o.UnitStake < 0 || !validFraction(o.WinFraction) || o.UnitStake == 0 && o.WinFraction != 0:
		return refuse(CodeInvalid, "the fraction of a win needs a unit stake, and must be less than one minor unit")
	}
	return nil
}

// checkCarry validates the fractions of a wallet in a snapshot.
func (s *Shard) checkCarry(a *account) error {
	used := a.carryFraction != 0
	for _, ses := range a.sessions {
		used = used || ses.round != nil && ses.round.flags()&roundFractions != 0
	}
	if used && s.version < versionCarry {
		return fmt.Errorf("ledger version %d has no fractions", s.version)
	}
	return nil
}
