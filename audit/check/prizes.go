package check

import (
	"fmt"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// prizeFact is the part of a Fact that concerns a jackpot. A step that hits one has two journal
// records, the claim and its payment, but its client gets one response.
type prizeFact struct {
	wallet.JackpotResult
	// closes is true for a claim whose module ended the round.
	closes bool
	// awardMinor is what a payment's operation asked for.
	awardMinor int64
	// claim and payment link the two records.
	claim, payment *Fact
}

func newPrizeFact(op wallet.Op, res *wallet.Result) *prizeFact {
	if o, ok := op.(*wallet.PayJackpot); ok {
		return &prizeFact{JackpotResult: res.Jackpot, awardMinor: o.SeedMinor + o.ToMinor - o.FromMinor}
	}
	if res.Jackpot == (wallet.JackpotResult{}) {
		return nil
	}
	play, played := op.(*wallet.Play)
	return &prizeFact{JackpotResult: res.Jackpot, closes: played && play.Closed}
}

func (f *Fact) isClaim() bool { return f.prize != nil && f.prize.Pending }

func (f *Fact) prizeMinor() int64 {
	if f.prize == nil {
		return 0
	}
	return f.prize.PrizeMinor
}

// withPayment returns the step that the client of a paid claim must have seen.
func (f *Fact) withPayment() *Fact {
	step := *f.prize.payment
	step.Kind, step.StakeMinor, step.CostMinor, step.DrawsDigest = f.Kind, f.StakeMinor, f.CostMinor, f.DrawsDigest
	step.WinMinor += f.WinMinor
	return &step
}

func (l *Ledger) linkPayment(f *Fact) {
	if f.Kind != wallet.KindPayJackpot || f.prize == nil {
		return
	}
	if steps := l.facts[key{f.Wallet, classStep, stepKey(f.Session, f.Step)}]; len(steps) > 0 && steps[0].isClaim() {
		f.prize.claim, steps[0].prize.payment = steps[0], f
	}
}

func (e *Evidence) paysRecordedClaim(f *Fact) bool {
	if f.prize == nil {
		return false
	}
	_, recorded := e.present[f.prize.claim]
	return recorded
}

// splitClaims replaces each step that hit a jackpot with its claim and its payment. Both take
// effect during the call, and other operations may come between them. Durable checks the response.
func (e *Evidence) splitClaims(settled []*history.Record) []*history.Record {
	var payments []*history.Record
	for i, r := range settled {
		facts := e.ledger.facts[keyOf(r)]
		if len(facts) == 0 || !facts[0].isClaim() {
			continue
		}
		claim, payment := *r, *r
		fill(&claim, facts[0])
		settled[i] = &claim
		if paid := facts[0].prize.payment; paid != nil {
			fill(&payment, paid)
			payments = append(payments, &payment)
		}
	}
	return append(settled, payments...)
}

// claims holds a wallet's unpaid claims by round. It is saved in checkpoint files, so the field
// names must not change.
type claims map[uint64]unpaidClaim

type unpaidClaim struct {
	WinMinor int64
	Closes   bool
}

// follow checks that a round with a claim continues with one payment, which adds exactly the
// award to its win. It describes the violation, or returns "".
func (c *claims) follow(f *Fact, partial bool) string {
	claim, waits := (*c)[f.round]
	switch {
	case waits && (f.Class == classStep || f.Resolved):
		return fmt.Sprintf("round %d continues before its jackpot claim is paid", f.round)
	case f.isClaim():
		if *c == nil {
			*c = claims{}
		}
		(*c)[f.round] = unpaidClaim{f.RoundWinMinor, f.prize.closes}
		return ""
	case f.Kind != wallet.KindPayJackpot || f.prize == nil:
		return ""
	}
	delete(*c, f.round)
	switch award := f.prize.awardMinor; {
	case !waits && !partial:
		return fmt.Sprintf("round %d gets a jackpot payment without an unpaid claim", f.round)
	case f.prizeMinor() != award || f.WinMinor != award+f.fractions().CarriedMinor || f.CostMinor != 0:
		return fmt.Sprintf("a jackpot award of %d was booked as a prize of %d, a win of %d and a cost of %d", award, f.prizeMinor(), f.WinMinor, f.CostMinor)
	case waits && (f.RoundWinMinor != claim.WinMinor+f.WinMinor || f.RoundOpen == claim.Closes):
		return fmt.Sprintf("a jackpot payment leaves a win of %d and an open round %t, want %d and %t", f.RoundWinMinor, f.RoundOpen, claim.WinMinor+f.WinMinor, !claim.Closes)
	}
	return ""
}
