package blobs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/edgereel/edgereel/storage"
)

// folder is an operating system directory. It uses sync to fsync its files and itself.
type folder struct {
	storage.Dir
	sync func(*os.File) error
}

type file struct {
	*os.File
	sync func(*os.File) error
}

func (f file) Sync() error { return f.sync(f.File) }

func (f file) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Open opens a file for reading and writing, or read-only if writing is not permitted.
func (d folder) Open(name string, create bool) (storage.File, error) {
	path, flag := filepath.Join(string(d.Dir), name), os.O_RDWR
	if create {
		flag |= os.O_CREATE | os.O_EXCL
	}
	f, err := os.OpenFile(path, flag, 0o600)
	if !create && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)) {
		f, err = os.Open(path)
	}
	if err != nil {
		return nil, err
	}
	return file{f, d.sync}, nil
}

func (d folder) SyncDir() error {
	f, err := os.Open(string(d.Dir))
	if err != nil {
		return err
	}
	return errors.Join(d.sync(f), f.Close())
}

func (d folder) Subdirectory(name string, create bool) (storage.FS, error) {
	inside := folder{storage.Dir(filepath.Join(string(d.Dir), name)), d.sync}
	if !create {
		return inside, nil
	}
	if _, err := os.Stat(string(inside.Dir)); !errors.Is(err, fs.ErrNotExist) {
		return inside, err
	}
	if err := os.Mkdir(string(inside.Dir), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return inside, d.SyncDir()
}
