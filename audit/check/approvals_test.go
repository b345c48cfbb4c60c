package check

import (
	"bytes"
	"encoding/gob"
	"errors"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestApprovals_FindsOnePerson(t *testing.T) {
	from := func(subject string) wallet.Meta { return wallet.Meta{Actor: wallet.TokenActor("acme", subject)} }
	resolve := func(subject, approver string) wallet.Op {
		return &wallet.Resolve{Meta: from(subject), Round: 1, Approver: approver, Resolution: wallet.Refund}
	}
	pay := func(subject string, verified bool) wallet.Op {
		return &wallet.Withdraw{Cash: wallet.Cash{Meta: from(subject), Operator: "acme", Approver: "bob", ApproverVerified: verified}}
	}
	byName, _ := wallet.PaymentOf(pay("", false))
	undone := &wallet.UndonePayment{Payment: byName}
	correction := &wallet.Correction{Cash: byName.Cash}
	correction.Reason = "a ticket"
	on, second := &wallet.RequireTokens{}, &wallet.Operator{Operator: "acme", SecondApprover: true}
	for name, test := range map[string]struct {
		ops   []wallet.Op
		wrong bool
	}{
		"two tokens":              {[]wallet.Op{on, resolve("ann", "ann"), resolve("bob", "bob")}, false},
		"names before the switch": {[]wallet.Op{second, pay("", false), resolve("", "ann"), resolve("", "bob")}, false},
		"one token twice":         {[]wallet.Op{on, resolve("ann", "ann"), resolve("ann", "ann")}, true},
		"another name":            {[]wallet.Op{on, resolve("ann", "ann"), resolve("ann", "bob")}, true},
		"a voided approval":       {[]wallet.Op{resolve("", "ann"), on, resolve("bob", "bob")}, true},
		"an approved payment":     {[]wallet.Op{on, pay("ann", false), second, pay("ann", true)}, false},
		"an unverified approver":  {[]wallet.Op{second, on, pay("ann", false)}, true},
		"an undone payment twice": {[]wallet.Op{second, on, undone, pay("", false), pay("", false)}, true},
		"a correction by name":    {[]wallet.Op{correction, on, correction}, true},
		"a correction alone":      {[]wallet.Op{&wallet.Correction{}}, true},
		"a shared token":          {[]wallet.Op{second, on, pay("", true)}, true},
		"a self-approved payment": {[]wallet.Op{second, on, pay("bob", true)}, true},
	} {
		reader := NewChainReader(1, 1)
		for i, op := range test.ops {
			last := i == len(test.ops)-1
			if got := reader.approvals.follow(op, &wallet.Result{Resolved: last}); (got != "") != (last && test.wrong) {
				t.Errorf("%s: operation %d is judged %q", name, i, got)
			}
			var checkpoint bytes.Buffer
			resumed := NewChainReader(1, 1)
			if err := errors.Join(reader.Save(gob.NewEncoder(&checkpoint)), resumed.Load(gob.NewDecoder(&checkpoint))); err != nil {
				t.Fatal(err)
			}
			reader = resumed
		}
	}
}
