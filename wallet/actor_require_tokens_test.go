package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func personal(subject string) wallet.Meta {
	return wallet.Meta{Actor: wallet.TokenActor(operator, subject), Reason: "ticket"}
}

func TestRequireTokens_Resolution(t *testing.T) {
	for _, order := range [][2]string{{"ann", "bob"}, {"bob", "ann"}} {
		w := newWorld(t)
		w.must(&wallet.Activate{Version: 5})
		id := w.walkAway(1)
		w.must(blockOrder(id, "b", wallet.BlockedPlay))
		refund := func(subject, approver string) *wallet.Resolve {
			return &wallet.Resolve{Meta: personal(subject), Wallet: id, Round: 1, Approver: approver, Resolution: wallet.Refund}
		}
		early := w.one(refund("", "ann"))
		w.must(&wallet.Activate{Version: 6}, &wallet.RequireTokens{})
		w.s = restored(t, w.s)

		for _, subject := range []string{"", "bob"} {
			if retry := w.one(refund(subject, "ann")); !retry.Repeat || retry.Seq != early.Seq {
				t.Errorf("a retry by %q returned %+v", subject, retry)
			}
			w.refused(wallet.NotApplied, wallet.CodeSecondApprover, refund(subject, "eve"))
		}
		first := w.one(refund(order[0], order[0]))
		if first.Repeat || !first.RoundOpen {
			t.Fatalf("the first approval by token returned %+v; the unverified one must not count", first)
		}
		if retry := w.one(refund(order[0], order[0])); !retry.Repeat || retry.Seq != first.Seq {
			t.Errorf("its retry returned %+v", retry)
		}
		if second := w.one(refund(order[1], order[1])); !second.Resolved || second.BalanceMinor != 100 {
			t.Errorf("the second approval by token returned %+v", second)
		}
	}
}

func TestRequireTokens_Payment(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5}, &wallet.Operator{Operator: operator, SecondApprover: true})
	id := w.walkAway(1)
	pay := func(key string, from wallet.Meta, approver string, verified bool) wallet.Op {
		return &wallet.Withdraw{Cash: wallet.Cash{
			Meta: from, Operator: operator, Wallet: id, TransactionID: key, AmountMinor: 1, Currency: "EUR", Approver: approver, ApproverVerified: verified,
		}}
	}
	early := w.one(pay("early", wallet.Meta{Actor: "operator"}, "ann", false))
	w.must(&wallet.Activate{Version: 6}, &wallet.RequireTokens{}, &wallet.NewEpoch{Cluster: "recovered", Epoch: 2})
	if retry := w.one(pay("early", personal("bob"), "", false)); !retry.Repeat || retry.Seq != early.Seq {
		t.Errorf("a retry by another person after the upgrade returned %+v", retry)
	}
	w.refused(wallet.NotApplied, wallet.CodeSecondApprover, pay("new", personal("bob"), "ann", false))
	w.refused(wallet.NotApplied, wallet.CodeSecondApprover, pay("new", personal("ann"), "ann", true))
	w.refused(wallet.NotApplied, wallet.CodeSecondApprover, pay("new", wallet.Meta{Actor: "operator"}, "ann", true))
	w.refused(wallet.NotApplied, wallet.CodeSecondApprover, pay("new", personal(""), "ann", true))
	w.must(pay("new", personal("bob"), "ann", true))
}
