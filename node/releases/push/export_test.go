package push

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Push is PushAs for a caller without limits.
func (s *Service) Push(ctx context.Context, req *edgereelv1.PushRequest, send Sender) error {
	return s.PushAs(ctx, Caller{}, req, send)
}

// UploadChunk is UploadChunkAs for a caller without limits.
func (s *Service) UploadChunk(_ context.Context, req *edgereelv1.UploadChunkRequest) (*edgereelv1.UploadChunkResponse, error) {
	return s.UploadChunkAs(Caller{}, req)
}
