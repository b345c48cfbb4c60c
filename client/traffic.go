package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// TrafficBlocks returns the timed blocks that the node has imposed after repeated abuse.
func (n *NodeCaller) TrafficBlocks(ctx context.Context) ([]*edgereelv1.TrafficBlock, error) {
	res, err := invoke(ctx, &n.handle, oneAttempt("traffic_blocks"), (*node).ListTrafficBlocks, &edgereelv1.ListTrafficBlocksRequest{})
	return res.GetBlocks(), err
}

// LiftTrafficBlocks removes blocks from the node and returns them.
func (n *NodeCaller) LiftTrafficBlocks(ctx context.Context, request *edgereelv1.LiftTrafficBlocksRequest) ([]*edgereelv1.TrafficBlock, error) {
	res, err := invoke(ctx, &n.handle, oneAttempt("lift_traffic_blocks"), (*node).LiftTrafficBlocks, request)
	return res.GetLifted(), err
}
