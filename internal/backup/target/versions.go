package target

import (
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/internal/util/objectstore"
)

const (
	// lineagePrefix holds records that are written once. Hiding a later or a deleted one would
	// hide a takeover.
	lineagePrefix = "_lineage/"
	// rememberedVersions bounds the versions that are kept to save a listing for each download.
	rememberedVersions = 100_000
	// maxPage is the most entries that S3 returns for one request.
	maxPage = 1000
)

// AsOf returns a view that reads a versioned bucket as it was at a time, by the server's clock.
// Writes go to the live bucket. ok is false unless store is a bucket from this package.
func AsOf(store objectstore.Store, atMS int64) (view objectstore.Store, ok bool) {
	bucket, ok := store.(*s3)
	if !ok {
		return nil, false
	}
	return &earlier{s3: bucket, atMS: atMS, known: map[string]version{}}, true
}

// earlier is the result of AsOf. mu guards known.
type earlier struct {
	*s3

	atMS  int64
	mu    sync.Mutex
	known map[string]version
}

// version is one version of an object, or a delete marker.
type version struct {
	objectstore.Object

	id      string
	deleted bool
}

func (e *earlier) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	v, err := e.resolve(ctx, name)
	if err != nil {
		return nil, err
	}
	return e.get(ctx, name, v.id)
}

func (e *earlier) Stat(ctx context.Context, name string) (objectstore.Object, error) {
	v, err := e.resolve(ctx, name)
	return v.Object, err
}

// List reads all versions before it yields any, because not every server sorts delete markers
// among the other versions.
func (e *earlier) List(ctx context.Context, prefix, after string) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		chosen, opts := map[string]version{}, e.listOptions(prefix, after, true)
		if err := e.versions(ctx, opts, func(info minio.ObjectInfo) bool { e.choose(chosen, info); return true }); err != nil {
			yield(objectstore.Object{}, err)
			return
		}
		for _, name := range slices.Sorted(maps.Keys(chosen)) {
			v := chosen[name]
			if v.deleted || name <= after || !strings.HasPrefix(name, prefix) || objectstore.CheckName(name) != nil {
				continue
			}
			if e.remember(v); !yield(v.Object, nil) {
				return
			}
		}
	}
}

// Dirs also returns directories that had no objects at the time.
func (e *earlier) Dirs(ctx context.Context, prefix string) (dirs []string, err error) {
	err = e.versions(ctx, e.listOptions(prefix, "", false), func(info minio.ObjectInfo) bool {
		dirs = appendDir(dirs, strings.TrimPrefix(info.Key, e.prefix+prefix))
		return true
	})
	slices.Sort(dirs)
	return slices.Compact(dirs), err
}

func (e *earlier) resolve(ctx context.Context, name string) (version, error) {
	e.mu.Lock()
	v, found := e.known[name]
	e.mu.Unlock()
	if err := objectstore.CheckName(name); found || err != nil {
		return v, err
	}
	// A head has very many versions. They come newest first, so the rest of the page is enough.
	chosen, older := map[string]version{}, 0
	err := e.versions(ctx, minio.ListObjectsOptions{Prefix: e.prefix + name, Recursive: true, MaxKeys: e.pageSize}, func(info minio.ObjectInfo) bool {
		e.choose(chosen, info)
		if v, found = chosen[name]; found && !strings.HasPrefix(name, lineagePrefix) {
			older++
		}
		return older < maxPage
	})
	if err == nil && (!found || v.deleted) {
		err = fmt.Errorf("%s/%s: %w", e, name, objectstore.ErrNotFound)
	}
	if err == nil {
		e.remember(v)
	}
	return v, err
}

// choose keeps the version of each name that was current at the time, or a lineage record's first
// version. S3's times are whole seconds, so the order of the listing decides between equal ones.
func (e *earlier) choose(chosen map[string]version, info minio.ObjectInfo) {
	v := version{e.objectOf(info), info.VersionID, info.IsDeleteMarker}
	best, found := chosen[v.Name]
	better := v.Modified.UnixMilli() <= e.atMS && (!found || info.IsLatest || v.Modified.After(best.Modified))
	if strings.HasPrefix(v.Name, lineagePrefix) {
		better = !v.deleted && (!found || !v.Modified.After(best.Modified))
	}
	if better {
		chosen[v.Name] = v
	}
}

func (e *earlier) remember(v version) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.known) >= rememberedVersions {
		clear(e.known)
	}
	e.known[v.Name] = v
}

// versions calls visit until it returns false. After a failure, it starts again.
func (e *earlier) versions(ctx context.Context, opts minio.ListObjectsOptions, visit func(minio.ObjectInfo) bool) error {
	opts.WithVersions = true
	err := e.persist(ctx, func() error {
		for info := range e.client.ListObjectsIter(ctx, e.bucket, opts) {
			if info.Err != nil || !visit(info) {
				return info.Err
			}
		}
		return ctx.Err() // minio-go ends a cancelled listing without an error
	})
	return e.explain("list the versions of", strings.TrimPrefix(opts.Prefix, e.prefix), err)
}
