package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ApprovePayment returns the caller's approval of a payment or an erasure, for somebody
// else to put into the request. It needs a personal token.
func (o *Operator) ApprovePayment(ctx context.Context, request *edgereelv1.ApprovePaymentRequest) (*edgereelv1.ApprovePaymentResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "approve_payment"}, (*node).ApprovePayment, request)
}

// IssuePersonalToken issues a token to one person at an operator or a studio.
func (n *NodeCaller) IssuePersonalToken(ctx context.Context, request *edgereelv1.IssuePersonalTokenRequest) (*edgereelv1.IssueTokenResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("issue_personal_token"), (*node).IssuePersonalToken, request)
}

// ListTokens returns one page of the unexpired tokens.
func (n *NodeCaller) ListTokens(ctx context.Context, request *edgereelv1.ListTokensRequest) (*edgereelv1.ListTokensResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("list_tokens"), (*node).ListTokens, request)
}

// RequireTokenApprovals switches the cluster to approvals by token, permanently.
func (n *NodeCaller) RequireTokenApprovals(ctx context.Context, request *edgereelv1.RequireTokenApprovalsRequest) (*edgereelv1.RequireTokenApprovalsResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("require_token_approvals"), (*node).RequireTokenApprovals, request)
}

// ReadAuditLog returns one page of the audit log.
func (n *NodeCaller) ReadAuditLog(ctx context.Context, request *edgereelv1.ReadAuditLogRequest) (*edgereelv1.ReadAuditLogResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("read_audit_log"), (*node).ReadAuditLog, request)
}
