package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Hold has the node keep its groups at their version, or ends that. It gives the groups
// that follow an older version than the node's build knows.
func (n *NodeCaller) Hold(ctx context.Context, held bool) (pending []uint32, err error) {
	request := &edgereelv1.HoldRequest{Held: held}
	res, err := invoke(ctx, &n.handle, oneAttempt("hold"), (*node).Hold, request)
	return res.GetPending(), err
}

// Telemetry gives the node's metrics and its newest events.
func (n *NodeCaller) Telemetry(ctx context.Context) (*edgereelv1.GetTelemetryResponse, error) {
	request := &edgereelv1.GetTelemetryRequest{}
	return invoke(ctx, &n.handle, oneAttempt("telemetry"), (*node).GetTelemetry, request)
}
