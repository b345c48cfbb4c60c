package wallet_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func chargeback(id wallet.ID, txn, original string, amountMinor int64) *wallet.Chargeback {
	return &wallet.Chargeback{Cash: cash(id, txn, amountMinor), Original: original}
}

func TestChargeback_AndReversalsNeverTakeTwice(t *testing.T) {
	w, id := fundedWallet(t)
	w.refused(wallet.NotApplied, wallet.CodeUnknownDeposit, chargeback(id, "a", "mistyped", 1))
	w.refused(wallet.NotApplied, wallet.CodeUnknownDeposit, withdraw(id, "out", 600), chargeback(id, "a", "out", 1))
	w.refused(wallet.NotApplied, wallet.CodeAlreadyReversed, deposit(id, "twice", 5), reverse(id, "undo", "twice"), chargeback(id, "a", "twice", 5))
	w.refused(wallet.NotApplied, wallet.CodeReversed, reverse(id, "cancel", "late"), chargeback(id, "late", "", 5))

	w.must(blockOrder(id, "freeze", wallet.BlockedPlay|wallet.BlockedDeposit|wallet.BlockedWithdraw), chargeback(id, "a", "in", 300))
	if res := w.one(chargeback(id, "b", "in", 750)); res.BalanceMinor != 0 || res.DebtMinor != 650 || res.ShortfallMinor != 650 {
		t.Errorf("the second part left %+v", res)
	}
	w.s = restored(t, w.s)
	w.refused(wallet.NotApplied, wallet.CodeKeyReused, chargeback(id, "b", "", 750))
	w.refused(wallet.NotApplied, wallet.CodeChargedBack, reverse(id, "again", "in"))
	if res := w.one(reverse(id, "won", "b")); res.BalanceMinor != 100 || res.DebtMinor != 0 {
		t.Errorf("the won dispute left %+v", res)
	}
	w.refused(wallet.NotApplied, wallet.CodeAlreadyReversed, reverse(id, "won again", "b"))
}

func TestChargeback_NeedsTheSecondApprover(t *testing.T) {
	w, id := fundedWallet(t)
	op := chargeback(id, "a", "in", 1)
	op.Actor, op.Approver = wallet.TokenActor(operator, "ann"), "bob"
	w.refused(wallet.NotApplied, wallet.CodeSecondApprover, &wallet.Operator{Operator: operator, SecondApprover: true}, &wallet.RequireTokens{}, op)
	op.ApproverVerified = true
	w.must(op)
}

func TestChargeback_DebtCannotOverflow(t *testing.T) {
	const largestMinor = 1_000_000_000_000_000
	w, id := fundedWallet(t)
	for i := range math.MaxInt64 / largestMinor {
		w.must(chargeback(id, fmt.Sprint(i), "", largestMinor))
	}
	w.refused(wallet.NotApplied, wallet.CodeOverflow, chargeback(id, "last", "", largestMinor))
}
