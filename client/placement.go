package client

import (
	"context"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// placementCall leaves the node time to ask every group's leader.
func placementCall(name string) operation {
	op := oneAttempt(name)
	op.timeout = 20 * time.Second
	return op
}

// GetPlacement returns the voters of each shard and the progress of a rebalance. It requires
// the admin or auditor role.
func (n *NodeCaller) GetPlacement(ctx context.Context, request *edgereelv1.GetPlacementRequest) (*edgereelv1.GetPlacementResponse, error) {
	return invoke(ctx, &n.handle, placementCall("get_placement"), (*node).GetPlacement, request)
}

// PlanRebalance returns the moves that would reach a goal. It requires the admin role.
func (n *NodeCaller) PlanRebalance(ctx context.Context, request *edgereelv1.PlanRebalanceRequest) (*edgereelv1.PlanRebalanceResponse, error) {
	return invoke(ctx, &n.handle, placementCall("plan_rebalance"), (*node).PlanRebalance, request)
}

// Rebalance starts the moves of a plan. It requires the admin role.
func (n *NodeCaller) Rebalance(ctx context.Context, request *edgereelv1.RebalanceRequest) (*edgereelv1.RebalanceResponse, error) {
	return invoke(ctx, &n.handle, placementCall("rebalance"), (*node).Rebalance, request)
}

// CancelRebalance drops the remaining moves. It requires the admin role.
func (n *NodeCaller) CancelRebalance(ctx context.Context, request *edgereelv1.CancelRebalanceRequest) (*edgereelv1.CancelRebalanceResponse, error) {
	return invoke(ctx, &n.handle, placementCall("cancel_rebalance"), (*node).CancelRebalance, request)
}
