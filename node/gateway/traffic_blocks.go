package gateway

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway/traffic"
)

// trafficBlocks implements TrafficService.
type trafficBlocks struct{ *Gateway }

func (b trafficBlocks) ListTrafficBlocks(context.Context, *edgereelv1.ListTrafficBlocksRequest) (*edgereelv1.ListTrafficBlocksResponse, error) {
	return &edgereelv1.ListTrafficBlocksResponse{Blocks: blockMessages(b.limits.rates.Blocks())}, nil
}

func (b trafficBlocks) LiftTrafficBlocks(ctx context.Context, req *edgereelv1.LiftTrafficBlocksRequest) (*edgereelv1.LiftTrafficBlocksResponse, error) {
	if req.GetAll() != (req.GetTarget() == "") {
		return nil, invalid("set either target or all")
	}
	lifted := b.limits.rates.Lift(req.GetTarget())
	if len(lifted) > 0 {
		b.cfg.Logger.InfoContext(ctx, "lifted traffic blocks", "target", req.GetTarget(), "count", len(lifted), "holder", ClaimsOf(ctx).Holder())
	}
	return &edgereelv1.LiftTrafficBlocksResponse{Lifted: blockMessages(lifted)}, nil
}

func blockMessages(blocks []traffic.Block) []*edgereelv1.TrafficBlock {
	messages := make([]*edgereelv1.TrafficBlock, len(blocks))
	for i, b := range blocks {
		messages[i] = &edgereelv1.TrafficBlock{Target: b.Target, Cause: b.Cause, ExpiresMs: b.Expires.UnixMilli(), Calls: b.Calls}
	}
	return messages
}
