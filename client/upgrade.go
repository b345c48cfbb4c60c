package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Hold sets or releases the upgrade hold, which keeps the node's Raft groups at their
// current version. It returns the groups whose version is older than the node's binary
// supports.
func (n *NodeCaller) Hold(ctx context.Context, held bool) (pending []uint32, err error) {
	request := &edgereelv1.HoldRequest{Held: held}
	res, err := invoke(ctx, &n.handle, oneAttempt("hold"), (*node).Hold, request)
	return res.GetPending(), err
}

// Telemetry returns the node's metrics and recent events.
func (n *NodeCaller) Telemetry(ctx context.Context) (*edgereelv1.GetTelemetryResponse, error) {
	request := &edgereelv1.GetTelemetryRequest{}
	return invoke(ctx, &n.handle, oneAttempt("telemetry"), (*node).GetTelemetry, request)
}
