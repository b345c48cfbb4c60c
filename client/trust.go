package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// GetTrust lists nodes, keys, invitations and the audit log.
func (n *NodeCaller) GetTrust(ctx context.Context, request *edgereelv1.GetTrustRequest) (*edgereelv1.GetTrustResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("get_trust"), (*node).GetTrust, request)
}

// Login returns the current connection details of the cluster.
func (n *NodeCaller) Login(ctx context.Context, request *edgereelv1.LoginRequest) (*edgereelv1.LoginResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("login"), (*node).Login, request)
}

// IssueToken issues a token for staff or an operator.
func (n *NodeCaller) IssueToken(ctx context.Context, request *edgereelv1.IssueTokenRequest) (*edgereelv1.IssueTokenResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("issue_token"), (*node).IssueToken, request)
}

// Invite issues a join token.
func (n *NodeCaller) Invite(ctx context.Context, request *edgereelv1.InviteRequest) (*edgereelv1.InviteResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("invite"), (*node).Invite, request)
}

// Join redeems the join token with which n was created.
func (n *NodeCaller) Join(ctx context.Context, request *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("join"), (*node).Join, request)
}

// Rotate performs one step of a key rotation.
func (n *NodeCaller) Rotate(ctx context.Context, request *edgereelv1.RotateRequest) (*edgereelv1.RotateResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("rotate"), (*node).Rotate, request)
}

// Revoke revokes a node's certificates, a holder's tokens or an old token signing key.
func (n *NodeCaller) Revoke(ctx context.Context, request *edgereelv1.RevokeRequest) (*edgereelv1.RevokeResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("revoke"), (*node).Revoke, request)
}

// oneAttempt returns an operation without retries, so that the caller can try another
// node immediately.
func oneAttempt(kind string) operation {
	return operation{kind: kind, pinned: true, once: true, timeout: operateCall}
}
