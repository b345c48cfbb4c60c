package target

import (
	"errors"
	"fmt"
	"io"

	"github.com/minio/minio-go/v7"
)

// download reads an S3 object, and resumes with a range request if the connection breaks.
type download struct {
	request func(minio.GetObjectOptions) (io.ReadCloser, minio.ObjectInfo, error)
	info    minio.ObjectInfo
	body    io.ReadCloser
	offset  int64
}

func (d *download) Read(b []byte) (int, error) {
	for attempt := 1; ; attempt++ {
		n, err := d.body.Read(b)
		d.offset += int64(n)
		switch {
		case err == nil || errors.Is(err, io.EOF):
			return n, err
		case n > 0:
			// Resume now, because a broken body may report a clean end on the next read.
			return n, d.resume()
		case attempt == attempts:
			return 0, fmt.Errorf("the download of %s keeps failing at byte %d: %s", d.info.Key, d.offset, err) //nolint:errorlint // ErrUnexpectedEOF would be mistaken for a truncated object
		}
		if err := d.resume(); err != nil {
			return 0, err
		}
	}
}

// resume requests the rest of the same version of the object.
func (d *download) resume() error {
	_ = d.body.Close() // the connection is already broken
	var opts minio.GetObjectOptions
	opts.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	if err := opts.SetMatchETag(d.info.ETag); err != nil {
		return fmt.Errorf("resume the download of %s: %w", d.info.Key, err)
	}
	body, rest, err := d.request(opts)
	if err != nil {
		return err
	}
	d.body = body
	if rest.Size != d.info.Size-d.offset {
		return errors.Join(fmt.Errorf("resume the download of %s: the server ignored the requested range", d.info.Key), body.Close())
	}
	return nil
}

func (d *download) Close() error { return d.body.Close() }
