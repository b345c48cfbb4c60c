package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// dirArchive is the [PackArchive] for Config.Archive: plain files in a directory.
type dirArchive struct {
	dir  string
	sync func(*os.File) error
	// reading ends with Journal.StopReadingArchive.
	reading context.Context
}

// readArchive runs a read that ends with ctx or a.reading, even if the mount hangs.
func readArchive[T any](ctx context.Context, a dirArchive, read func() (T, error)) (T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(a.reading, cancel)()
	return stall.Call(ctx, filepath.Dir(a.dir), read)
}

// StopReadingArchive ends the reads that wait for a hanging Config.Archive, now and later. A
// server calls it before it waits for its requests.
func (j *Journal) StopReadingArchive() { j.stopReading() }

func (a dirArchive) String() string { return a.dir }

// store returns the directory that all shards share, and a file's name in it.
func (a dirArchive) store(name string) (objectstore.Store, string) {
	return objectstore.Dir{Root: filepath.Dir(a.dir), Private: true, Sync: a.sync}.Detached(), filepath.Base(a.dir) + "/" + name
}

func (a dirArchive) Put(ctx context.Context, ref SegmentRef, data []byte) error {
	store, name := a.store(ref.ArchiveName())
	return store.Put(ctx, name, bytes.NewReader(data))
}

func (a dirArchive) PutPack(ctx context.Context, name string, r io.Reader, _ []int) error {
	store, name := a.store(name)
	return store.Put(ctx, name, r)
}

func (a dirArchive) Remove(ctx context.Context, ref SegmentRef) error {
	return a.Delete(ctx, ref.ArchiveName())
}

func (a dirArchive) Delete(ctx context.Context, name string) error {
	store, name := a.store(name)
	return store.Delete(ctx, name)
}

func (a dirArchive) ReadPack(ctx context.Context, name string, parts PackSpan) ([]byte, error) {
	name = filepath.Join(a.dir, filepath.FromSlash(name))
	return readArchive(ctx, a, func() ([]byte, error) {
		f, err := disk.OpenToRead(name)
		if err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }() // nothing was written
		return readParts(f, name, parts)
	})
}

func (a dirArchive) ListRemovable(ctx context.Context, dir string) ([]string, error) {
	return a.List(ctx, dir)
}

func (a dirArchive) Open(ctx context.Context, ref SegmentRef) (ArchivedSegment, error) {
	f, err := readArchive(ctx, a, func() (ArchivedSegment, error) {
		return disk.OpenToRead(filepath.Join(a.dir, filepath.FromSlash(ref.ArchiveName())))
	})
	if err != nil {
		return nil, err
	}
	return mountedSegment{a, f}, nil
}

// mountedSegment is an open file of a dirArchive, whose mount can hang at any read.
type mountedSegment struct {
	archive dirArchive
	file    ArchivedSegment
}

func useSegment[T any](s mountedSegment, use func() (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(context.Background(), transferTimeout)
	defer cancel()
	value, err := readArchive(ctx, s.archive, use)
	if errors.Is(err, stall.ErrHangs) {
		err = fmt.Errorf("%w: %w", ErrArchived, err) // the segment is not corrupt
	}
	return value, err
}

func (s mountedSegment) ReadAt(b []byte, offset int64) (int, error) {
	own := make([]byte, len(b))
	n, err := useSegment(s, func() (int, error) { return s.file.ReadAt(own, offset) })
	return copy(b, own[:n]), err
}

func (s mountedSegment) Size() (int64, error) { return useSegment(s, s.file.Size) }

func (s mountedSegment) Close() error {
	_, err := useSegment(s, func() (any, error) { return nil, s.file.Close() })
	return err
}

func (a dirArchive) List(ctx context.Context, dir string) ([]string, error) {
	names, err := readArchive(ctx, a, disk.Dir(filepath.Join(a.dir, dir)).List)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return names, err
}

func (a dirArchive) Available(ctx context.Context, used bool) error {
	root := a.dir
	if !used {
		root = filepath.Dir(root) // the shard's subdirectory may not exist yet
	}
	if _, err := readArchive(ctx, a, func() (fs.FileInfo, error) { return os.Stat(root) }); err != nil {
		return fmt.Errorf("is it mounted?: %w", err)
	}
	return nil
}
