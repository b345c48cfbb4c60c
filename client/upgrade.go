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

// SwitchDraws asks a voter to switch the cluster's new seeds to a draw algorithm, which cannot be
// undone. The switch is complete once every voter's status has that algorithm. A node up to v0.5.0
// releases its upgrade hold instead, so call this only after the activation.
func (n *NodeCaller) SwitchDraws(ctx context.Context, algorithm uint32) error {
	request := &edgereelv1.HoldRequest{DrawAlgorithm: &algorithm}
	_, err := invoke(ctx, &n.handle, oneAttempt("switch draws"), (*node).Hold, request)
	return err
}

// SwitchCaps is like [NodeCaller.SwitchDraws], for the rule that decides capped jackpot tiers.
func (n *NodeCaller) SwitchCaps(ctx context.Context, rule uint32) error {
	request := &edgereelv1.HoldRequest{CapRule: &rule}
	_, err := invoke(ctx, &n.handle, oneAttempt("switch caps"), (*node).Hold, request)
	return err
}

// Telemetry returns the node's metrics and recent events.
func (n *NodeCaller) Telemetry(ctx context.Context) (*edgereelv1.GetTelemetryResponse, error) {
	request := &edgereelv1.GetTelemetryRequest{}
	return invoke(ctx, &n.handle, oneAttempt("telemetry"), (*node).GetTelemetry, request)
}
