package gamesite

import (
	"context"
	"errors"
	"os"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/edgereel/edgereel/internal/frontend"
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

// open returns a front end's zip, which the caller must close, and its index.
func (s *Site) open(ctx context.Context, digest blobs.Digest) (*os.File, frontend.Index, error) {
	if index := s.indexes.get(digest); index != nil {
		if archive, err := s.Blobs.Open(digest); err == nil {
			return archive, index, nil
		}
	}
	index, err, _ := s.indexes.loading.Do(digest.String(), func() (any, error) { return s.load(ctx, digest) })
	if err != nil {
		return nil, nil, err
	}
	archive, err := s.Blobs.Open(digest)
	return archive, index.(frontend.Index), err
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
	archive, err := s.Blobs.Open(digest)
	if err != nil {
		return nil, err
	}
	index, err := frontend.ReadIndex(archive, sizeBytes)
	if err = errors.Join(err, archive.Close()); err == nil {
		s.indexes.put(digest, index)
	}
	return index, err
}
