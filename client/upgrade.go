package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Hold pauses version upgrades of the node's Raft groups if held is true, and allows
// them again if it is false. It returns the groups whose active version is older than
// the newest one that the node's binary supports.
func (n *NodeCaller) Hold(ctx context.Context, held bool) (pending []uint32, err error) {
	request := &edgereelv1.HoldRequest{Held: held}
	res, err := invoke(ctx, &n.handle, oneAttempt("hold"), (*node).Hold, request)
	return res.GetPending(), err
}

// Activate is like [NodeCaller.Hold] with held false, but also allows a switch of the cap rule that
// lowers the RTP of expensive rounds. Every voter must allow it, and it cannot be undone.
func (n *NodeCaller) Activate(ctx context.Context) (pending []uint32, err error) {
	request := &edgereelv1.HoldRequest{AcceptsLowerRtp: true}
	res, err := invoke(ctx, &n.handle, oneAttempt("hold"), (*node).Hold, request)
	if CodeOf(err) == "unknown_field" { // v0.8.0, whose activation switches nothing
		return n.Hold(ctx, false)
	}
	return res.GetPending(), err
}

// Telemetry returns the node's metrics and recent events.
func (n *NodeCaller) Telemetry(ctx context.Context) (*edgereelv1.GetTelemetryResponse, error) {
	request := &edgereelv1.GetTelemetryRequest{}
	return invoke(ctx, &n.handle, oneAttempt("telemetry"), (*node).GetTelemetry, request)
}
