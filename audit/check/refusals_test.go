package check

import (
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

func TestRefusals(t *testing.T) {
	w := newWorld(t, 1, 1)
	s := w.seats[0]
	// idle returns a time at which no call is in progress.
	idle := func() int64 {
		w.read(s)
		w.read(s)
		w.now += 20_000
		return w.now - 10_000
	}
	rich := idle()
	w.withdraw(s, 999_900)
	poor := idle()
	w.deposit(s, 5000)
	refilled := idle()
	w.reopen(s)
	w.play(s)
	played := idle()
	w.apply(&wallet.Catalogue{
		Game: "g", Version: "2", Digest: wallet.Hash{10}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 1000,
		Modes: []wallet.Mode{{Name: "base", CostX100: 200, MaxWinX: 50}},
	})
	withdrawal := func(code string, amountMinor int64) history.Record {
		return history.Record{Kind: history.KindWithdraw, Code: code, AmountMinor: amountMinor}
	}
	bet := func(code, mode string, stakeMinor int64, session, step uint64) history.Record {
		return history.Record{Kind: history.KindPlay, Code: code, Mode: mode, StakeMinor: stakeMinor, Session: wallet.Ref{Wallet: s.id, Number: session}.String(), Step: step}
	}
	refusals := func(more ...history.Record) ([]Problem, int) {
		e := Compare(append(more, w.records...), w.ledger())
		return e.Refusals(e.Settle())
	}
	_, served := refusals()
	const funds = "insufficient_funds"
	for name, test := range map[string]struct {
		request       history.Record
		from, to      int64
		judged, wrong int
	}{
		"the whole balance":            {withdrawal(funds, 100), poor, poor, 1, 1},
		"a cent more":                  {withdrawal(funds, 101), poor, poor, 1, 0},
		"before the money left":        {withdrawal(funds, 101), rich, rich, 1, 1},
		"after the money came back":    {withdrawal(funds, 101), refilled, refilled, 1, 1},
		"a dip during the call":        {withdrawal(funds, 101), rich, refilled, 1, 0},
		"an affordable bet":            {bet(funds, "base", 50, 1, 1), poor, poor, 1, 1},
		"a bet on a dearer build":      {bet(funds, "base", 51, 1, 1), poor, poor, 1, 0},
		"a mode without a price":       {bet(funds, "bonus", 1, 1, 1), poor, poor, 0, 0},
		"a wallet that exists":         {withdrawal("unknown_wallet", 1), rich, rich, 1, 1},
		"a wallet that is being made":  {withdrawal("unknown_wallet", 1), 0, rich, 0, 0},
		"an open session":              {bet("unknown_session", "base", 1, 1, 1), rich, refilled, 1, 1},
		"a session that is closing":    {bet("unknown_session", "base", 1, 1, 1), rich, played, 1, 0},
		"a session that is opening":    {bet("unknown_session", "base", 1, 2, 1), rich, played, 1, 0},
		"the next step":                {bet("future_step", "base", 1, 2, 2), played, played, 1, 1},
		"a step that overtook another": {bet("future_step", "base", 1, 2, 2), refilled, played, 1, 0},
		"a skipped step":               {bet("future_step", "base", 1, 2, 3), played, played, 1, 0},
		"dual approval":                {withdrawal("second_approver_required", 1), rich, rich, 0, 0},
	} {
		r := test.request
		r.Wallet, r.Key, r.Effect, r.CallNS, r.ReturnNS = s.id.String(), "refused", history.NotApplied, test.from, test.to
		if problems, examined := refusals(r); Count(problems, FalseRefusal) != test.wrong || examined != served+test.judged {
			t.Errorf("%s: judged %d refusals, and found %v", name, examined-served, problems)
		}
	}
}

// Each refusal asks for one cent more than the wallet has, among overlapping and unanswered calls.
func TestRefusals_TrueByACent(t *testing.T) {
	w := newWorld(t, 2, 1)
	for range 500 {
		view, _ := w.run(2).shard.View(w.seats[0].id)
		w.records = append(w.records, history.Record{
			Wallet: w.seats[0].id.String(), Kind: history.KindWithdraw, Key: "refused", AmountMinor: view.BalanceMinor + 1,
			CallNS: w.now - w.rng.Int64N(2500), ReturnNS: w.now + w.rng.Int64N(2500), Effect: history.NotApplied, Code: "insufficient_funds",
		})
	}
	e := Compare(w.records, w.ledger())
	if problems, examined := e.Refusals(e.Settle()); len(problems) > 0 || examined < e.Acknowledged()+490 {
		t.Errorf("examined %d requests, and found %v", examined, problems)
	}
}
