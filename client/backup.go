package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// GetBackup returns the state of the cluster's backup. The node must be a voter.
func (n *NodeCaller) GetBackup(ctx context.Context, request *edgereelv1.GetBackupRequest) (*edgereelv1.GetBackupResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("get_backup"), (*node).GetBackup, request)
}

// BackUpNow starts a new snapshot of every group. The node must be a voter.
func (n *NodeCaller) BackUpNow(ctx context.Context, request *edgereelv1.BackUpNowRequest) (*edgereelv1.BackUpNowResponse, error) {
	return invoke(ctx, &n.handle, oneAttempt("back_up_now"), (*node).BackUpNow, request)
}
