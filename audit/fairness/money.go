package fairness

import (
	"errors"
	"fmt"
	"math"

	"github.com/edgereel/edgereel/wallet"
)

const one = wallet.FractionsPerMinor

// amount is minor + fraction / one, with a fraction in [0, one). A sum that overflows turns
// negative, which no result may be.
type amount struct{ minor, fraction int64 }

func (x amount) plus(y amount) amount {
	sum := x.fraction + y.fraction
	return amount{x.minor + y.minor + sum/one, sum % one}
}

func (x amount) minus(y amount) amount { return x.plus(amount{-y.minor - 1, one - y.fraction}) }

func (x amount) isZero() bool { return x == amount{} }

// statedAmounts returns what the records claim to have debited and paid.
func statedAmounts(records []decoded) (costMinor, paidMinor int64) {
	for _, r := range records {
		switch costMinor += r.res.CostMinor; {
		case r.res.Resolved:
			paidMinor = r.res.WinMinor
		case (r.op.Kind() == wallet.KindPlay || r.op.Kind() == wallet.KindPayJackpot) && !r.res.RoundOpen:
			paidMinor = r.res.RoundWinMinor
		}
	}
	return costMinor, paidMinor
}

func (a *audit) followsStep(got *wallet.Result) bool { return a.adjacent(got) && a.previous.Step != 0 }

// prefill sets the amounts of a step or a resolution that moves nothing, and returns the wallet's carry.
func (a *audit) prefill(got, want *wallet.Result) (carry amount) {
	if carry.fraction = got.Carry.BeforeFraction; a.followsStep(got) {
		carry.fraction = a.previous.Carry.Fraction
	}
	want.Jackpot = a.jackpot
	want.Carry = wallet.CarryResult{BeforeFraction: carry.fraction, Fraction: carry.fraction, RoundWinFraction: a.won.fraction}
	if a.first.GrantID != "" {
		want.Free = wallet.FreeResult{GrantID: a.first.GrantID, RoundsLeft: got.Free.RoundsLeft, RoundCappedMinor: a.capped.minor}
	}
	return carry
}

// priceOf returns what the player owes for the round that o opens.
func (a *audit) priceOf(o *wallet.Play, got *wallet.Result) (amount, error) {
	if o.GrantID != "" {
		return amount{}, nil
	}
	if a.manifest == nil { // take the price that the result implies
		left := amount{0, got.Carry.Fraction}
		if a.ended {
			left = left.minus(amount{0, o.WinFraction})
		}
		return amount{got.CostMinor, got.Carry.BeforeFraction}.minus(amount{0, left.fraction}), nil
	}
	mode, ok := a.manifest.Mode(o.Mode)
	hundredths, err := wallet.Mul(o.StakeMinor, uint64(mode.CostX100))
	if !ok || err != nil {
		return amount{}, fmt.Errorf("the game has no price for the stake %d in mode %q", o.StakeMinor, o.Mode)
	}
	return amount{hundredths / 100, hundredths % 100 * (one / 100)}, nil
}

func (a *audit) postPlay(o *wallet.Play, got, want *wallet.Result) (err error) {
	if o.WinMinor < 0 || o.WinFraction < 0 || o.WinFraction >= one || a.manifest != nil && o.UnitStake != a.manifest.UnitStake {
		return errors.New("the module cannot have this win or unit stake")
	}
	carry, wonBefore := a.prefill(got, want), a.won
	want.HeldMinor = -a.debitMinor - a.won.minor
	if a.first == &o.PlayRequest {
		if a.price, err = a.priceOf(o, got); err != nil {
			return err
		}
		carry, want.PotMinor = carry.minus(a.price), a.potMinor
		a.debitMinor, want.CostMinor, carry.minor = -carry.minor, -carry.minor, 0
	}
	a.won = a.won.plus(amount{o.WinMinor, o.WinFraction})
	if a.first.GrantID != "" {
		a.limitWin(wonBefore, got, want)
		want.Free.StakeMinor = o.StakeMinor
	}
	if o.UnitStake != 0 {
		want.Carry.UnitStake, want.Carry.StakeMinor = o.UnitStake, a.first.StakeMinor
	}
	a.postWin(carry, wonBefore, got, want)
	return nil
}

// postWin pays the round's win if the round has ended, and otherwise holds it.
func (a *audit) postWin(carry, wonBefore amount, got, want *wallet.Result) {
	var paidMinor int64
	if a.ended {
		carry = carry.plus(amount{0, a.won.fraction})
		paidMinor = a.won.minor + carry.minor
	} else {
		want.HeldMinor += a.debitMinor + a.won.minor
	}
	want.RoundWinMinor = a.won.minor + carry.minor
	want.WinMinor = want.RoundWinMinor - wonBefore.minor
	want.Carry.Fraction, want.Carry.CarriedMinor, want.Carry.RoundWinFraction = carry.fraction, carry.minor, a.won.fraction
	a.pay(paidMinor, got, want)
}

// limitWin accepts that a grant's maximum, which is not in the proof, took a part of a step's win.
func (a *audit) limitWin(wonBefore amount, got, want *wallet.Result) {
	stated := amount{got.RoundWinMinor - got.Carry.CarriedMinor, got.Carry.RoundWinFraction}
	if taken := a.won.minus(stated); taken.minor >= 0 && stated.minus(wonBefore).minor >= 0 {
		a.won, a.capped = stated, a.capped.plus(taken)
	}
	want.Free.CappedMinor, want.Free.RoundCappedMinor = a.capped.minor-want.Free.RoundCappedMinor, a.capped.minor
}

func (a *audit) postIncident(got, want *wallet.Result) {
	a.prefill(got, want)
	want.RoundWinMinor = a.won.minor
	if a.pay(0, got, want); a.ended {
		want.Casino.BalanceMinor = got.Casino.BalanceMinor // it includes a cancelled bet, whose amount is in no record here
	}
}

func (a *audit) postResolution(how wallet.Resolution, got, want *wallet.Result) {
	carry := a.prefill(got, want)
	due, postedMinor := a.won, a.won.minor
	if how == wallet.Refund {
		prize := amount{minor: a.jackpot.PrizeMinor}
		if due, postedMinor = a.price.plus(prize), a.debitMinor+prize.minor; a.first.GrantID != "" {
			want.Free.StakeMinor, want.Free.RoundCappedMinor = -a.first.StakeMinor, 0
		}
	}
	due = due.plus(carry)
	want.WinMinor, want.HeldMinor = due.minor, -a.debitMinor-a.won.minor
	want.Carry.Fraction, want.Carry.CarriedMinor = due.fraction, due.minor-postedMinor
	a.pay(due.minor, got, want)
}

// pay sets the change of the balance, which the casino keeps if the wallet is seamless.
func (a *audit) pay(paidMinor int64, got, want *wallet.Result) {
	if debit := a.first.Debit; !debit.Bet.IsZero() {
		want.Casino = wallet.CasinoResult{Bet: debit.Bet, BalanceMinor: got.Casino.BalanceMinor}
		if want.Step == a.first.Step && want.Kind != wallet.KindPayJackpot {
			want.Casino.BalanceMinor = min(debit.BalanceMinor, math.MaxInt64-paidMinor) + paidMinor
		} else if a.followsStep(got) {
			want.Casino.BalanceMinor = min(a.previous.Casino.BalanceMinor, math.MaxInt64-paidMinor) + paidMinor
		}
		return
	}
	// A payout repays a debt first, and only an empty wallet can have one.
	if got.BalanceBeforeMinor == 0 && got.BalanceMinor < paidMinor {
		a.repaidMinor = paidMinor - got.BalanceMinor
	}
	want.BalanceMinor, want.DebtMinor = paidMinor-a.repaidMinor-want.CostMinor, -a.repaidMinor
}
