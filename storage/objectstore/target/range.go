package target

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// ReadRange makes one range request.
func (s *s3) ReadRange(ctx context.Context, name string, offset, length int64) (b []byte, err error) {
	if err := objectstore.CheckName(name); err != nil {
		return nil, err
	}
	var opts minio.GetObjectOptions
	if err := opts.SetRange(offset, offset+length-1); err != nil {
		return nil, err
	}
	err = s.persist(ctx, func() error {
		body, info, header, err := minio.Core{Client: s.client}.GetObject(ctx, s.bucket, s.prefix+name, opts)
		if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
			return nil // the object ends before offset
		}
		if err != nil {
			return err
		}
		defer body.Close()
		// Some servers respond to a range request for an empty object with the whole of it.
		if info.Size != 0 && header.Get("Content-Range") == "" || info.Size < 0 || info.Size > length {
			return errRangeIgnored
		}
		b = make([]byte, info.Size)
		if _, err := io.ReadFull(body, b); err != nil {
			return fmt.Errorf("the download failed: %s", err) //nolint:errorlint // EOF would be mistaken for a truncated object
		}
		return nil
	})
	return b, s.explain("read", name, err)
}
