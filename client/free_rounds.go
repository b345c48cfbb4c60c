package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// GrantFreeRounds gives a wallet free rounds. The grant ID is the idempotency key.
func (o *Operator) GrantFreeRounds(ctx context.Context, request *edgereelv1.GrantFreeRoundsRequest) (*edgereelv1.GrantFreeRoundsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "grant_free_rounds"}, (*node).GrantFreeRounds, request)
}

// ListFreeRounds returns a wallet's active grants and the latest ones that have ended.
func (o *Operator) ListFreeRounds(ctx context.Context, request *edgereelv1.ListFreeRoundsRequest) (*edgereelv1.ListFreeRoundsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "list_free_rounds"}, (*node).ListFreeRounds, request)
}

// CancelFreeRounds cancels a grant's unused rounds. It is safe to retry.
func (o *Operator) CancelFreeRounds(ctx context.Context, request *edgereelv1.CancelFreeRoundsRequest) (*edgereelv1.CancelFreeRoundsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "cancel_free_rounds"}, (*node).CancelFreeRounds, request)
}
