package gateway

import (
	"cmp"
	"context"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func noJackpots() error { return api.Refuse("not_here", "this node does not serve jackpots") }

// GetJackpots shows a demo nothing, because its rounds cannot win a pot.
func (l *lobby) GetJackpots(ctx context.Context, req *edgereelv1.GetJackpotsRequest) (*edgereelv1.GetJackpotsResponse, error) {
	a := admitted(ctx)
	if l.cfg.Pots == nil || a.demo {
		return &edgereelv1.GetJackpotsResponse{}, nil
	}
	return l.cfg.Pots.Show(a.principal.GetOperator(), req.GetGame(), req.GetCurrency()), nil
}

func (b brandService) ListJackpots(ctx context.Context, req *edgereelv1.ListJackpotsRequest) (*edgereelv1.ListJackpotsResponse, error) {
	operator := cmp.Or(req.GetOperator(), AuditedOperator(ctx))
	switch {
	case !maySeeBrand(ctx, operator):
		return nil, notOwnBrand(ClaimsOf(ctx).Operator)
	case b.cfg.Pots == nil:
		return nil, noJackpots()
	}
	res := b.cfg.Pots.List(ctx, operator, req.GetWithShards())
	res.Modes = b.jackpotModes(res.GetJackpots())
	return res, nil
}

func (b brandService) AdjustJackpot(ctx context.Context, req *edgereelv1.AdjustJackpotRequest) (*edgereelv1.AdjustJackpotResponse, error) {
	if b.cfg.Pots == nil {
		return nil, noJackpots()
	}
	return b.cfg.Pots.Adjust(ctx, new(ClaimsOf(ctx)), req)
}
