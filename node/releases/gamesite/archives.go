package gamesite

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/frontend"
	"github.com/edgereel/edgereel/web/stakeengine"
)

// maxIndexedFiles limits the cached indexes to about 30 MB with typical paths.
const (
	maxIndexedFiles = 1 << 18
	bytesPerFile    = 128
)

// indexed is a verified zip.
type indexed struct {
	index frontend.Index
	// adapterPage has the index.html of a Stake Engine game. It is nil for other front ends.
	adapterPage *frontend.Bundle
	// weight is the memory that it takes, in files of an index.
	weight int
}

// indexCache holds the indexes of verified zips. The mutex guards the fields below it.
type indexCache struct {
	loading singleflight.Group

	mu       sync.Mutex
	byDigest map[blobs.Digest]indexed
	files    int
}

func (c *indexCache) get(digest blobs.Digest) indexed {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byDigest[digest]
}

func (c *indexCache) put(digest blobs.Digest, zip indexed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byDigest == nil {
		c.byDigest = map[blobs.Digest]indexed{}
	}
	c.files += zip.weight - c.byDigest[digest].weight
	c.byDigest[digest] = zip
	for digest, evicted := range c.byDigest { // in random order
		if c.files <= maxIndexedFiles {
			break
		}
		c.files -= evicted.weight
		delete(c.byDigest, digest)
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
func (s *Site) index(ctx context.Context, digest blobs.Digest) (indexed, error) {
	if zip := s.indexes.get(digest); zip.index != nil && s.Blobs.Has(digest) {
		return zip, nil
	}
	zip, err, _ := s.indexes.loading.Do(digest.String(), func() (any, error) { return s.load(ctx, digest) })
	return zip.(indexed), err
}

// load indexes a zip, after replacing it from another node if it is missing or corrupt.
func (s *Site) load(ctx context.Context, digest blobs.Digest) (indexed, error) {
	if unusable := s.Blobs.Verify(digest); unusable != nil { // a corrupt file has been moved aside
		if err := errors.Join(s.Fetch(ctx, digest), s.Blobs.Verify(digest)); err != nil {
			return indexed{}, errors.Join(unusable, err)
		}
	}
	sizeBytes, err := s.Blobs.Stat(digest)
	if err != nil {
		return indexed{}, err
	}
	zip, err := readIndexed(archive{s.Blobs, digest}, sizeBytes)
	if err == nil {
		s.indexes.put(digest, zip)
	}
	return zip, err
}

func readIndexed(content io.ReaderAt, sizeBytes int64) (indexed, error) {
	index, err := frontend.ReadIndex(content, sizeBytes)
	if err != nil {
		return indexed{}, err
	}
	page, err := stakeengine.CurrentPage(content, sizeBytes)
	zip := indexed{index: index, weight: len(index) + len(page)/bytesPerFile}
	if page != nil {
		zip.adapterPage = &frontend.Bundle{Archive: bytes.NewReader(page)}
		zip.adapterPage.Index, err = frontend.ReadIndex(zip.adapterPage.Archive, int64(len(page)))
	}
	return zip, err
}
