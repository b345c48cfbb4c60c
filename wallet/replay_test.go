package wallet_test

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// samplesReplay are operations with the parts that version 12 added.
func samplesReplay() []wallet.Op {
	meta := wallet.Meta{Actor: "ann", Reason: "asked"}
	order := blockOrder(walletID(7), "k", wallet.BlockedPlay)
	order.Lookup, order.Number, order.Requests = wallet.Hash{12}, 7, wallet.BlockRequests{1, 1 << 63}
	order.Change = &wallet.BlockChange{ID: "b", UntilMS: startMS, SelfExclusion: true, Legacy: wallet.BlockOrigin{Reason: "r", Person: "p", TimeMS: 1}}
	order.Copy = &wallet.BlockRecords{{ID: "b", Blocked: wallet.BlockedPlay}}
	return []wallet.Op{
		order, openWithEntry(walletID(8)),
		&wallet.SetLimits{
			Meta: meta, Wallet: walletID(7), Key: "k", Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.StakeCap, Value: 2}},
			Restored: extendedLimits(), Confirm: true, Undone: true,
		},
	}
}

func TestGolden_V12(t *testing.T) {
	goldenOps(t, "v12", samplesReplay())
	w := newWorld(t)
	w.open(7, 100)
	w.must(&wallet.Activate{Version: 12})
	w.must(samplesReplay()...)
	b := golden(t, "v12", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if blocks, _ := s.WalletBlock(walletID(7)); len(blocks.Requests) != 2 || len(s.ClaimCopies()) != 1 || !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Error("the snapshot's encoding has changed")
	}
}

func openWithEntry(id wallet.ID) *wallet.OpenWallet {
	return &wallet.OpenWallet{
		Meta: wallet.Meta{Actor: "ann", Reason: "asked"}, Operator: operator, Currency: "EUR", Wallet: id,
		Entry: &wallet.EntryCopy{Lookup: wallet.Hash{1, id[0], id[1]}, Identity: []byte("sealed name"), WrappedKey: []byte("wrapped key")},
	}
}

func undoneAs(op wallet.Op, movedMinor int64) *wallet.UndonePayment {
	p, _ := wallet.PaymentOf(op)
	return &wallet.UndonePayment{Payment: p, Epoch: 1, Seq: 99, MovedMinor: movedMinor}
}

func TestReserved_IsNeitherStakedNorWithdrawn(t *testing.T) {
	w := newWorld(t)
	id, other := w.open(1, 1000), w.open(2, 1000)
	w.must(&wallet.Activate{Version: 11}, undoneAs(withdraw(id, "paid", 600), -600), undoneAs(withdraw(id, "typo", 300), -300), undoneAs(deposit(id, "card", 5000), 5000))
	if got := w.view(id).ReservedMinor; got != 0 {
		t.Errorf("version 11 reserves %d", got)
	}
	w.must(&wallet.Activate{Version: 12})
	w.s = restored(t, w.s)
	w.session(id, "k", "lines")
	w.refused(wallet.NotApplied, wallet.CodeInsufficientFunds, withdraw(id, "again", 101))
	tooDear := w.play(spin(id, 1, 1, 100), outcome{})
	w.must(withdraw(id, "rest", 1), withdraw(other, "all", 1000))
	w.refused(wallet.NotApplied, wallet.CodeInsufficientFunds, tooDear)
	w.must(w.play(spin(id, 1, 1, 99), outcome{}))

	for _, step := range []struct {
		op                      wallet.Op
		balanceMinor, heldMinor int64
		outstanding             int
	}{
		{reverse(id, "cancel", "typo"), 900, 600, 2}, {withdraw(id, "paid", 600), 300, 0, 1}, {deposit(id, "card", 5000), 5300, 0, 0},
	} {
		w.must(step.op)
		if v, n := w.view(id), w.s.Outstanding()[operator].UndonePayments; v.BalanceMinor != step.balanceMinor || v.ReservedMinor != step.heldMinor || n != step.outstanding {
			t.Errorf("after %+v, %d are outstanding and the wallet is %+v", step.op, n, v)
		}
	}
	w.must(withdraw(id, "again", 5300))
}

func TestOutstanding_CountsFrozenRounds(t *testing.T) {
	w := newWorld(t)
	id := w.open(1, 1000)
	w.must(&wallet.Activate{Version: wallet.Version})
	w.session(id, "k", "spins")
	w.must(w.play(spin(id, 1, 1, 100), outcome{next: 1, state: []byte{1}}))
	want := func(counts map[string]wallet.Outstanding) {
		t.Helper()
		if live, read := w.s.Outstanding(), restored(t, w.s).Outstanding(); !maps.Equal(live, counts) || !maps.Equal(read, counts) {
			t.Errorf("got %v, and %v from a snapshot; want %v", live, read, counts)
		}
	}
	want(nil)
	w.must(&wallet.NewEpoch{Cluster: "c2", Epoch: 2})
	want(map[string]wallet.Outstanding{operator: {FrozenRounds: 1}})
	w.must(resolve(id, 1, "ann", wallet.Refund), resolve(id, 1, "bob", wallet.Refund))
	want(nil)
}

// A second shard has only a copy of the result, and none of the keys.
func TestBlockRequests_RecogniseARepetition(t *testing.T) {
	player := wallet.Hash{1}
	order := func(key, id string, what wallet.Blocked) *wallet.Block {
		o := blockPerson(player, key, what)
		o.Change = &wallet.BlockChange{ID: id}
		return o
	}
	const freeze = wallet.BlockedPlay | wallet.BlockedWithdraw
	calls := []wallet.Op{order("a", "aml", wallet.BlockedPlay), order("b", "aml", 0), order("c", "aml", freeze)}
	old, _ := erasingWorld(t)
	old.must(calls...)
	state, _ := old.s.PlayerBlock(player)

	w, _ := erasingWorld(t)
	copied := blockPerson(player, "copy", freeze)
	copied.Number, copied.Copy, copied.Requests = state.Number, &state.Records, state.Requests
	out, err := w.s.Apply(w.entry(copied).Encode())
	if err != nil {
		t.Fatal(err)
	}
	w.follow(out.Records)
	if journaled, err := wallet.DecodeOp(out.Records[0].Input); err != nil || wallet.VersionOf(journaled) > 11 {
		t.Errorf("an earlier verifier cannot read %+v: %v", journaled, err)
	}
	w.s = restored(t, w.s)
	for _, call := range calls {
		touches, _ := w.s.TouchesFreeze(call.(*wallet.Block))
		if res := w.one(call); !res.Repeat || touches {
			t.Errorf("%+v counts as new", call)
		}
	}
	if now, _ := w.s.PlayerBlock(player); !slices.Equal(now.Records, state.Records) {
		t.Errorf("the blocks are %+v, want %+v", now.Records, state.Records)
	}
	w.must(order("d", "aml", 0))
	for i := range 100 {
		w.must(order(fmt.Sprint("on", i), "x", wallet.BlockedPlay), order(fmt.Sprint("off", i), "x", 0))
	}
	if now, _ := restored(t, w.s).PlayerBlock(player); len(now.Records) != 0 || len(now.Requests) != 64 || now.Requests[63] != order("off99", "x", 0).Request() {
		t.Errorf("new calls have led to %+v", now)
	}
}

// The blocks of version 11 list no requests.
func TestBlock_RepeatedWithoutItsKeyIsNotASecondOne(t *testing.T) {
	w, id := erasingWorld(t)
	copied, again := blockOrder(id, "copy", wallet.BlockedPlay), blockOrder(id, "k", wallet.BlockedPlay)
	copied.Number, copied.Copy, again.Change = 1, &wallet.BlockRecords{{ID: "k", Blocked: wallet.BlockedPlay}}, &wallet.BlockChange{}
	w.must(copied, again)
	if state, _ := w.s.WalletBlock(id); len(state.Records) != 1 {
		t.Errorf("the blocks are %+v", state.Records)
	}
}

func TestSetLimits_UndoneOnlyStoresItsKey(t *testing.T) {
	w, id := erasingWorld(t)
	set := func(key string, value int64, confirm, undone bool) *wallet.SetLimits {
		return &wallet.SetLimits{Wallet: id, Key: key, Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.DailyLoss, Value: value}}, Confirm: confirm, Undone: undone}
	}
	w.must(set("since", 100, false, false))
	before := w.s.WalletLimits(id)
	w.must(set("raise", 9000, false, true), set("confirm", 9000, true, true))
	if !w.one(set("raise", 9000, false, false)).Repeat || !w.one(set("confirm", 9000, true, false)).Repeat || w.s.WalletLimits(id) != before {
		t.Errorf("the limits have changed from %+v to %+v", before, w.s.WalletLimits(id))
	}
	w.refused(wallet.NotApplied, wallet.CodeKeyReused, set("raise", 9001, false, false))
}

func TestClaimCopies_AreBoundedUnjournaledAndErased(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 11})
	w.refused(wallet.NotApplied, wallet.CodeInvalid, openWithEntry(walletID(1)))
	w.must(&wallet.Activate{Version: 12})
	first := openWithEntry(walletID(1))
	out, err := w.s.Apply(w.entry(first).Encode())
	if err != nil || bytes.Contains(out.Records[0].Input, first.Entry.Identity) || !bytes.Contains(w.s.Snapshot(), first.Entry.WrappedKey) {
		t.Fatalf("the copy must be in the state, and not in the journal: %v", err)
	}
	w.follow(out.Records)
	w.must(closeWallet(first.Wallet))
	if bytes.Contains(w.s.Snapshot(), first.Entry.WrappedKey) {
		t.Error("the erased player's key is in the snapshot")
	}
	var ops []wallet.Op
	for i := range 4096 + 10 {
		ops = append(ops, openWithEntry(wallet.ID{byte(i), byte(i >> 8), 0xff}))
	}
	for batch := range slices.Chunk(ops, 256) {
		w.must(batch...)
	}
	kept := map[wallet.ID]bool{}
	for _, c := range restored(t, w.s).ClaimCopies() {
		kept[c.Wallet] = true
	}
	for i, op := range ops {
		if kept[op.(*wallet.OpenWallet).Wallet] != (i >= 10) {
			t.Fatalf("the copy of wallet %d is kept: %t", i, i < 10)
		}
	}
}
