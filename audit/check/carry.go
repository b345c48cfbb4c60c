package check

import (
	"fmt"
	"math/big"

	"github.com/edgereel/edgereel/wallet"
)

// amount is Minor + Fraction / wallet.FractionsPerMinor, with a fraction in [0, 1).
type amount struct{ Minor, Fraction int64 }

func newAmount(minor, fraction int64) amount {
	a := amount{minor + fraction/wallet.FractionsPerMinor, fraction % wallet.FractionsPerMinor}
	if a.Fraction < 0 {
		return amount{a.Minor - 1, a.Fraction + wallet.FractionsPerMinor}
	}
	return a
}

func (a amount) plus(b amount) amount { return newAmount(a.Minor+b.Minor, a.Fraction+b.Fraction) }

func (a amount) minus(b amount) amount { return newAmount(a.Minor-b.Minor, a.Fraction-b.Fraction) }

func (a amount) String() string {
	if a.Fraction == 0 {
		return fmt.Sprint(a.Minor)
	}
	return fmt.Sprintf("%d+%s", a.Minor, big.NewRat(a.Fraction, wallet.FractionsPerMinor))
}

// chargeOf returns what a step took from the balance and the carry together. A fraction that
// left the round but did not reach the wallet shows up as a charge.
func chargeOf(res *wallet.Result) amount {
	charge := newAmount(res.CostMinor, res.Carry.BeforeFraction-res.Carry.Fraction)
	if res.RoundOpen {
		return charge
	}
	return charge.plus(amount{-res.Carry.CarriedMinor, res.Carry.RoundWinFraction})
}

// carryFact is the part of a Fact that concerns fractions of a minor unit.
type carryFact struct {
	wallet.CarryResult
	charge, gameWin amount
	refund          bool
}

// noCarry is shared by all facts without fractions.
var noCarry carryFact

func newCarryFact(op wallet.Op, res *wallet.Result) *carryFact {
	play, played := op.(*wallet.Play)
	resolve, resolved := op.(*wallet.Resolve)
	switch {
	case played && (play.UnitStake != 0 || res.Carry != wallet.CarryResult{}):
		return &carryFact{CarryResult: res.Carry, charge: chargeOf(res), gameWin: amount{play.WinMinor, play.WinFraction}}
	case resolved || res.Carry != wallet.CarryResult{}:
		return &carryFact{CarryResult: res.Carry, refund: resolved && resolve.Resolution == wallet.Refund}
	}
	return nil
}

func (f *Fact) fractions() *carryFact {
	if f.carry == nil {
		return &noCarry
	}
	return f.carry
}

// payout returns what a resolution added to the balance and the carry together.
func (f *Fact) payout() amount {
	return newAmount(f.WinMinor, f.fractions().Fraction-f.fractions().BeforeFraction)
}

// checkWin describes how a step failed to add win to a round that had won before, or returns "".
func (f *Fact) checkWin(before, win amount) string {
	got := amount{f.RoundWinMinor - f.fractions().CarriedMinor, f.fractions().RoundWinFraction}
	if want := before.plus(win); got != want || f.WinMinor != f.RoundWinMinor-before.Minor {
		return fmt.Sprintf("step won %d and its round %s, want %s and %s", f.WinMinor, got, win, want)
	}
	return ""
}

// carry checks that one wallet neither loses nor gains a fraction of a minor unit. It is saved
// in checkpoint files, so its field names must not change.
type carry struct {
	// Known is false until the journal has revealed Fraction.
	Known    bool
	Fraction int64
	// Open has the paid rounds of modules with a unit stake.
	Open map[uint64]exactRound
}

type exactRound struct{ Cost, Win amount }

// follow checks the wallet's next operation. It describes the violation, or returns "".
func (c *carry) follow(f *Fact) string {
	if f.Class != classStep && !f.Resolved && f.Kind != wallet.KindOpenWallet && f.Kind != wallet.KindPayJackpot {
		return ""
	}
	wrong := c.followRound(f)
	if before := f.fractions().BeforeFraction; c.Known && before != c.Fraction {
		wrong = fmt.Sprintf("the wallet carries %s, but its previous operation left %s", amount{0, before}, amount{0, c.Fraction})
	}
	c.Known, c.Fraction = true, f.fractions().Fraction
	return wrong
}

func (c *carry) followRound(f *Fact) string {
	r, open := c.Open[f.round]
	if !f.RoundOpen {
		delete(c.Open, f.round)
	}
	switch {
	case f.Resolved && open:
		due := r.Win
		if f.fractions().refund {
			due = r.Cost.plus(amount{Minor: f.prizeMinor()})
		}
		if f.payout() != due {
			return fmt.Sprintf("the resolution paid %s, want %s", f.payout(), due)
		}
		return ""
	case f.Kind == wallet.KindPayJackpot && open:
		prize := amount{Minor: f.prizeMinor()}
		if f.RoundOpen {
			c.Open[f.round] = exactRound{r.Cost, r.Win.plus(prize)}
		}
		return f.checkWin(r.Win, prize)
	case f.Kind != wallet.KindPlay || f.carry == nil || f.free != nil || !open && f.StakeMinor == 0:
		return ""
	case f.RoundOpen && f.carry.UnitStake != 0:
		if c.Open == nil {
			c.Open = map[uint64]exactRound{}
		}
		c.Open[f.round] = exactRound{r.Cost.plus(f.carry.charge), r.Win.plus(f.carry.gameWin)}
	}
	if wrong := f.checkWin(r.Win, f.carry.gameWin); wrong != "" {
		return "a " + wrong
	}
	return ""
}
