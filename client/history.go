package client

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// historyCall leaves the voters time to search their archives and backups.
func historyCall(kind string) operation {
	op := oneAttempt(kind)
	op.timeout = 30 * time.Second
	return op
}

// WriteOff declares that journal segments are permanently lost. It requires the admin role.
func (n *NodeCaller) WriteOff(ctx context.Context, request *edgereelv1.WriteOffRequest) (*edgereelv1.WriteOffResponse, error) {
	return invoke(ctx, &n.handle, historyCall("write_off"), (*node).WriteOff, request)
}

// GetRetention returns the retention term, the legal holds, and where each shard's history begins.
func (n *NodeCaller) GetRetention(ctx context.Context, request *edgereelv1.GetRetentionRequest) (*edgereelv1.GetRetentionResponse, error) {
	return invoke(ctx, &n.handle, historyCall("get_retention"), (*node).GetRetention, request)
}

// SetRetention gives one of the two approvals of a retention term. It requires the admin role.
func (n *NodeCaller) SetRetention(ctx context.Context, request *edgereelv1.SetRetentionRequest) (*edgereelv1.SetRetentionResponse, error) {
	return invoke(ctx, &n.handle, historyCall("set_retention"), (*node).SetRetention, request)
}

// PlaceHold keeps history beyond the retention term. It requires the admin role.
func (n *NodeCaller) PlaceHold(ctx context.Context, request *edgereelv1.PlaceHoldRequest) (*edgereelv1.PlaceHoldResponse, error) {
	return invoke(ctx, &n.handle, historyCall("place_hold"), (*node).PlaceHold, request)
}

// ReleaseHold gives one of the two approvals that release a legal hold. It requires the admin role.
func (n *NodeCaller) ReleaseHold(ctx context.Context, request *edgereelv1.ReleaseHoldRequest) (*edgereelv1.ReleaseHoldResponse, error) {
	return invoke(ctx, &n.handle, historyCall("release_hold"), (*node).ReleaseHold, request)
}
