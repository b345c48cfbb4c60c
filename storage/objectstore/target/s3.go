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
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/storage/objectstore"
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

	retry Retry
	// reached is set once a request has succeeded, and notified by each call of retry.Notify.
	reached  atomic.Bool
	notified atomic.Pointer[time.Time]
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
	return s.get(ctx, name, "")
}

func (s *s3) Stat(ctx context.Context, name string) (objectstore.Object, error) {
	if err := objectstore.CheckName(name); err != nil {
		return objectstore.Object{}, err
	}
	var info minio.ObjectInfo
	err := s.persist(ctx, func() (err error) {
		info, err = s.client.StatObject(ctx, s.bucket, s.prefix+name, minio.StatObjectOptions{})
		if minio.ToErrorResponse(err).StatusCode == http.StatusNotFound {
			// The response to HEAD has no body, so it does not say whether the object or
			// the bucket is missing. The response to GET does.
			var body io.ReadCloser
			if body, info, _, err = (minio.Core{Client: s.client}).GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{}); err == nil {
				err = body.Close()
			}
		}
		return err
	})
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
		dirs = appendDir(dirs, strings.TrimPrefix(object.Name, prefix))
	}
	slices.Sort(dirs)
	return slices.Compact(dirs), nil
}

// appendDir appends a relative name if it is that of a directory.
func appendDir(dirs []string, name string) []string {
	if dir, ok := strings.CutSuffix(name, "/"); ok && objectstore.CheckName(dir) == nil {
		return append(dirs, dir)
	}
	return dirs
}

// listOptions asks for a whole directory from a little before the first wanted name, so the caller
// must filter the response. Servers that keep real directories, such as SeaweedFS, omit objects
// if a prefix or a starting name equals the name of a directory.
func (s *s3) listOptions(prefix, after string, recursive bool) minio.ListObjectsOptions {
	dir, _ := path.Split(prefix)
	opts := minio.ListObjectsOptions{Prefix: s.prefix + dir, Recursive: recursive, MaxKeys: s.pageSize, FetchOwner: new(false)}
	if start := max(prefix, after); start != dir && strings.HasPrefix(start, dir) {
		opts.StartAfter = s.prefix + start
		if last, size := utf8.DecodeLastRuneInString(start); last > '!' && last != '/' {
			opts.StartAfter = s.prefix + start[:len(start)-size] + "!"
		}
	}
	return opts
}

func (s *s3) objectOf(info minio.ObjectInfo) objectstore.Object {
	return objectstore.Object{Name: strings.TrimPrefix(info.Key, s.prefix), Size: info.Size, Modified: info.LastModified}
}

// list continues after an outage. A listing that is not recursive starts again and repeats names,
// because each page has its directories after its objects.
func (s *s3) list(ctx context.Context, prefix, after string, recursive bool) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		last, interrupted := after, true
		attempt := func() error {
			from := last
			for info := range s.client.ListObjectsIter(ctx, s.bucket, s.listOptions(prefix, from, recursive)) {
				if info.Err != nil && last != from && s.retry.For > 0 {
					return nil // after progress, the time for retries begins again
				}
				if info.Err != nil {
					return info.Err
				}
				object := s.objectOf(info)
				if object.Name < prefix || object.Name <= from {
					continue
				}
				if !strings.HasPrefix(object.Name, prefix) || !yield(object, nil) {
					interrupted = false
					return nil
				}
				if recursive {
					last = object.Name
				}
			}
			interrupted = false
			return ctx.Err() // minio-go ends a cancelled listing without an error
		}
		for interrupted {
			if err := s.persist(ctx, attempt); err != nil {
				yield(objectstore.Object{}, s.explain("list", prefix, err))
				return
			}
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
	"AccessDenied":                 "the credentials need s3:ListBucket, s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload, and for --as-of s3:ListBucketVersions and s3:GetObjectVersion",
	"AuthorizationHeaderMalformed": "check region",
	"PermanentRedirect":            "check region and endpoint",
	"RequestTimeTooSkewed":         "correct this host's clock",
}

func (s *s3) explain(action, name string, err error) error {
	response := minio.ToErrorResponse(err)
	switch code := response.Code; {
	case err == nil:
		return nil
	case isForeignNotFound(response):
		err = errors.New("the response is a 404 without an S3 error; check endpoint, and any proxy in front of the server")
	case code == minio.NoSuchKey, code == minio.NoSuchVersion:
		err = objectstore.ErrNotFound
	case code == "InvalidObjectState":
		err = fmt.Errorf("%w (%s: retrieve it first, for example with `aws s3api restore-object`)", objectstore.ErrCold, code)
	case advice[code] != "":
		err = fmt.Errorf("%w (%s: %s)", err, code, advice[code])
	}
	return fmt.Errorf("%s %s/%s: %w", action, s, name, err)
}
