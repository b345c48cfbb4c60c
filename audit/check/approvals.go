package check

import (
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/wallet"
)

// Approval is the Problem.Check of a dual approval that lacks two authenticated people
// although the shard requires them.
const Approval = "approval"

// approvals follows dual approvals from the RequireTokens operation on. It is saved in
// checkpoint files, so its field names must not change.
type approvals struct {
	ByToken bool
	// Second has the operators whose payments need a second approver.
	Second map[string]bool
	// First has the first approver of each round or outbox item that waits for a second one.
	First map[string]string
	// Undone has the payments that a restore undid. Repeating one needs no new approval.
	Undone map[string]bool
}

// follow checks the next operation. It describes the violation, or returns "".
func (a *approvals) follow(op wallet.Op, res *wallet.Result) string {
	if p, ok := wallet.PaymentOf(op); ok {
		return a.payment(&p)
	}
	switch o := op.(type) {
	case *wallet.RequireTokens:
		a.ByToken = true
	case *wallet.Operator:
		a.Second[o.Operator] = o.SecondApprover
	case *wallet.UndonePayment:
		a.Undone[paymentText(&o.Payment)] = true
	case *wallet.Resolve:
		if a.ByToken && o.Resolution != wallet.Freeze {
			return a.approval("round", wallet.Ref{Wallet: o.Wallet, Number: o.Round}.String(), o.Actor, o.Approver, res.Resolved)
		}
	case *wallet.SettleItem:
		if a.ByToken {
			return a.approval("transaction", o.Item.String(), o.Actor, o.Approver, res.Resolved)
		}
	}
	return ""
}

func isPerson(actor, name string) bool {
	return strings.HasPrefix(actor, "person:") && strings.HasSuffix(actor, "/"+name)
}

// paymentText identifies a payment together with its approver.
func paymentText(p *wallet.Payment) string {
	return fmt.Sprintf("%d %s %q %d %q %q", p.Kind, p.Wallet, p.TransactionID, p.AmountMinor, p.Original, p.Approver)
}

func (a *approvals) payment(p *wallet.Payment) string {
	if len(a.Undone) > 0 && a.Undone[paymentText(p)] {
		delete(a.Undone, paymentText(p))
		return ""
	}
	correction := p.Kind == wallet.KindCorrection
	dual := correction || p.Kind != wallet.KindDeposit && a.Second[p.Operator]
	switch {
	case correction && (p.Approver == "" || p.Reason == ""):
		return "the correction lacks an approver or a reason"
	case dual && a.ByToken && (!p.ApproverVerified || !strings.HasPrefix(p.Actor, "person:") || isPerson(p.Actor, p.Approver)):
		return fmt.Sprintf("the payment's requester %q and approver %q are not two authenticated subjects", p.Actor, p.Approver)
	}
	return ""
}

// approval follows one of the two approvals that end a round or an item of an outbox.
func (a *approvals) approval(what, id, actor, approver string, ends bool) string {
	first := a.First[id]
	if a.First[id] = approver; ends {
		delete(a.First, id)
	}
	switch {
	case !isPerson(actor, approver):
		return fmt.Sprintf("%q approved %s %s as %q", actor, what, id, approver)
	case ends && (first == "" || first == approver):
		return fmt.Sprintf("%q alone resolved %s %s", approver, what, id)
	}
	return ""
}
