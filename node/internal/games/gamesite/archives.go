package gamesite

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/edgereel/edgereel/internal/web/frontend"
	"github.com/edgereel/edgereel/storage/blobs"
)

// maxIndexedFiles limits the cached indexes to about 30 MB with typical paths.
const maxIndexedFiles = 1 << 18

// indexCache holds the indexes of verified zips. The mutex guards the fields below it.
type indexCache struct {
	loading singleflight.Group

	mu       sync.Mutex
	byDigest map[blobs.Digest]frontend.Index
	files    int
}

func (c *indexCache) get(digest blobs.Digest) frontend.Index {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byDigest[digest]
}

func (c *indexCache) put(digest blobs.Digest, index frontend.Index) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byDigest == nil {
		c.byDigest = map[blobs.Digest]frontend.Index{}
	}
	c.files += len(index) - len(c.byDigest[digest])
	c.byDigest[digest] = index
	for evicted, files := range c.byDigest { // in random order
		if c.files <= maxIndexedFiles {
			break
		}
		c.files -= len(files)
		delete(c.byDigest, evicted)
	}
}

// archive opens its blob for each read, so that slow downloads cannot use up the file
// descriptors that the ledger needs.
type archive struct {
	store  *blobs.Store
	digest blobs.Digest
}

func (a archive) ReadAt(p []byte, offset int64) (int, error) {
	file, err := a.store.Open(a.digest)
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }() // nothing was written
	return file.ReadAt(p, offset)
}

// index returns the index of a front end, once its zip is stored on this node.
func (s *Site) index(ctx context.Context, digest blobs.Digest) (frontend.Index, error) {
	if index := s.indexes.get(digest); index != nil && s.Blobs.Has(digest) {
		return index, nil
	}
	index, err, _ := s.indexes.loading.Do(digest.String(), func() (any, error) { return s.load(ctx, digest) })
	return index.(frontend.Index), err
}

// load indexes a zip, after replacing it from another node if it is missing or corrupt.
func (s *Site) load(ctx context.Context, digest blobs.Digest) (frontend.Index, error) {
	if unusable := s.Blobs.Verify(digest); unusable != nil { // a corrupt file has been moved aside
		if err := errors.Join(s.Fetch(ctx, digest), s.Blobs.Verify(digest)); err != nil {
			return nil, errors.Join(unusable, err)
		}
	}
	sizeBytes, err := s.Blobs.Stat(digest)
	if err != nil {
		return nil, err
	}
	index, err := frontend.ReadIndex(archive{s.Blobs, digest}, sizeBytes)
	if err == nil {
		s.indexes.put(digest, index)
	}
	return index, err
}
