package leader

import (
	"cmp"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/person"
	"github.com/edgereel/edgereel/wallet"
)

// Tokens verifies the approvals of payments.
type Tokens interface {
	Verify(text string) (token.Claims, error)
	Revoked(claims *token.Claims) bool
}

// person returns the name in a request, which defaults to the subject of a personal token.
func (c *Call) person(named string) string { return cmp.Or(named, c.Principal.GetSubject()) }

// awaitPolicy refuses a dual approval while the cluster requires tokens and the shard has
// not recorded that yet.
func (s *Service) awaitPolicy(sh *wallet.Shard) error {
	if sh.RequiresTokens() || s.cfg.ByToken == nil || !s.cfg.ByToken() {
		return nil
	}
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: "not_activated", Detail: "the shard has not switched to approvals by token yet"}
}

// approvedRequest is a withdrawal, reversal, chargeback, correction or erasure.
type approvedRequest interface {
	GetApprover() string
	GetApproval() string
}

// setApprover fills in the second approver of a new payment. It must not run
// for a retry, which gets its result even if the approval has expired since.
// A payment that repeats an undone one keeps that one's approver, because the restore has
// invalidated the approval.
func (s *Service) setApprover(call *Call, op wallet.Op, undone *wallet.UndonePayment) (err error) {
	req, ok := call.Request.(approvedRequest)
	if !ok {
		return nil
	}
	p, _ := wallet.PaymentOf(op)
	if undone != nil {
		p = undone.Payment
	} else {
		p.Approver, p.ApproverVerified, err = s.secondApprover(call, req, token.Payment{
			Wallet: p.Wallet.String(), TransactionID: p.TransactionID, AmountMinor: p.AmountMinor, Currency: p.Currency, Original: p.Original,
			Chargeback: p.Kind == wallet.KindChargeback, Correction: p.Kind == wallet.KindCorrection,
		})
	}
	switch o := op.(type) {
	case *wallet.Withdraw:
		o.Approver, o.ApproverVerified = p.Approver, p.ApproverVerified
	case *wallet.Chargeback:
		o.Approver, o.ApproverVerified = p.Approver, p.ApproverVerified
	case *wallet.Correction:
		o.Approver, o.ApproverVerified = p.Approver, p.ApproverVerified
	case *wallet.Reverse:
		o.Approver, o.ApproverVerified = p.Approver, p.ApproverVerified
	}
	return err
}

// secondApprover returns who approved a payment besides the caller, or "" if nobody did.
// The ledger decides whether that is enough.
func (s *Service) secondApprover(call *Call, req approvedRequest, payment token.Payment) (name string, verified bool, err error) {
	if req.GetApproval() == "" || s.cfg.Tokens == nil {
		if person.Blank(req.GetApprover()) || person.Same(req.GetApprover(), call.Principal.GetSubject()) {
			return "", false, nil
		}
		return person.Tidy(req.GetApprover()), false, nil
	}
	approval, err := s.cfg.Tokens.Verify(req.GetApproval())
	switch {
	case err != nil:
		return "", false, refuse(wallet.CodeSecondApprover, "the approval is not valid: %v", err)
	case !approval.Approves(call.Principal.GetOperator(), payment):
		return "", false, refuse(wallet.CodeSecondApprover, "the approval is not for this request")
	case s.cfg.Tokens.Revoked(&approval):
		return "", false, refuse(wallet.CodeSecondApprover, "the token of the approver %s has been revoked", approval.Subject)
	case approval.Subject == call.Principal.GetSubject():
		return "", false, refuse(wallet.CodeSecondApprover, "%s cannot both make and approve the request", approval.Subject)
	}
	return approval.Subject, true, nil
}

// decidedCash looks up a payment's idempotency key.
func (s *Service) decidedCash(sh *wallet.Shard, call *Call, op wallet.Op) (*wallet.Result, error) {
	if res, err := sh.DecidedCash(op); res != nil || err != nil || op.Kind() == wallet.KindDeposit {
		return res, err
	}
	if profile, _ := sh.OperatorProfile(call.Principal.GetOperator()); profile.SecondApprover || op.Kind() == wallet.KindCorrection {
		return nil, s.awaitPolicy(sh)
	}
	return nil, nil
}

// checkApprover checks the name in a resolution that is not a retry. The name is part of the
// idempotency key, so a wrong one is refused instead of corrected: otherwise a colleague who
// retries the first approver's request would become the second approver.
func (s *Service) checkApprover(sh *wallet.Shard, call *Call, op *wallet.Resolve) error {
	repeat, first := sh.PrepareResolve(op)
	if repeat != nil || op.Resolution == wallet.Freeze && !person.Blank(op.Approver) {
		return nil
	}
	return s.checkSecondApprover(sh, call, op.Approver, first)
}

// checkSecondApprover checks the name in one of two approvals. first is empty if there is no other yet.
func (s *Service) checkSecondApprover(sh *wallet.Shard, call *Call, approver, first string) error {
	switch subject := call.Principal.GetSubject(); {
	case person.Blank(approver):
		return refuse(wallet.CodeInvalid, "the request needs the name of a person, or a personal token")
	case subject != "" && approver != subject:
		return refuse(wallet.CodeSecondApprover, "the token of %s cannot approve as %q", subject, approver)
	case approver != first && person.Same(approver, first):
		return refuse(wallet.CodeSecondApprover, "%q has already approved as %q", approver, first)
	}
	return s.awaitPolicy(sh)
}
