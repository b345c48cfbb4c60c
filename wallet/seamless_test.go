package wallet_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func seamlessProfile(revision uint64, cluster string) *wallet.Operator {
	return &wallet.Operator{Operator: operator, Jurisdiction: "mt", Settings: &wallet.OperatorSettings{Revision: revision, SeamlessCluster: cluster}}
}

// seamlessWallet returns a seamless wallet with session 1 of the game "lines".
func seamlessWallet(t *testing.T) (*world, wallet.ID) { return seamlessWalletAt(t, wallet.Version) }

func seamlessWalletAt(t *testing.T, version uint8) (*world, wallet.ID) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: version})
	w.must(seamlessProfile(1, "c1"))
	id := w.open(1, 0)
	w.session(id, "k", "lines")
	return w, id
}

func itemID(bet byte, kind wallet.ItemKind) wallet.ItemID {
	return wallet.ItemID{Bet: wallet.BetID{bet}, Kind: kind}
}

func intent(bet byte, step wallet.PlayRequest) *wallet.Intent {
	return wallet.NewIntent(wallet.Meta{}, wallet.BetID{bet}, &step)
}

func delivery(id wallet.ID, bet byte, kind wallet.ItemKind, outcome wallet.DeliveryOutcome) *wallet.Delivery {
	return &wallet.Delivery{Wallet: id, Item: itemID(bet, kind), Outcome: outcome, Code: "CODE"}
}

func settleItem(id wallet.ID, item wallet.ItemID, approver string, how wallet.Settlement) *wallet.SettleItem {
	return &wallet.SettleItem{Meta: personal(approver), Wallet: id, Item: item, Approver: approver, Settlement: how}
}

// bet commits a step's intent, and returns the step as the casino has confirmed it.
func (w *world) bet(n byte, step wallet.PlayRequest) wallet.PlayRequest {
	w.t.Helper()
	w.must(intent(n, step))
	step.Debit = wallet.Debit{Bet: wallet.BetID{n}, BalanceMinor: 900}
	return step
}

// wantOutbox compares a wallet's items, and the index of a replica that starts from a snapshot.
func (w *world) wantOutbox(id wallet.ID, want ...string) {
	w.t.Helper()
	for _, s := range []*wallet.Shard{w.s, restored(w.t, w.s)} {
		var got []string
		boxes, _ := s.Outboxes(wallet.ID{}, 10)
		for _, box := range boxes {
			for _, item := range box.Items {
				got = append(got, fmt.Sprintf("%d %s %d %s", item.Bet[0], item.Kind, item.AmountMinor, box.Status(&item)))
			}
		}
		if !slices.Equal(got, want) || len(boxes) != min(len(want), 1) || w.view(id).BalanceMinor != 0 {
			w.t.Fatalf("the outbox has %q, want %q; the balance is %d", got, want, w.view(id).BalanceMinor)
		}
	}
}

func TestSeamless_OneBetAndOneWinForARound(t *testing.T) {
	w, id := seamlessWallet(t)
	w.refused(wallet.NotApplied, wallet.CodeSeamless, deposit(id, "in", 100))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.play(spin(id, 1, 1, 100), outcome{win: 500}))
	seq := w.view(id).Seq
	step := w.bet(1, spin(id, 1, 1, 100))
	w.wantOutbox(id, "1 bet 100 pending")
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, intent(2, spin(id, 1, 1, 100)))
	dearer := step
	dearer.StakeMinor = 200
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, w.play(dearer, outcome{}))

	opened := w.one(w.play(step, outcome{win: 30, next: 1, state: []byte{1}}))
	w.wantOutbox(id)
	if opened.ShownBalanceMinor() != 900 || opened.HeldMinor != 130 || opened.WalletSeq != seq+1 || w.view(id).Sessions[0].Round.Bet != step.Debit.Bet {
		t.Errorf("the first step gives %+v", opened)
	}
	closed := w.one(w.play(further(id, 1, 2), outcome{win: 40}))
	w.wantOutbox(id, "1 win 70 pending")
	if closed.ShownBalanceMinor() != 970 || !closed.FillsOutbox() || opened.FillsOutbox() {
		t.Errorf("the last step gives %+v", closed)
	}
	w.refused(wallet.NotApplied, wallet.CodeUnknownItem, delivery(id, 1, wallet.ItemBet, wallet.BetUncertain))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, delivery(id, 1, wallet.ItemWin, wallet.BetNeverCame))
	w.must(w.play(w.bet(2, spin(id, 1, 3, 100)), outcome{}), delivery(id, 1, wallet.ItemWin, wallet.Acknowledged))
	w.wantOutbox(id, "2 win 0 pending")
}

func TestSeamless_CancelledBetIsNeverPlayed(t *testing.T) {
	w, id := seamlessWallet(t)
	play := w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 500})
	w.must(delivery(id, 1, wallet.ItemBet, wallet.BetUncertain))
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, play)
	w.refused(wallet.NotApplied, wallet.CodeInvalid, delivery(id, 1, wallet.ItemCancel, wallet.BetNeverCame))
	w.must(delivery(id, 1, wallet.ItemCancel, wallet.BetNotFound))
	w.wantOutbox(id, "1 cancel 100 unmatched")

	// The retry has the same draws, and a failure of its module returns the stake.
	incident := w.incident(w.bet(2, spin(id, 1, 1, 100)))
	if res := w.one(incident); incident.Basis != play.Basis || res.ShownBalanceMinor() != 1000 || !res.FillsOutbox() {
		t.Errorf("the retry is evaluated on %+v instead of %+v, and gives %+v", incident.Basis, play.Basis, res)
	}
	w.must(delivery(id, 1, wallet.ItemCancel, wallet.BetNeverCame))
	w.wantOutbox(id, "2 cancel 100 pending")
}

func TestSeamless_FreeRoundAndResolution(t *testing.T) {
	w, id := seamlessWallet(t)
	w.must(w.grantOp(id, "g"))
	step := w.bet(1, freeSpin(id, 1, "g"))
	w.wantOutbox(id, "1 bet 0 pending")
	w.must(w.play(step, outcome{win: 150}))
	w.must(w.play(w.bet(2, spin(id, 1, 2, 100)), outcome{win: 30, next: 1, state: []byte{1}}))
	w.must(w.incident(further(id, 1, 3)), resolve(id, 2, "ann", wallet.Refund))
	w.wantOutbox(id, "1 win 100 pending")
	w.must(resolve(id, 2, "bob", wallet.Refund))
	w.wantOutbox(id, "1 win 100 pending", "2 win 100 pending")
}

func TestSeamless_TwoApproversSettleAnItem(t *testing.T) {
	w, id := seamlessWallet(t)
	w.must(w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 500}))
	win := itemID(1, wallet.ItemWin)
	w.refused(wallet.NotApplied, wallet.CodeInvalid, settleItem(id, win, "ann", wallet.SettleRemove))
	w.must(delivery(id, 1, wallet.ItemWin, wallet.RefusedByCasino))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, settleItem(id, win, "ann", wallet.SettleCancel))
	w.must(settleItem(id, win, "ann", wallet.SettleRemove), settleItem(id, win, "ann", wallet.SettleRemove))
	// An approval from before the switch to tokens does not count.
	w.must(&wallet.RequireTokens{Meta: personal("root")}, settleItem(id, win, "bob", wallet.SettleRemove))
	w.wantOutbox(id, "1 win 500 refused")
	forged := settleItem(id, win, "bob", wallet.SettleRemove)
	forged.Approver = "ann"
	w.refused(wallet.NotApplied, wallet.CodeSecondApprover, forged)
	if !w.one(settleItem(id, win, "ann", wallet.SettleRemove)).Resolved {
		t.Error("the second approval does not settle the item")
	}
	if box, _ := w.s.Outbox(id); box.Delivery(win) != wallet.ItemSettled || box.Settled[0].SecondSeq != w.s.Head().Seq {
		t.Errorf("the wallet remembers %+v", box.Settled)
	}
	w.wantOutbox(id)
}

func TestSeamless_RestoreHoldsTheOutbox(t *testing.T) {
	w, id := seamlessWallet(t)
	w.must(w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 500}))
	w.bet(2, spin(id, 1, 2, 100))
	w.must(&wallet.NewEpoch{Cluster: "c2", Epoch: 2})
	w.pass(1)
	next := intent(3, spin(id, w.session(id, "k2", "lines"), 1, 100))
	w.wantOutbox(id, "1 win 500 held", "2 bet 100 in_doubt")
	w.refused(wallet.NotApplied, wallet.CodeCasinoUnavailable, next)

	w.must(seamlessProfile(2, "c2"), next)
	w.refused(wallet.NotApplied, wallet.CodeInvalid, delivery(id, 2, wallet.ItemBet, wallet.BetUncertain))
	w.must(settleItem(id, itemID(2, wallet.ItemBet), "ann", wallet.SettleCancel))
	inDoubt := itemID(2, wallet.ItemBet)
	repeat := w.s.DecidedSettlement(settleItem(id, inDoubt, "ann", wallet.SettleCancel))
	if repeat == nil || repeat.Seq != w.s.Head().Seq {
		t.Errorf("a repeated approval gives %+v", repeat)
	}
	if res := w.s.DecidedSettlement(settleItem(id, inDoubt, "ann", wallet.SettleRemove)); res != nil {
		t.Errorf("the first approver cannot choose another settlement: %+v", res)
	}
	w.refused(wallet.NotApplied, wallet.CodeResolutionMismatch, settleItem(id, itemID(2, wallet.ItemBet), "bob", wallet.SettleRemove))
	w.must(settleItem(id, itemID(2, wallet.ItemBet), "bob", wallet.SettleCancel))
	w.wantOutbox(id, "1 win 500 pending", "2 cancel 100 pending", "3 bet 100 pending")

	w.must(&wallet.DeclareEpoch{Epoch: 1, Status: wallet.EpochCopied})
	w.wantOutbox(id, "1 win 500 held", "2 cancel 100 held", "3 bet 100 held")
}

// Other operations move the outbox within the packed wallet without changing it.
func TestSeamless_IndexFollowsOnlyTheItems(t *testing.T) {
	w, id := seamlessWallet(t)
	w.must(w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 500}), delivery(id, 1, wallet.ItemWin, wallet.Acknowledged))
	w.must(&wallet.CasinoToken{Wallet: id, Sealed: bytes.Repeat([]byte{1}, 400)})
	w.must(closing(id, w.session(id, "k2", "spins")))
	w.wantOutbox(id)
	w.must(&wallet.CasinoToken{Wallet: id, Sealed: make([]byte, 400)})
	w.must(w.play(w.bet(1, spin(id, 1, 2, 100)), outcome{win: 500}))
	for n := range 6 {
		session := w.session(id, fmt.Sprint("more", n), "spins")
		w.wantOutbox(id, "1 win 500 pending")
		w.must(closing(id, session))
		w.wantOutbox(id, "1 win 500 pending")
	}
}

func TestSeamless_FullOutboxTakesNoBet(t *testing.T) {
	w, id := seamlessWallet(t)
	for n := range byte(wallet.MaxOutboxItems) {
		w.must(intent(n+1, spin(id, 1, 1, 100)), delivery(id, n+1, wallet.ItemBet, wallet.BetUncertain))
	}
	w.refused(wallet.NotApplied, wallet.CodeCasinoUnavailable, intent(255, spin(id, 1, 1, 100)))
}

func TestSeamless_TokensStayOutOfTheJournal(t *testing.T) {
	w, id := seamlessWallet(t)
	store := func(game, secret string) {
		w.must(&wallet.CasinoToken{Wallet: id, Game: game, Sealed: []byte(secret), WrappedKey: []byte(secret)})
		if bytes.Contains(w.records[len(w.records)-1].Input, []byte(secret)) {
			t.Errorf("the journal has %s", secret)
		}
	}
	want := func(game, secret string) {
		t.Helper()
		box, _ := restored(t, w.s).Outbox(id)
		if sealed, _ := box.Token(game); string(sealed) != secret {
			t.Errorf("game %s uses %q, want %s", game, sealed, secret)
		}
	}
	store("lines", "first")
	store("spins", "second")
	want("lines", "first")
	for n := range 7 {
		store(fmt.Sprint("game", n), fmt.Sprint("secret", n))
	}
	want("spins", "second")
	want("lines", "secret6")
	store("", "third")
	want("spins", "third")
}

func TestSeamless_DemoHasPlayMoney(t *testing.T) {
	w, _ := seamlessWallet(t)
	demo, err := w.s.NewDemo(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: walletID(9)}, "lines", 500)
	if err != nil {
		t.Fatal(err)
	}
	if v, _ := demo.View(walletID(9)); v.Seamless || v.BalanceMinor != 500 {
		t.Errorf("the demo wallet is %+v", v)
	}
}

func TestSeamless_OpenRoundFollowsTheCasinosBalance(t *testing.T) {
	w, id := seamlessWallet(t)
	report := func(balanceMinor int64) *wallet.CasinoBalance {
		box, _ := restored(t, w.s).Outbox(id)
		return box.NewBalance(wallet.Meta{}, balanceMinor)
	}
	if report(5000) != nil {
		t.Error("a balance is recorded without an open round")
	}
	w.must(w.play(w.bet(1, spin(id, w.session(id, "k2", "spins"), 1, 100)), outcome{next: 1, state: []byte{1}}))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, report(-1))
	w.must(report(5000))
	if report(5000) != nil {
		t.Error("the same balance is recorded twice")
	}
	overtaken := report(6000)
	w.must(w.play(w.bet(2, spin(id, 1, 1, 100)), outcome{win: 50}))
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, overtaken)
}
