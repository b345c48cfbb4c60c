// Package amounts derives the money that a journal record moved. Statements and the change
// feed both use it, so that their totals agree.
package amounts

import "github.com/edgereel/edgereel/wallet"

// Amounts is the money of one operation, from the player's side. The wallet's balance less
// its debt changes by PaymentMinor - StakeMinor + PaidMinor. The only exception is a reversal
// before ledger version 5, whose shortfall was not kept as a debt.
type Amounts struct {
	// PaymentMinor is the full amount of a deposit, withdrawal, reversal, chargeback or
	// correction. It is negative if money left the wallet.
	PaymentMinor int64
	// StakeMinor is what the player paid for a round. It is negative for a refund.
	StakeMinor int64
	// PaidMinor is a round's whole win. It is set only by the operation that ends the round.
	PaidMinor int64
	// JackpotMinor is the part of PaidMinor that is a jackpot prize. A refund still pays it.
	JackpotMinor int64
	// StepWinMinor is the win of one step, which a refund may still void.
	StepWinMinor int64
	// CarryChangeFraction is the change in the part of a minor unit that the wallet carries. The
	// other amounts are the whole units that moved.
	CarryChangeFraction int64

	// GrantID is the grant of free rounds that the operation belongs to, if any.
	GrantID string
	// FreeStakeMinor is what the promotion account paid for a round. It is negative for a refund.
	FreeStakeMinor int64
	// CappedMinor is what a round won beyond its grant's maximum win. It is set together with
	// PaidMinor, and is not part of it.
	CappedMinor int64

	OpensRound, EndsRound bool
	// Refunded is true if the round ended with its stake returned and the game's wins voided.
	Refunded bool
}

// Of returns the amounts of an applied operation of any ledger version.
func Of(op wallet.Op, res *wallet.Result) Amounts {
	a := Amounts{GrantID: res.Free.GrantID, FreeStakeMinor: res.Free.StakeMinor, CarryChangeFraction: res.Carry.Fraction - res.Carry.BeforeFraction}
	switch o := op.(type) {
	case *wallet.Deposit, *wallet.Withdraw, *wallet.Reverse, *wallet.Chargeback, *wallet.Correction:
		a.PaymentMinor = res.WinMinor - res.CostMinor - res.ShortfallMinor
	case *wallet.Play:
		a.StakeMinor, a.StepWinMinor = res.CostMinor, res.WinMinor
		a.OpensRound, a.EndsRound = o.StakeMinor != 0, !res.RoundOpen
		if a.EndsRound {
			a.PaidMinor = res.RoundWinMinor
		}
	case *wallet.PayJackpot:
		if a.StepWinMinor, a.EndsRound = res.WinMinor, !res.RoundOpen; a.EndsRound {
			a.PaidMinor = res.RoundWinMinor
		}
	case *wallet.Resolve:
		a.EndsRound, a.Refunded = res.Resolved, res.Resolved && o.Resolution == wallet.Refund
		if a.Refunded {
			a.StakeMinor, a.PaidMinor = res.Jackpot.PrizeMinor-res.WinMinor, res.Jackpot.PrizeMinor
		} else {
			a.PaidMinor = res.WinMinor
		}
	}
	if a.EndsRound {
		a.CappedMinor, a.JackpotMinor = res.Free.RoundCappedMinor, res.Jackpot.PrizeMinor
	}
	return a
}

// Resolution returns how the operation with these amounts ended a round without its player, or "".
func (a *Amounts) Resolution(op wallet.Op) string {
	switch play, isPlay := op.(*wallet.Play); {
	case !a.EndsRound, op.Kind() == wallet.KindPayJackpot, isPlay && play.Person == "":
		return ""
	case isPlay:
		return "play_on"
	case a.Refunded:
		return "refund"
	}
	return "pay_win_so_far"
}
