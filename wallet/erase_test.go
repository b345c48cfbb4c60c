package wallet_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func closeWallet(id wallet.ID) *wallet.CloseWallet {
	return &wallet.CloseWallet{Meta: personal("bob"), Wallet: id, Approver: "ann"}
}

func erasingWorld(t *testing.T) (*world, wallet.ID) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: wallet.Version})
	return w, w.open(1, 0)
}

func freeRounds(w *world, id wallet.ID) *wallet.GrantFreeRounds {
	return &wallet.GrantFreeRounds{Operator: operator, Wallet: id, Currency: "EUR", GrantTerms: wallet.GrantTerms{
		GrantID: "welcome", Games: []string{"lines"}, StakeMinor: 20, Rounds: 3, ExpiresAtMS: w.nowMS + hourMS,
	}}
}

func TestCloseWallet_NeedsASettledWallet(t *testing.T) {
	w, id := erasingWorld(t)
	inUse := func(advice string, ops ...wallet.Op) {
		t.Helper()
		if res := w.refused(wallet.NotApplied, wallet.CodeWalletInUse, append(ops, closeWallet(id))...); !strings.Contains(res.Detail, advice) {
			t.Errorf("%q lacks %q", res.Detail, advice)
		}
	}
	inUse("withdraw it", deposit(id, "in", 10))
	w.session(id, "k", "lines")
	inUse("open round", w.play(spin(id, 1, 1, 10), outcome{next: 1}))
	inUse("debt of 0.10 EUR", w.play(further(id, 1, 2), outcome{}), reverse(id, "back", "in"))
	inUse("cancel the grant", deposit(id, "repaid", 10), freeRounds(w, id))
	w.pass(hourMS)
	inUse("repeat or cancel", &wallet.UndonePayment{Payment: wallet.Payment{Kind: wallet.KindDeposit, Cash: cash(id, "undone", 5)}, Epoch: 1, Seq: 99})
	w.must(reverse(id, "cancel", "undone"), closeWallet(id))
	if !restored(t, w.s).Closed(id) {
		t.Error("the wallet is open")
	}
}

func TestCloseWallet_NeedsTwoApprovers(t *testing.T) {
	w, id := erasingWorld(t)
	refused := func(approver string) {
		t.Helper()
		w.refused(wallet.NotApplied, wallet.CodeSecondApprover, &wallet.CloseWallet{Meta: personal("bob"), Wallet: id, Approver: approver})
		w.refused(wallet.NotApplied, wallet.CodeSecondApprover, &wallet.EraseReasons{Meta: personal("bob"), Lookup: wallet.Hash{1}, Approver: approver})
	}
	refused("")
	refused("bob")
	w.must(&wallet.RequireTokens{})
	refused("ann")
	w.must(&wallet.CloseWallet{Meta: personal("bob"), Wallet: id, Approver: "ann", ApproverVerified: true})
}

func TestCloseWallet_IsFinal(t *testing.T) {
	w, id := erasingWorld(t)
	w.must(deposit(id, "in", 10), withdraw(id, "out", 10))
	w.session(id, "k", "lines")
	w.must(w.blockChange(wallet.BlockedPlay, wallet.BlockChange{ID: "case-of-anna"}))
	tokens := w.view(id).Tokens
	closed := w.one(closeWallet(id))
	w.s = restored(t, w.s)

	late := w.blockChange(wallet.BlockedPlay, wallet.BlockChange{ID: "case-of-anna"})
	w.must(closeWallet(id), late, blockOrder(id, "lift", 0))
	if v := w.view(id); v.LastSeq != closed.Seq || v.Tokens != tokens+1 || v.Blocked != wallet.BlockedPlay|wallet.BlockedDeposit || bytes.Contains(w.s.Snapshot(), []byte("anna")) {
		t.Errorf("after a repeat, a block and an unblock, the wallet is %+v", v)
	}
	for _, op := range []wallet.Op{deposit(id, "new", 1), w.play(spin(id, 1, 1, 10), outcome{}), w.sessionOp(id, "other", "spins"), freeRounds(w, id)} {
		w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, op)
	}
	if !w.one(deposit(id, "in", 10)).Repeat {
		t.Error("a retry was booked again")
	}
	w.must(reverse(id, "bounced", "out"), withdraw(id, "again", 10), &wallet.Chargeback{Cash: cash(id, "disputed", 10), Original: "in"})
	if v := w.view(id); v.BalanceMinor != 0 || v.DebtMinor != 10 {
		t.Errorf("after late payments, the wallet is %+v", v)
	}
}

func TestCloseWallet_DeletesTheCasinosToken(t *testing.T) {
	w, id := seamlessWallet(t)
	token := &wallet.CasinoToken{Wallet: id, Sealed: []byte("sealed player id"), WrappedKey: []byte("wrapped key")}
	w.must(token)
	w.must(w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 50}))
	w.refused(wallet.NotApplied, wallet.CodeWalletInUse, closeWallet(id))
	w.must(delivery(id, 1, wallet.ItemWin, wallet.Acknowledged), closeWallet(id))
	w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, token)
	if state := w.s.Snapshot(); bytes.Contains(state, token.Sealed) || bytes.Contains(state, token.WrappedKey) || !w.view(id).Seamless {
		t.Error("the token is still stored, or the wallet is no longer seamless")
	}
}

func TestEraseReasons_KeepsTheBlocks(t *testing.T) {
	w, _ := erasingWorld(t)
	person := wallet.Hash{9, 8, 7, 6, 5, 4, 3, 2, 1}
	erase := &wallet.EraseReasons{Meta: personal("bob"), Lookup: person, Approver: "ann"}
	if !w.one(erase).Repeat {
		t.Error("a player without blocks got an entry")
	}
	exclusion := blockPerson(person, "self", wallet.BlockedPlay|wallet.BlockedDeposit)
	exclusion.Change = &wallet.BlockChange{SelfExclusion: true, UntilMS: w.nowMS + dayMS}
	w.must(exclusion, blockPerson(person, "legacy", wallet.BlockedPlay))
	before, _ := w.s.PlayerBlock(person)
	w.must(erase)
	after, err := restored(t, w.s).PlayerBlock(person)
	want := before.Records[0]
	want.Reason = ""
	if err != nil || len(after.Records) != 2 || after.Records[0] != want || after.Records[1].ID != wallet.LegacyBlockID || after.Number <= before.Number {
		t.Errorf("%+v became %+v: %v", before, after, err)
	}
	if bytes.Contains(w.s.Snapshot(), []byte(exclusion.Reason)) || bytes.Contains(w.records[len(w.records)-1].Input, person[:9]) || !w.one(erase).Repeat {
		t.Error("the state has the reason, the journal has the digest, or a repeat was journaled")
	}
	w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, &wallet.Claim{Operator: operator, Currency: "EUR", Wallet: walletID(2), Lookup: wallet.Hash{8}, Person: person})
}
