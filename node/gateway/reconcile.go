package gateway

import (
	"context"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Correct books a correction.
func (o *operators) Correct(ctx context.Context, req *edgereelv1.CorrectRequest) (*edgereelv1.CashResponse, error) {
	res := &edgereelv1.CashResponse{}
	return res, o.route(ctx, req, res)
}

// RevealSeeds tells every shard that the clusters of its earlier epochs have stopped.
func (o *operators) RevealSeeds(ctx context.Context, req *edgereelv1.RevealSeedsRequest) (*edgereelv1.RevealSeedsResponse, error) {
	if strings.TrimSpace(req.GetReason()) == "" || len(req.GetReason()) > 256 {
		return nil, invalid("the reason must have 1 to 256 bytes")
	}
	responses, err := everywhere[edgereelv1.RevealSeedsResponse](ctx, o, "the access to seeds", req)
	if err != nil {
		return nil, err
	}
	all := &edgereelv1.RevealSeedsResponse{}
	for _, res := range responses {
		all.Positions = append(all.Positions, res.GetPositions()...)
	}
	return all, nil
}
