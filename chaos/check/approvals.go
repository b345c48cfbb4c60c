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
	// First has the first approver of each round that waits for a second one.
	First map[string]string
}

// follow checks the next operation. It describes the violation, or returns "".
func (a *approvals) follow(op wallet.Op, res *wallet.Result) string {
	switch o := op.(type) {
	case *wallet.RequireTokens:
		a.ByToken = true
	case *wallet.Operator:
		a.Second[o.Operator] = o.SecondApprover
	case *wallet.Withdraw:
		return a.payment(o.Operator, o.Actor, o.Approver, o.ApproverVerified)
	case *wallet.Reverse:
		return a.payment(o.Operator, o.Actor, o.Approver, o.ApproverVerified)
	case *wallet.Chargeback:
		return a.payment(o.Operator, o.Actor, o.Approver, o.ApproverVerified)
	case *wallet.Resolve:
		if a.ByToken && o.Resolution != wallet.Freeze {
			return a.resolution(o, res.Resolved)
		}
	}
	return ""
}

func isPerson(actor, name string) bool {
	return strings.HasPrefix(actor, "person:") && strings.HasSuffix(actor, "/"+name)
}

func (a *approvals) payment(operator, actor, approver string, verified bool) string {
	if a.ByToken && a.Second[operator] && (!verified || !strings.HasPrefix(actor, "person:") || isPerson(actor, approver)) {
		return fmt.Sprintf("the payment's requester %q and approver %q are not two authenticated subjects", actor, approver)
	}
	return ""
}

func (a *approvals) resolution(o *wallet.Resolve, resolved bool) string {
	round := wallet.Ref{Wallet: o.Wallet, Number: o.Round}.String()
	first := a.First[round]
	if a.First[round] = o.Approver; resolved {
		delete(a.First, round)
	}
	switch {
	case !isPerson(o.Actor, o.Approver):
		return fmt.Sprintf("%q approved round %d as %q", o.Actor, o.Round, o.Approver)
	case resolved && (first == "" || first == o.Approver):
		return fmt.Sprintf("%q alone resolved round %d", o.Approver, o.Round)
	}
	return ""
}
