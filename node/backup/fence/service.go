package fence

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

// Service adds the state of a fence to the responses of a BackupService.
type Service struct {
	edgereelv1connect.BackupServiceHandler

	Fence *Fence
}

// GetBackup implements BackupService.
func (s Service) GetBackup(ctx context.Context, req *edgereelv1.GetBackupRequest) (*edgereelv1.GetBackupResponse, error) {
	res, err := s.BackupServiceHandler.GetBackup(ctx, req)
	if err != nil {
		return nil, err
	}
	state := s.Fence.State()
	res.ReplacedBy, res.Successors, res.Behind = state.ReplacedBy, state.Successors, state.Behind
	res.GrowingElsewhere, res.BehindAreas = state.Behind != "" && state.growing, s.Fence.behindAreas(state)
	if state.Err != nil {
		res.LineageError = state.Err.Error()
	}
	return res, nil
}
