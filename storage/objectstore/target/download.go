package target

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/minio/minio-go/v7"
)

// wholeBytes is the size up to which a command downloads an object again instead of resuming. That
// covers heads, which a running cluster may replace during an outage.
const wholeBytes = 64 << 10

var errRangeIgnored = errors.New("the server ignored the requested range")

// get opens a version of an object, or the current one if version is empty.
func (s *s3) get(ctx context.Context, name, version string) (io.ReadCloser, error) {
	d := &download{
		request: func(opts minio.GetObjectOptions) (io.ReadCloser, minio.ObjectInfo, error) {
			opts.VersionID = version
			body, info, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.bucket, s.prefix+name, opts)
			return body, info, err
		},
		persist: func(request func() error) error { return s.explain("read", name, s.persist(ctx, request)) },
	}
	err := d.persist(func() (err error) {
		if d.body, d.info, err = d.request(minio.GetObjectOptions{}); err != nil {
			return err
		}
		if s.reached.Store(true); s.retry.For <= 0 || d.info.Size < 0 || d.info.Size > wholeBytes {
			return nil
		}
		defer d.body.Close()
		content, err := io.ReadAll(d.body)
		d.body = io.NopCloser(bytes.NewReader(content))
		return err
	})
	if err != nil {
		return nil, err
	}
	return d, nil
}

// download reads an S3 object, and resumes with a range request if the connection breaks.
type download struct {
	request func(minio.GetObjectOptions) (io.ReadCloser, minio.ObjectInfo, error)
	persist func(request func() error) error
	info    minio.ObjectInfo
	body    io.ReadCloser
	offset  int64
	// A broken body is not read again, because it may then report a clean end.
	broken, ended bool
}

func (d *download) Read(b []byte) (n int, err error) {
	err = d.persist(func() (err error) {
		n, err = d.read(b)
		return err
	})
	if d.ended {
		return n, io.EOF
	}
	return n, err
}

// read fails only if it has read nothing.
func (d *download) read(b []byte) (int, error) {
	for attempt := 1; ; attempt++ {
		if d.broken {
			if err := d.resume(); err != nil {
				return 0, err
			}
		}
		n, err := d.body.Read(b)
		d.offset += int64(n)
		d.ended = errors.Is(err, io.EOF)
		if d.broken = err != nil && !d.ended; n > 0 || !d.broken {
			return n, nil
		}
		if attempt == attempts {
			return 0, fmt.Errorf("the download keeps failing at byte %d: %s", d.offset, err) //nolint:errorlint // ErrUnexpectedEOF would be mistaken for a truncated object
		}
	}
}

// resume requests the rest of the same version of the object.
func (d *download) resume() error {
	_ = d.body.Close() // the connection is already broken
	var opts minio.GetObjectOptions
	opts.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	if err := opts.SetMatchETag(d.info.ETag); err != nil {
		return err
	}
	body, rest, err := d.request(opts)
	if err != nil {
		return err
	}
	if rest.Size != d.info.Size-d.offset {
		return errors.Join(errRangeIgnored, body.Close())
	}
	d.body, d.broken = body, false
	return nil
}

func (d *download) Close() error { return d.body.Close() }
