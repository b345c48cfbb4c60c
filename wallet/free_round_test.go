package wallet_test

import (
	"fmt"
	"math"
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// fundedWallet returns a wallet whose deposit "in" was 1,000.
func fundedWallet(t *testing.T) (*world, wallet.ID) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: wallet.Version})
	id := w.open(1, 0)
	w.must(deposit(id, "in", 1000))
	return w, id
}

func (w *world) grantOp(id wallet.ID, grantID string) *wallet.GrantFreeRounds {
	return &wallet.GrantFreeRounds{Operator: operator, Wallet: id, Currency: "EUR", GrantTerms: wallet.GrantTerms{
		GrantID: grantID, Games: []string{"lines", "spins"}, StakeMinor: 20, Rounds: 3, ExpiresAtMS: w.nowMS + hourMS, MaxWinMinor: 100,
	}}
}

func freeSpin(id wallet.ID, session uint64, grantID string) wallet.PlayRequest {
	req := spin(id, session, 1, 20)
	req.GrantID = grantID
	return req
}

func TestGrant_Refusals(t *testing.T) {
	w, id := fundedWallet(t)
	w.must(w.grantOp(id, "in")) // grant ids and transaction ids are separate
	type op = *wallet.GrantFreeRounds
	for _, test := range []struct {
		code   wallet.Code
		change func(op)
	}{
		{wallet.CodeKeyReused, func(o op) { o.GrantID, o.Rounds = "in", 4 }},
		{wallet.CodeWrongOperator, func(o op) { o.GrantID, o.Operator = "in", "strict" }},
		{wallet.CodeUnknownWallet, func(o op) { o.Wallet = walletID(9) }},
		{wallet.CodeWrongCurrency, func(o op) { o.Currency = "JPY" }},
		{wallet.CodeUnknownGame, func(o op) { o.Games[1] = "dice" }},
		{wallet.CodeStakeLimit, func(o op) { o.StakeMinor = 5 }},
		{wallet.CodeBadStake, func(o op) { o.StakeMinor = math.MaxInt64 }},
		{wallet.CodeInvalid, func(o op) { o.GrantID = long(65) }},
		{wallet.CodeInvalid, func(o op) { o.Games = nil }},
		{wallet.CodeInvalid, func(o op) { o.Rounds = 0 }},
		{wallet.CodeInvalid, func(o op) { o.MaxWinMinor = -1 }},
		{wallet.CodeInvalid, func(o op) { o.ExpiresAtMS /= 1000 }},
		{wallet.CodeInvalid, func(o op) { o.ExpiresAtMS += 366 * dayMS }},
	} {
		o := w.grantOp(id, "new")
		test.change(o)
		w.refused(wallet.NotApplied, test.code, o)
	}
	low := w.grantOp(id, "new")
	low.StakeMinor = 5
	if got, want := w.refused(wallet.NotApplied, wallet.CodeStakeLimit, low).Detail, `the stake is 0.05 EUR; game "lines" takes 0.10 EUR to 100.00 EUR`; got != want {
		t.Errorf("the refusal says %q, want %q", got, want)
	}
}

func TestGrant_IsBoundedAndNeverRepeated(t *testing.T) {
	w, id := fundedWallet(t)
	first, session := w.grantOp(id, "0"), w.session(id, "k", "lines")
	for i := range 16 {
		w.must(w.grantOp(id, fmt.Sprint(i)))
	}
	w.must(w.play(freeSpin(id, session, "1"), outcome{win: 70, next: 1}))
	w.refused(wallet.NotApplied, wallet.CodeTooManyGrants, w.grantOp(id, "16"))
	w.pass(hourMS)
	w.must(w.grantOp(id, "16"))
	w.s = restored(t, w.s)
	if res := w.one(first); !res.Repeat || len(w.view(id).Grants) != 6 {
		t.Errorf("want a repeat, and one active, one open and four ended grants: %+v", w.view(id).Grants)
	}
	if res := w.one(w.play(further(id, session, 2), outcome{win: 70})); res.BalanceMinor != 1100 {
		t.Errorf("the round of an expired grant ended with %+v", res)
	}
	w.pass(130 * dayMS)
	w.refused(wallet.Unknown, wallet.CodeKeyExpired, deposit(id, "later", 1), w.grantOp(id, "0"))
}

func TestFreeRound_NeverTakesMoney(t *testing.T) {
	w, id := fundedWallet(t)
	w.must(w.grantOp(id, "g"))
	session := w.session(id, "k", "lines")
	free := freeSpin(id, session, "g")
	feature, higher := free, free
	feature.Mode, higher.StakeMinor = "ante", 40
	for _, req := range []wallet.PlayRequest{feature, higher, freeSpin(id, session, "other")} {
		w.refused(wallet.NotApplied, wallet.CodeNoFreeRounds, w.play(req, outcome{}))
	}
	w.refused(wallet.NotApplied, wallet.CodeKeyReused, w.play(spin(id, session, 1, 20), outcome{}), w.play(free, outcome{}))
	free.Step = 2
	if res := w.one(w.incident(free)); res.BalanceMinor != 980 || res.Free.RoundsLeft != 3 {
		t.Errorf("a paid round and a failed free one left %+v", res)
	}
}

func TestFreeRound_TheGameDoesNotSeeTheCap(t *testing.T) {
	play := func(grantID string) (wallet.Evaluation, []wallet.Tally, wallet.Result) {
		w, id := fundedWallet(t)
		w.must(w.grantOp(id, "g"))
		lines, spins := w.session(id, "a", "lines"), w.session(id, "b", "spins")
		w.must(w.play(freeSpin(id, spins, grantID), outcome{win: 60, next: 1}))
		w.must(w.play(freeSpin(id, lines, grantID), outcome{win: 90, next: 1}))
		ev, _, _ := w.s.PreparePlay(further(id, lines, 2))
		last := w.one(w.play(further(id, lines, 2), outcome{win: 7}))
		return ev, w.s.Counted(), recalled(w, last)
	}
	paidInput, paidTallies, _ := play("")
	input, tallies, last := play("g")
	if input.WonMinor != 90 || !reflect.DeepEqual(input, paidInput) || len(tallies) != 1 || !reflect.DeepEqual(tallies, paidTallies) {
		t.Errorf("free: %+v %+v\npaid: %+v %+v", input, tallies, paidInput, paidTallies)
	}
	if last.BalanceMinor != 1040 || last.Free != (wallet.FreeResult{GrantID: "g", CappedMinor: 7, RoundCappedMinor: 57}) {
		t.Errorf("two concurrent rounds did not share the maximum: %+v", last)
	}
}

func TestFreeRound_IsNoLoss(t *testing.T) {
	w, id := fundedWallet(t)
	w.must(w.grantOp(id, "g"), &wallet.SetLimits{Wallet: id, Key: "l", Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.DailyLoss, Value: 20}}})
	lines, spins := w.session(id, "a", "lines"), w.session(id, "b", "spins")
	w.must(w.play(freeSpin(id, spins, "g"), outcome{next: 1}))
	w.must(w.play(freeSpin(id, lines, "g"), outcome{}))
	w.must(w.play(spin(id, lines, 2, 20), outcome{}))
	if v := w.view(id); v.Limits[0].Used != 20 || v.Reality.NetMinor != -20 {
		t.Errorf("only the paid round should count: %+v, %+v", v.Limits, v.Reality)
	}
}
