package gateway

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// promotions implements PromotionService.
type promotions struct{ *Gateway }

func (p promotions) GrantFreeRounds(ctx context.Context, req *edgereelv1.GrantFreeRoundsRequest) (*edgereelv1.GrantFreeRoundsResponse, error) {
	res := &edgereelv1.GrantFreeRoundsResponse{}
	return res, p.route(ctx, req, res)
}

func (p promotions) ListFreeRounds(ctx context.Context, req *edgereelv1.ListFreeRoundsRequest) (*edgereelv1.ListFreeRoundsResponse, error) {
	res := &edgereelv1.ListFreeRoundsResponse{}
	return res, p.route(ctx, req, res)
}

func (p promotions) CancelFreeRounds(ctx context.Context, req *edgereelv1.CancelFreeRoundsRequest) (*edgereelv1.CancelFreeRoundsResponse, error) {
	res := &edgereelv1.CancelFreeRoundsResponse{}
	return res, p.route(ctx, req, res)
}
