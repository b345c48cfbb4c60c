package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// TestFindTransaction: the state tells what became of an id, and where the journal has it.
func TestFindTransaction(t *testing.T) {
	w := newWorld(t)
	id := w.open(1, 0)
	w.must(deposit(id, "v1", 100))
	w.must(reverse(id, "v1-back", "v1"))
	w.must(&wallet.Activate{Version: 5})
	in := w.one(deposit(id, "in", 100)).Seq
	out := w.one(withdraw(id, "out", 40)).Seq
	w.refused(wallet.NotApplied, wallet.CodeInsufficientFunds, withdraw(id, "much", 1000))
	back := w.one(reverse(id, "back", "in")).Seq
	gone := w.one(reverse(id, "back2", "never")).Seq
	for name, want := range map[string]wallet.Transaction{
		"v1":    {Fate: wallet.Reversed, Seq: w.records[7].Seq},
		"in":    {Fate: wallet.Reversed, Seq: in, ReversedSeq: back},
		"out":   {Fate: wallet.Booked, Seq: out},
		"back":  {Fate: wallet.Booked, Seq: back},
		"never": {Fate: wallet.Cancelled, ReversedSeq: gone},
		"much":  {}, // a refusal leaves nothing
		"other": {},
	} {
		if got := w.s.FindTransaction(operator, id, name); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
		if got := restored(t, w.s).FindTransaction(operator, id, name); got != want {
			t.Errorf("%s, restored: %+v, want %+v", name, got, want)
		}
	}
	if got := w.s.FindTransaction("strict", id, "in"); got != (wallet.Transaction{}) {
		t.Errorf("another operator's: %+v", got)
	}
	w.pass(125 * dayMS)
	w.must(deposit(id, "new1", 1), deposit(id, "new2", 1), deposit(id, "new3", 1))
	if got := w.s.FindTransaction(operator, id, "in"); got != (wallet.Transaction{Fate: wallet.Expired}) {
		t.Errorf("after its time: %+v", got)
	}
}

// TestTransactionID_OfTwoWallets: from version 5 on an id names a transaction of one wallet,
// as where the wallets live in two shards. What was kept before stays its operator's.
func TestTransactionID_OfTwoWallets(t *testing.T) {
	w := newWorld(t)
	one, two := w.open(1, 0), w.open(2, 0)
	w.must(deposit(one, "before", 100))
	w.refused(wallet.NotApplied, wallet.CodeKeyReused, deposit(two, "before", 100))
	w.must(&wallet.Activate{Version: 5})
	for range 2 {
		w.refused(wallet.NotApplied, wallet.CodeKeyReused, deposit(two, "before", 100))
		w.refused(wallet.NotApplied, wallet.CodeWalletMismatch, reverse(two, "undo", "before"))
		if r := w.one(deposit(one, "before", 100)); !r.Repeat {
			t.Errorf("paid twice: %+v", r)
		}
		w.s = restored(t, w.s)
	}
	first, second := w.one(deposit(one, "pay", 7)), w.one(deposit(two, "pay", 9))
	if first.Repeat || second.Repeat || second.BalanceMinor != 9 {
		t.Errorf("one id for two wallets: %+v, %+v", first, second)
	}
	w.must(reverse(two, "undo", "pay"), reverse(one, "undo", "pay"))
	w.s = restored(t, w.s)
	for _, id := range []wallet.ID{one, two} {
		w.refused(wallet.NotApplied, wallet.CodeAlreadyReversed, reverse(id, "again", "pay"))
	}
	w.must(reverse(one, "stop", "late"), deposit(two, "late", 5))
	w.refused(wallet.NotApplied, wallet.CodeReversed, deposit(one, "late", 5))
}
