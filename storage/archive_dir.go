package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/util/objectstore"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// dirArchive is the [PackArchive] for JournalConfig.Archive: plain files in a directory.
type dirArchive struct {
	dir  string
	sync func(*os.File) error
}

func (a dirArchive) String() string { return a.dir }

// store returns the directory that all shards share, and a file's name in it.
func (a dirArchive) store(name string) (objectstore.Dir, string) {
	return objectstore.Dir{Root: filepath.Dir(a.dir), Private: true, Sync: a.sync}, filepath.Base(a.dir) + "/" + name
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

func (a dirArchive) ReadPack(_ context.Context, name string, parts PackSpan) ([]byte, error) {
	name = filepath.Join(a.dir, filepath.FromSlash(name))
	f, err := disk.OpenToRead(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	return readParts(f, name, parts)
}

func (a dirArchive) ListRemovable(ctx context.Context, dir string) ([]string, error) {
	return a.List(ctx, dir)
}

func (a dirArchive) Open(_ context.Context, ref SegmentRef) (ArchivedSegment, error) {
	return disk.OpenToRead(filepath.Join(a.dir, filepath.FromSlash(ref.ArchiveName())))
}

func (a dirArchive) List(_ context.Context, dir string) ([]string, error) {
	names, err := disk.Dir(filepath.Join(a.dir, dir)).List()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return names, err
}

func (a dirArchive) Available(_ context.Context, used bool) error {
	root := a.dir
	if !used {
		root = filepath.Dir(root) // the shard's subdirectory may not exist yet
	}
	if _, err := os.Stat(root); err != nil {
		return fmt.Errorf("is it mounted?: %w", err)
	}
	return nil
}
