package target

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/storage/objectstore"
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
	return &earlier{s3: bucket, atMS: atMS, known: map[string]version{}, listings: map[string]*listing{}}, true
}

// earlier is the result of AsOf. mu guards the fields below it.
type earlier struct {
	*s3

	atMS  int64
	mu    sync.Mutex
	known map[string]version
	// listings has the directories that were listed, and listed counts their objects.
	listings map[string]*listing
	listed   int
}

// listing is a directory as it was at the time. Only the holder of turn uses the other fields.
type listing struct {
	turn     chan struct{}
	complete bool
	objects  []version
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

func (e *earlier) List(ctx context.Context, prefix, after string) iter.Seq2[objectstore.Object, error] {
	return func(yield func(objectstore.Object, error) bool) {
		dir, _ := path.Split(prefix)
		objects, err := e.listOnce(ctx, dir)
		if err != nil {
			yield(objectstore.Object{}, err)
			return
		}
		for _, v := range objects {
			if v.Name <= after || !strings.HasPrefix(v.Name, prefix) {
				continue
			}
			if e.remember(v); !yield(v.Object, nil) {
				return
			}
		}
	}
}

// listOnce keeps its result, because the past does not change, and a day of play adds tens of
// thousands of versions to the heads. Only the lineage is read as it is now.
func (e *earlier) listOnce(ctx context.Context, dir string) (_ []version, err error) {
	if dir == "" || strings.HasPrefix(dir, lineagePrefix) {
		return e.listDirectory(ctx, dir)
	}
	l := e.listingOf(dir)
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if !l.complete {
		if l.objects, err = e.listDirectory(ctx, dir); err != nil {
			return nil, err
		}
		l.complete = true
		e.limitListings(dir, len(l.objects))
	}
	return l.objects, nil
}

func (e *earlier) listingOf(dir string) *listing {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.listings[dir] == nil {
		e.listings[dir] = &listing{turn: make(chan struct{}, 1)}
	}
	return e.listings[dir]
}

// limitListings forgets a new listing if it is long and there is no space for it.
func (e *earlier) limitListings(dir string, objects int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if objects > maxPage && e.listed+objects > rememberedVersions {
		delete(e.listings, dir)
	} else {
		e.listed += objects
	}
}

// listDirectory skips the versions of an object that are more than a page older than the chosen one.
// It cannot stop sooner, because not every server sorts a page's delete markers among its versions.
func (e *earlier) listDirectory(ctx context.Context, dir string) (objects []version, _ error) {
	chosen := map[string]version{}
	for opts, more := e.listOptions(dir, "", true), true; more; {
		var key string
		var older int
		more = false
		err := e.versions(ctx, opts, func(info minio.ObjectInfo) bool {
			e.choose(chosen, info)
			if info.Key != key || info.IsLatest { // a failed listing starts again
				key, older = info.Key, 0
			}
			if info.LastModified.UnixMilli() <= e.atMS && !strings.HasPrefix(key, e.prefix+lineagePrefix) {
				older++
			}
			more = older > cmp.Or(e.pageSize, maxPage) && key > opts.StartAfter
			return !more
		})
		if err != nil {
			return nil, err
		}
		opts.StartAfter = key
	}
	for _, name := range slices.Sorted(maps.Keys(chosen)) {
		if v := chosen[name]; !v.deleted && objectstore.CheckName(name) == nil {
			objects = append(objects, v)
		}
	}
	return objects, nil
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
	// minio-go has no error type for a listing in another format.
	if err != nil && (minio.ToErrorResponse(err).StatusCode == http.StatusNotImplemented || strings.Contains(err.Error(), "unrecognized option")) {
		err = fmt.Errorf("%w (this server does not list versions as Amazon S3 does: recover the objects with the provider's tools, and omit --as-of)", err)
	}
	return e.explain("list the versions of", strings.TrimPrefix(opts.Prefix, e.prefix), err)
}
