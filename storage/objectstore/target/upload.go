package target

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // S3 uses it as a checksum
	"encoding/base64"
	"io"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	// partBytes is the size of a part in a multipart upload. S3 allows 10,000 parts, which
	// limits an object to 78 GiB.
	partBytes = 8 << 20
	// abortTimeout bounds the removal of a failed upload's parts, which a shutdown waits for.
	abortTimeout = 3 * time.Second
)

// Put sends a small object in one request and a large one in parts. Both are sent from
// memory, so that a request can be retried. They carry Content-MD5, because every
// S3-compatible server checks it, and buckets with Object Lock require a checksum.
func (s *s3) Put(ctx context.Context, name string, r io.Reader) error {
	if err := objectstore.CheckName(name); err != nil {
		return err
	}
	head, err := io.ReadAll(io.LimitReader(r, partBytes))
	switch {
	case err != nil:
	case len(head) == partBytes:
		err = s.putParts(ctx, s.prefix+name, bytes.NewBuffer(head), r)
	default:
		err = s.persist(ctx, func() error {
			_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(head), int64(len(head)), minio.PutObjectOptions{
				SendContentMd5: true, DisableContentSha256: true,
			})
			return err
		})
	}
	return s.explain("write", name, err)
}

// Create sends the object in one conditional request.
func (s *s3) Create(ctx context.Context, name string, data []byte) error {
	if err := objectstore.CheckName(name); err != nil {
		return err
	}
	opts := minio.PutObjectOptions{SendContentMd5: true, DisableContentSha256: true, DisableMultipart: true}
	opts.SetMatchETagExcept("*")
	err := s.persist(ctx, func() error {
		for attempt := 1; ; attempt++ {
			// S3 asks for a retry if two conditional writes overlap, which minio-go does not do.
			_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), opts)
			if minio.ToErrorResponse(err).Code != "ConditionalRequestConflict" || attempt == attempts || !wait.For(ctx, firstRetryPause) {
				return err
			}
		}
	})
	if minio.ToErrorResponse(err).Code == minio.PreconditionFailed {
		err = objectstore.ErrExists
	}
	return s.explain("create", name, err)
}

// putParts uploads part, followed by rest. minio-go's own multipart upload outlasts its
// context by up to a minute, and takes [io.ErrUnexpectedEOF] for the end of the data.
func (s *s3) putParts(ctx context.Context, key string, part *bytes.Buffer, rest io.Reader) (err error) {
	core := minio.Core{Client: s.client}
	id, err := core.NewMultipartUpload(ctx, s.bucket, key, minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			abort, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
			defer cancel()
			_ = core.AbortMultipartUpload(abort, s.bucket, key, id) // otherwise left to the bucket's lifecycle rule
		}
	}()
	var parts []minio.CompletePart
	for part.Len() > 0 {
		number, sum := len(parts)+1, md5.Sum(part.Bytes()) //nolint:gosec // S3 uses it as a checksum
		sent, err := core.PutObjectPart(ctx, s.bucket, key, id, number, bytes.NewReader(part.Bytes()), int64(part.Len()), minio.PutObjectPartOptions{
			Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true,
		})
		if err != nil {
			return err
		}
		parts = append(parts, minio.CompletePart{PartNumber: number, ETag: sent.ETag})
		part.Reset()
		if _, err := part.ReadFrom(io.LimitReader(rest, partBytes)); err != nil {
			return err
		}
	}
	_, err = core.CompleteMultipartUpload(ctx, s.bucket, key, id, parts, minio.PutObjectOptions{})
	return err
}
