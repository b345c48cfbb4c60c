// Package staff implements StaffService: personal tokens, dual approval by token, and
// reading the audit log.
package staff

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/wallet"
)

// approvalLife is how long an approval of a payment is valid, at most.
const approvalLife = 24 * time.Hour

// Tokens issues and lists tokens. The trust service implements it.
type Tokens interface {
	IssuePersonalToken(context.Context, *edgereelv1.IssuePersonalTokenRequest) (*edgereelv1.IssueTokenResponse, error)
	ListTokens(context.Context, *edgereelv1.ListTokensRequest) (*edgereelv1.ListTokensResponse, error)
}

// Service implements StaffService. All fields are required.
type Service struct {
	Tokens
	Policy

	Keys *keystore.Store
	// HasLog reports whether this node votes in the registry, and so has the audit log.
	HasLog func() bool
}

var _ edgereelv1connect.StaffServiceHandler = (*Service)(nil)

// ApprovePayment signs the caller's approval. The cluster stores nothing until the payment
// is requested, and the payment's idempotency key keeps the approval from being used twice.
func (s *Service) ApprovePayment(ctx context.Context, req *edgereelv1.ApprovePaymentRequest) (*edgereelv1.ApprovePaymentResponse, error) {
	claims, issuer, now := gateway.ClaimsOf(ctx), s.Keys.Issuer(), s.Keys.Now()
	p, err := approvedBy(req)
	switch {
	case err != nil:
		return nil, err
	case claims.Subject == "":
		return nil, api.RefuseWithHint("second_approver_required", "Use a token from edgereel cluster issue-token NAME --operator ID --role operator.", "only a personal token can approve a payment")
	case issuer == nil:
		return nil, api.Refuse("not_here", "this node holds no key to sign approvals")
	}
	life := max(min(approvalLife, claims.Expires.Sub(now)), time.Second)
	approval, err := issuer.Approval(claims, p, life)
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ApprovePaymentResponse{Approval: approval, ExpiresAtMs: now.Add(life).UnixMilli()}, nil
}

// approvedBy returns the payment or erasure that a request describes.
func approvedBy(req *edgereelv1.ApprovePaymentRequest) (none token.Payment, _ error) {
	if player := req.GetErasedPlayer(); player != "" {
		if !proto.Equal(req, &edgereelv1.ApprovePaymentRequest{ErasedPlayer: player}) {
			return none, api.Refuse("invalid", "the approval of an erasure takes only the player")
		}
		return token.Payment{ErasedPlayer: player}, nil
	}
	id, err := wallet.ParseID(req.GetWallet())
	p := token.Payment{
		Wallet: id.String(), TransactionID: req.GetTransactionId(), AmountMinor: req.GetAmountMinor(), Currency: req.GetCurrency(), Original: req.GetOriginalTransactionId(),
		Chargeback: req.GetChargeback(), Correction: req.GetCorrection(),
	}
	debit := (p.Original == "" || p.Chargeback) && p.AmountMinor > 0 && p.Currency != ""
	reversal := !p.Chargeback && p.Original != "" && p.AmountMinor == 0 && p.Currency == ""
	switch {
	case err != nil:
		return none, api.Refuse("invalid", "%s", err)
	case p.Correction && (p.AmountMinor == 0 || p.Currency == "" || p.Original != "" || p.Chargeback):
		return none, api.Refuse("invalid", "the approval of a correction needs an amount and a currency, and takes no original transaction")
	case p.TransactionID == "" || !debit && !reversal && !p.Correction:
		return none, api.Refuse("invalid", "an approval needs a transaction id, and either an amount and a currency or the id of the transaction to reverse")
	}
	return p, nil
}
