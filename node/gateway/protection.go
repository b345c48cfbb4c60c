package gateway

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// protection implements ProtectionService.
type protection struct{ *Gateway }

func (p protection) SetLimits(ctx context.Context, req *edgereelv1.SetLimitsRequest) (*edgereelv1.SetLimitsResponse, error) {
	res := &edgereelv1.SetLimitsResponse{}
	return res, p.route(ctx, req, res)
}

// ListBlocks needs every shard, because any of them may know a wallet of the player.
func (p protection) ListBlocks(ctx context.Context, req *edgereelv1.ListBlocksRequest) (*edgereelv1.ListBlocksResponse, error) {
	if err := checkPlayer(req.GetPlayer()); err != nil {
		return nil, err
	}
	found, _, errs := eachShard[edgereelv1.FindPlayerResponse](ctx, &operators{p.Gateway}, &edgereelv1.FindPlayerRequest{Player: req.GetPlayer()})
	for i, err := range errs {
		if err != nil {
			return nil, err
		}
		if found[i].GetBlocks() == nil {
			return nil, needsIndependentBlocks("listing blocks")
		}
	}
	res := &edgereelv1.ListBlocksResponse{Blocks: activeBlocks(newestCopy(found, errs))}
	for _, w := range walletsOf(found, errs) {
		res.Wallets = append(res.Wallets, w.id)
	}
	return res, nil
}
