package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"math"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Blob downloads a stored document and verifies its digest.
func (s *Studio) Blob(ctx context.Context, digest string) ([]byte, error) {
	var all bytes.Buffer
	if err := s.download(ctx, digest, &all, maxBlobBytes, nil); err != nil {
		return nil, err
	}
	return all.Bytes(), nil
}

// Download is like Blob, but streams a document or module of any size to w. If a node fails, it
// continues on another. progress may be nil. After an error, discard what was written.
func (s *Studio) Download(ctx context.Context, digest string, w io.Writer, progress func(doneBytes, totalBytes uint64)) error {
	return s.download(ctx, digest, w, math.MaxInt64, progress)
}

func (s *Studio) download(ctx context.Context, digest string, w io.Writer, maxBytes uint64, progress func(done, total uint64)) error {
	sum := sha256.New()
	w = io.MultiWriter(w, sum)
	for done, size := uint64(0), uint64(1); done < size; {
		request := &edgereelv1.GetBlobRequest{Digest: digest, Offset: done}
		piece, err := invoke(ctx, &s.handle, operation{kind: "get_blob", timeout: studioCall}, (*node).GetBlob, request)
		if err != nil {
			return err
		}
		if size = piece.GetSize(); size > maxBytes || len(piece.GetData()) == 0 && done < size {
			return fmt.Errorf("read blob %s: the node reported a size of %d bytes and returned %d bytes at offset %d", digest, size, len(piece.GetData()), done)
		}
		if _, err := w.Write(piece.GetData()); err != nil {
			return fmt.Errorf("save blob %s: %w", digest, err)
		}
		if done += uint64(len(piece.GetData())); progress != nil {
			progress(done, size)
		}
	}
	if hex.EncodeToString(sum.Sum(nil)) != digest {
		return fmt.Errorf("read blob %s: the content does not match the digest", digest)
	}
	return nil
}
