package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/util/objectstore"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// dirArchive is the [SegmentArchive] for JournalConfig.Archive: plain files in a directory.
type dirArchive struct {
	dir  string
	sync func(*os.File) error
}

func (a dirArchive) String() string { return a.dir }

func (a dirArchive) Put(ctx context.Context, ref SegmentRef, data []byte) error {
	store := objectstore.Dir{Root: filepath.Dir(a.dir), Private: true, Sync: a.sync}
	return store.Put(ctx, filepath.Base(a.dir)+"/"+ref.ArchiveName(), bytes.NewReader(data))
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
