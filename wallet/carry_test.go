package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

const hundredth = wallet.FractionsPerMinor / 100

// scaledPlay returns a step of a module with a unit stake. The win is in hundredths of a minor unit.
func (w *world) scaledPlay(req wallet.PlayRequest, winX100 int64, next uint32) *wallet.Play {
	op := w.play(req, outcome{win: winX100 / 100, next: next})
	op.UnitStake, op.WinFraction = 100, winX100%100*hundredth
	return op
}

func anteSpin(id wallet.ID, session, step uint64) wallet.PlayRequest {
	req := spin(id, session, step, 10)
	req.Mode = "ante"
	return req
}

func TestCarry_TotalsAndStatisticsAreExact(t *testing.T) {
	w, id := fundedWallet(t)
	session := w.session(id, "k", "lines")
	for step := uint64(1); step <= 10; step++ {
		res := w.one(w.scaledPlay(spin(id, session, step, 10), 510, 0))
		if want := 5 + int64(step/10); res.WinMinor != want || res.Carry.Fraction != int64(step%10)*10*hundredth {
			t.Fatalf("step %d: %+v, want a win of %d", step, res, want)
		}
		if again := recalled(w, res); again.Carry != res.Carry {
			t.Fatalf("the journal has %+v, want %+v", again.Carry, res.Carry)
		}
	}
	for i, wantMinor := range []int64{13, 12} {
		if res := w.one(w.scaledPlay(anteSpin(id, session, uint64(11+i)), int64(i)*25, 0)); res.CostMinor != wantMinor || res.WinMinor != 0 {
			t.Fatalf("ante %d: %+v, want a cost of %d and no whole win", i, res, wantMinor)
		}
	}
	if v := w.view(id); v.BalanceMinor != 1000-100+51-25 || v.CarryFraction != 25*hundredth {
		t.Errorf("the wallet is %+v", v)
	}
	tallies := w.s.Tallies()
	if ante, base := tallies[0], tallies[1]; ante.ReturnX1000000 != 20_000 || ante.Counts[1] != 1 || base.ReturnX1000000 != 5_100_000 {
		t.Errorf("the tallies are %+v", tallies)
	}
}

func TestCarry_LimitsCountFractions(t *testing.T) {
	w, id := fundedWallet(t)
	session := w.session(id, "k", "lines")
	w.refused(wallet.NotApplied, wallet.CodeBadStake, w.play(anteSpin(id, session, 1), outcome{}))
	for _, bad := range [][2]int64{{0, 1}, {-1, 0}, {100, -1}, {100, wallet.FractionsPerMinor}} {
		op := w.play(spin(id, session, 1, 10), outcome{})
		op.UnitStake, op.WinFraction = bad[0], bad[1]
		w.refused(wallet.NotApplied, wallet.CodeInvalid, op)
	}
	w.must(w.scaledPlay(anteSpin(id, session, 1), 1260, 1))

	// The win of 12.6 exceeds the cost of 12.5, although 13 were debited.
	w.refused(wallet.NotApplied, wallet.CodeInvalid, blockOrder(id, "on", wallet.BlockedPlay), resolve(id, 1, "ann", wallet.Refund))
	w.must(blockOrder(id, "off", 0))

	const leftX100 = 500_000 - 1260
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.scaledPlay(further(id, session, 2), leftX100+1, 0))
	if res := w.one(w.scaledPlay(further(id, session, 2), leftX100, 0)); res.RoundWinMinor != 5000 {
		t.Errorf("the maximum win paid %d", res.RoundWinMinor)
	}

	// The next ante would debit only 12.
	rules := wallet.JurisdictionRules{CostLimits: []wallet.CostLimit{{Currency: "EUR", MaxRoundCostMinor: 12}}}
	w.must(&wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 1, Rules: rules}})
	w.refused(wallet.NotApplied, wallet.CodeStakeLimit, w.scaledPlay(anteSpin(id, session, 3), 0, 0))
}

// The version must not depend on the outcome, or a refusal would reveal it.
func TestCarry_EveryScaledStepNeedsVersion6(t *testing.T) {
	if got := wallet.VersionOf(&wallet.Play{UnitStake: 100}); got != 6 {
		t.Errorf("a step without a fraction needs version %d", got)
	}
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	id := w.open(1, 100)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, w.scaledPlay(spin(id, w.session(id, "k", "lines"), 1, 10), 510, 0))
}

func TestCarry_Demo(t *testing.T) {
	w, id := fundedWallet(t)
	shard, err := w.s.NewDemo(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: id}, "lines", 100)
	if err != nil {
		t.Fatal(err)
	}
	demo := &world{t: t, s: shard, nowMS: w.nowMS, seq: shard.Head().Seq, chain: shard.Head().Hash, rounds: roundAudit{}}
	demo.must(demo.scaledPlay(anteSpin(id, demo.session(id, "k", "lines"), 1), 510, 0))
	if v := demo.view(id); v.BalanceMinor != 92 || v.CarryFraction != 60*hundredth || w.view(id).CarryFraction != 0 {
		t.Errorf("the demo wallet is %+v, and the real one %+v", v, w.view(id))
	}
}
