package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ExportRound returns the records of one round, and optionally a proof. It requires the auditor
// role.
func (n *NodeCaller) ExportRound(ctx context.Context, request *edgereelv1.ExportRoundRequest) (*edgereelv1.ExportRoundResponse, error) {
	return invoke(ctx, &n.handle, operation{kind: "export_round", pinned: true, once: true, timeout: longCall}, (*node).ExportRound, request)
}

// GetCheckpoint returns a signed checkpoint of a shard, with consistency proofs. It requires the
// auditor role.
func (n *NodeCaller) GetCheckpoint(ctx context.Context, request *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
	return invoke(ctx, &n.handle, operation{kind: "get_checkpoint", pinned: true, once: true, timeout: longCall}, (*node).GetCheckpoint, request)
}
