package target

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/internal/util/objectstore"
)

// s3 is an [objectstore.Store] under a prefix of a bucket.
type s3 struct {
	client    *minio.Client
	transport *http.Transport
	bucket    string
	// prefix is empty or ends with a slash.
	prefix string
	// pageSize is the number of names per listing request, or 0 for the server's default.
	pageSize int
}

func (s *s3) String() string { return strings.TrimSuffix("s3://"+s.bucket+"/"+s.prefix, "/") }

func (s *s3) Close() error {
	s.transport.CloseIdleConnections()
	return nil
}

func (s *s3) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := objectstore.CheckName(name); err != nil {
		return nil, err
	}
	d := &download{request: func(opts minio.GetObjectOptions) (io.ReadCloser, minio.ObjectInfo, error) {
		body, info, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.bucket, s.prefix+name, opts)
		return body, info, s.explain("read", name, err)
	}}
	var err error
	if d.body, d.info, err = d.request(minio.GetObjectOptions{}); err != nil {
		return nil, err
	}
	return d, nil
}

func (s *s3) Stat(ctx context.Context, name string) (objectstore.Object, error) {
	if err := objectstore.CheckName(name); err != nil {
		return objectstore.Object{}, err
	}
	info, err := s.client.StatObject(ctx, s.bucket, s.prefix+name, minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).StatusCode == http.StatusNotFound {
		// The response to HEAD has no body, so it does not say whether the object or
		// the bucket is missing. The response to GET does.
		var body io.ReadCloser
		if body, info, _, err = (minio.Core{Client: s.client}).GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{}); err == nil {
			err = body.Close()
		}
	}
	return objectstore.Object{Name: name, Size: info.Size, Modified: info.LastModified}, s.explain("look up", name, err)
}

func (s *s3) List(ctx context.Context, prefix, after string) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		for object, err := range s.list(ctx, prefix, after, true) {
			// Other tools store directories as empty objects whose names end with a slash.
			if (err != nil || objectstore.CheckName(object.Name) == nil) && !yield(object, err) {
				return
			}
		}
	}
}

func (s *s3) Dirs(ctx context.Context, prefix string) (dirs []string, err error) {
	for object, err := range s.list(ctx, prefix, "", false) {
		if err != nil {
			return nil, err
		}
		if dir, ok := strings.CutSuffix(strings.TrimPrefix(object.Name, prefix), "/"); ok && objectstore.CheckName(dir) == nil {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs), nil
}

// list asks for a whole directory from a little before the first wanted name, and filters
// the response. Servers that keep real directories, such as SeaweedFS, omit objects if a
// prefix or a starting name equals the name of a directory.
func (s *s3) list(ctx context.Context, prefix, after string, recursive bool) iter.Seq2[objectstore.Object, error] {
	dir, _ := path.Split(prefix)
	opts := minio.ListObjectsOptions{Prefix: s.prefix + dir, Recursive: recursive, MaxKeys: s.pageSize}
	if start := max(prefix, after); start != dir && strings.HasPrefix(start, dir) {
		opts.StartAfter = s.prefix + start
		if last, size := utf8.DecodeLastRuneInString(start); last > '!' && last != '/' {
			opts.StartAfter = s.prefix + start[:len(start)-size] + "!"
		}
	}
	return func(yield func(objectstore.Object, error) bool) {
		for info := range s.client.ListObjectsIter(ctx, s.bucket, opts) {
			if info.Err != nil {
				yield(objectstore.Object{}, s.explain("list", prefix, info.Err))
				return
			}
			object := objectstore.Object{Name: strings.TrimPrefix(info.Key, s.prefix), Size: info.Size, Modified: info.LastModified}
			if object.Name < prefix || object.Name <= after {
				continue
			}
			if !strings.HasPrefix(object.Name, prefix) || !yield(object, nil) {
				return
			}
		}
		if err := ctx.Err(); err != nil { // minio-go ends a cancelled listing without an error
			yield(objectstore.Object{}, s.explain("list", prefix, err))
		}
	}
}

func (s *s3) Delete(ctx context.Context, name string) error {
	if err := objectstore.CheckName(name); err != nil {
		return err
	}
	err := s.explain("delete", name, s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{}))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return err
}

// advice says what to do about the S3 errors that an operator can correct.
var advice = map[string]string{ //nolint:gosec // these are error codes, not credentials
	"NoSuchBucket":                 "create the bucket, or correct url",
	"InvalidAccessKeyId":           "check the access key",
	"SignatureDoesNotMatch":        "check the secret key",
	"ExpiredToken":                 "renew the credentials",
	"AccessDenied":                 "the credentials need s3:ListBucket, s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload",
	"AuthorizationHeaderMalformed": "check region",
	"PermanentRedirect":            "check region and endpoint",
	"RequestTimeTooSkewed":         "correct this host's clock",
}

func (s *s3) explain(action, name string, err error) error {
	response := minio.ToErrorResponse(err)
	switch code := response.Code; {
	case err == nil:
		return nil
	case response.StatusCode == http.StatusNotFound && response.XMLName.Local == "":
		// minio-go reports NoSuchKey for any 404 that has no S3 error in its body.
		err = errors.New("the response is a 404 without an S3 error; check endpoint, and any proxy in front of the server")
	case code == minio.NoSuchKey:
		err = objectstore.ErrNotFound
	case code == "InvalidObjectState":
		err = fmt.Errorf("%w (%s: retrieve it first, for example with `aws s3api restore-object`)", objectstore.ErrCold, code)
	case advice[code] != "":
		err = fmt.Errorf("%w (%s: %s)", err, code, advice[code])
	}
	return fmt.Errorf("%s %s/%s: %w", action, s, name, err)
}
