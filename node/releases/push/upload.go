package push

import (
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/blobs"
)

// UploadChunkAs stores one chunk of a blob, within the caller's quota. If the offset is wrong, the
// response contains the expected offset, so that an interrupted upload can resume.
func (s *Service) UploadChunkAs(caller Caller, req *edgereelv1.UploadChunkRequest) (*edgereelv1.UploadChunkResponse, error) {
	digest, err := blobs.ParseDigest(req.GetDigest())
	if err != nil {
		return nil, invalid("%s", err)
	}
	if req.GetSize() == 0 || req.GetSize() > 1<<62 || req.GetOffset() > req.GetSize() {
		return nil, invalid("invalid chunk: offset %d in a blob of %d bytes", req.GetOffset(), req.GetSize())
	}
	size, offset := int64(req.GetSize()), int64(req.GetOffset())
	next, stored, err := s.order.append(uploadKey{caller.Tenant, digest}, size, offset, func() (int64, bool, error) {
		select {
		case s.writing <- struct{}{}:
			defer func() { <-s.writing }()
		default:
			return 0, false, api.RefuseFor(200*time.Millisecond, "upload_busy", "this node is already writing %d chunks", cap(s.writing))
		}
		next, stored, err := s.appendAs(caller, digest, size, offset, req.GetData())
		if other, ok := errors.AsType[*blobs.OffsetError](err); ok {
			return other.Want, false, nil
		}
		return next, stored, err
	})
	if err != nil {
		return nil, uploadError(err)
	}
	if stored {
		s.keep.uploaded(digest)
		if err := s.keep.sweep(0); err != nil {
			s.cfg.Logger.Warn("cannot delete expired uploads", "error", err)
		}
	}
	return &edgereelv1.UploadChunkResponse{NextOffset: uint64(next), Stored: stored}, nil
}

func uploadError(err error) error {
	var size *blobs.SizeError
	var digest *blobs.DigestError
	switch {
	case api.DetailOf(err).GetCode() != "":
		return err
	case errors.Is(err, blobs.ErrNoSpace):
		return api.Refuse("disk_full", "this node has too little free disk space for the upload")
	case errors.As(err, &digest):
		return api.Refuse("digest_mismatch", "%s", digest)
	case errors.As(err, &size):
		return api.Refuse("size_mismatch", "%s", size)
	case errors.Is(err, blobs.ErrTooLarge):
		return api.Refuse("blob_too_large", "%s", err)
	case errors.Is(err, blobs.ErrBusy):
		return api.RefuseFor(200*time.Millisecond, "upload_busy", "another caller is uploading the same blob")
	case errors.Is(err, blobs.ErrTooMany):
		return api.RefuseFor(retryAfter, "too_many_uploads", "%s", blobs.ErrTooMany)
	}
	return fault("upload_failed", fmt.Errorf("store a chunk: %w", err))
}
