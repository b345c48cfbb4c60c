package wallet_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// offload moves a world's oldest expired keys to files, and reports whether there were enough.
func (w *world) offload(count uint32, files map[wallet.ID]bool) bool {
	keys := w.s.OldestExpiredKeys(count)
	if keys == nil {
		return false
	}
	file, content := wallet.EncodeKeyFile(keys)
	stored, err := file.Decode(content)
	if err != nil {
		w.t.Fatalf("decode a key file: %v", err)
	}
	for _, key := range stored {
		files[key] = true
	}
	w.must(&wallet.OffloadKeys{File: file})
	return true
}

func (w *world) checkKeys(op wallet.Op, files map[wallet.ID]bool) *wallet.KeyCheck {
	check := w.s.CheckKeys(op)
	check.Unused = slices.DeleteFunc(check.Unused, func(key wallet.ID) bool { return files[key] })
	return check
}

// keyedOp returns an operation whose keys come from a growing range, so that some are reused.
func (w *world) keyedOp(r *rand.Rand, names int) wallet.Op {
	id, key, other := walletID(byte(1+r.IntN(2))), fmt.Sprint("k", r.IntN(names)), fmt.Sprint("k", r.IntN(names))
	approved := cash(id, key, 1)
	approved.Meta, approved.Approver = wallet.Meta{Actor: "bob", Reason: "case 7"}, "ann"
	return []wallet.Op{
		deposit(id, key, 5), deposit(id, key, 5), withdraw(id, key, 1), reverse(id, key, other), &wallet.Correction{Cash: approved},
		&wallet.Chargeback{Cash: approved, Original: other}, w.grantOp(id, key), &wallet.CancelFreeRounds{Operator: operator, Wallet: id, GrantID: key},
		blockPerson(wallet.Hash{9}, key, wallet.BlockedPlay), &wallet.SignOut{Wallet: id, Key: key},
		&wallet.SetLimits{Wallet: id, Key: key, Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.DailyLoss, Value: 5}}},
		&wallet.UndonePayment{Payment: wallet.Payment{Kind: wallet.KindDeposit, Cash: cash(id, key, 5)}, Epoch: 1, Seq: 1},
	}[r.IntN(12)]
}

// A shard that offloads its keys decides every operation like one that keeps them all. That
// includes the ids from before version 5, which are not scoped to a wallet.
func TestKeyFiles_DecideLikeMemory(t *testing.T) {
	r, files := rand.New(rand.NewPCG(52, 1)), map[wallet.ID]bool{}
	kept, offloading := newWorld(t), newWorld(t)
	both := []*world{kept, offloading}
	for _, w := range both {
		w.open(1, 10_000)
		w.open(2, 10_000)
		for i := range 10 {
			w.must(deposit(walletID(1), fmt.Sprint("k", 3*i), 5))
		}
		w.must(&wallet.Activate{Version: 7})
	}
	applied, expired := map[wallet.Kind]int{}, map[wallet.Kind]int{}
	for step := range 6000 {
		op := kept.keyedOp(r, 30+step/3)
		check := offloading.checkKeys(op, files)
		// Keys leave memory between the check and its operation too.
		if offloading.offload(uint32(1+r.IntN(40)), files) && step%7 == 0 {
			offloading.s = restored(t, offloading.s)
		}
		view := offloading.s.WithCheck(check)
		if p, ok := wallet.PaymentOf(op); ok {
			want, got := kept.s.FindTransaction(operator, p.Wallet, p.TransactionID), view.FindTransaction(operator, p.Wallet, p.TransactionID)
			if want.Fate != got.Fate || want.Undone != got.Undone {
				t.Fatalf("step %d: found %+v, want %+v", step, got, want)
			}
		}
		want, got := kept.apply(op)[0], offloading.apply(&wallet.CheckedOp{Op: op, Check: *check})[0]
		if want.Kind != got.Kind || want.Effect != got.Effect || want.Code != got.Code || want.Repeat != got.Repeat || want.BalanceMinor != got.BalanceMinor {
			t.Fatalf("step %d, %+v: got %+v, want %+v", step, op, got, want)
		}
		if last := offloading.records[len(offloading.records)-1]; got.Effect == wallet.Applied && !got.Repeat && len(files) > 0 {
			if applied[op.Kind()]++; !slices.Equal(last.Input, kept.records[len(kept.records)-1].Input) {
				t.Fatalf("the journal has %x for %+v", last.Input, op)
			}
		} else if got.Code == wallet.CodeKeyExpired {
			expired[op.Kind()]++
		}
		if step%200 == 199 {
			for _, w := range both {
				w.nowMS += 50 * dayMS
				w.must(&wallet.Clock{Meta: wallet.Meta{Reason: "time passes"}, ReadingsMS: []int64{w.nowMS}})
			}
		}
	}
	all, _ := kept.s.CountKeys()
	inMemory, inFiles := offloading.s.CountKeys()
	if len(applied) != 11 || len(expired) != 10 || inMemory+inFiles != all || inFiles != uint64(len(files)) || inFiles < 2048 || inMemory > all/5 {
		t.Errorf("applied %v, expired %v; of %d keys, %d are in memory and %d in files", applied, expired, all, inMemory, inFiles)
	}
}

func TestKeyFiles_AbsenceIsNeverAssumed(t *testing.T) {
	w, files := newWorld(t), map[wallet.ID]bool{}
	id := w.open(1, 0)
	w.must(&wallet.Activate{Version: 7})
	old := deposit(id, "old", 5)
	early := w.checkKeys(old, files)
	w.must(old)
	w.refused(wallet.NotApplied, wallet.CodeInvalid, &wallet.OffloadKeys{File: wallet.KeyFile{Keys: 1}})
	w.nowMS += 125 * dayMS
	w.must(&wallet.Clock{Meta: wallet.Meta{Reason: "time passes"}, ReadingsMS: []int64{w.nowMS}}, deposit(id, "young", 5))
	another, _ := wallet.EncodeKeyFile([]wallet.ID{{1}})
	w.refused(wallet.NotApplied, wallet.CodeInvalid, &wallet.OffloadKeys{File: another})
	if w.offload(2, files) || !w.offload(1, files) {
		t.Fatal("exactly one key has expired")
	}

	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, old)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, &wallet.CheckedOp{Op: old, Check: *early})
	w.refused(wallet.Unknown, wallet.CodeKeyExpired, &wallet.CheckedOp{Op: old, Check: *w.checkKeys(deposit(id, "another", 5), files)})
	if res, err := w.s.DecidedCash(deposit(id, "young", 5)); err != nil || res == nil || !res.Repeat {
		t.Errorf("a retry without a check: %+v, %v", res, err)
	}
	if res := w.one(w.s.WithNewKeys(deposit(id, "new", 5))); res.BalanceMinor != 15 {
		t.Errorf("the balance is %d", res.BalanceMinor)
	}
	for _, inner := range []wallet.Op{nil, &wallet.Read{}, &wallet.CheckedOp{Op: old}} {
		if err := new(wallet.Draft).Add(&wallet.CheckedOp{Op: inner}); err == nil {
			t.Errorf("a check around %T was accepted", inner)
		}
	}
}
