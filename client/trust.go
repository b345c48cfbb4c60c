package client

import (
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// GetTrust lists nodes, keys, invitations and the audit log.
func (n *NodeCaller) GetTrust(ctx context.Context, request *edgereelv1.GetTrustRequest) (*edgereelv1.GetTrustResponse, error) {
	return answer[*edgereelv1.GetTrustResponse](n.once(ctx, "get_trust", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.GetTrust(ctx, request)
	}))
}

// Login tells how the cluster is reached today.
func (n *NodeCaller) Login(ctx context.Context, request *edgereelv1.LoginRequest) (*edgereelv1.LoginResponse, error) {
	return answer[*edgereelv1.LoginResponse](n.once(ctx, "login", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.Login(ctx, request)
	}))
}

// IssueToken makes a token for staff or an operator.
func (n *NodeCaller) IssueToken(ctx context.Context, request *edgereelv1.IssueTokenRequest) (*edgereelv1.IssueTokenResponse, error) {
	return answer[*edgereelv1.IssueTokenResponse](n.once(ctx, "issue_token", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.IssueToken(ctx, request)
	}))
}

// Invite makes a join token.
func (n *NodeCaller) Invite(ctx context.Context, request *edgereelv1.InviteRequest) (*edgereelv1.InviteResponse, error) {
	return answer[*edgereelv1.InviteResponse](n.once(ctx, "invite", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.Invite(ctx, request)
	}))
}

// Join redeems the join token that the caller has as its token.
func (n *NodeCaller) Join(ctx context.Context, request *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
	return answer[*edgereelv1.JoinResponse](n.once(ctx, "join", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.Join(ctx, request)
	}))
}

// Rotate makes one step of replacing a key.
func (n *NodeCaller) Rotate(ctx context.Context, request *edgereelv1.RotateRequest) (*edgereelv1.RotateResponse, error) {
	return answer[*edgereelv1.RotateResponse](n.once(ctx, "rotate", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.Rotate(ctx, request)
	}))
}

// Revoke ends a node's certificates, a holder's tokens or a former token key.
func (n *NodeCaller) Revoke(ctx context.Context, request *edgereelv1.RevokeRequest) (*edgereelv1.RevokeResponse, error) {
	return answer[*edgereelv1.RevokeResponse](n.once(ctx, "revoke", request, func(ctx context.Context, at *node) (proto.Message, error) {
		return at.trust.Revoke(ctx, request)
	}))
}

// once makes one attempt, so that the caller can turn to another node at once.
func (n *NodeCaller) once(ctx context.Context, kind string, request proto.Message, send func(context.Context, *node) (proto.Message, error)) (proto.Message, error) {
	return n.run(ctx, operation{kind: kind, request: request, pinned: true, once: true, timeout: operateCall, send: send})
}
