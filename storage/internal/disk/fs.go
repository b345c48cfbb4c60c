package disk

import (
	"io"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
)

// FS is a directory of log segments or snapshots. A create, rename or remove is
// durable only after SyncDir returns. A file's content is durable only after its Sync
// returns.
type FS interface {
	// List returns the names in the directory, in any order.
	List() ([]string, error)
	// Open opens a file for reading and writing. If create is set, it creates an empty
	// file and fails if the file exists.
	Open(name string, create bool) (File, error)
	Rename(from, to string) error
	Remove(name string) error
	SyncDir() error
}

// File is an open file of an FS. A write beyond its end extends it.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Size() (int64, error)
	// Sync makes the bytes and the size durable.
	Sync() error
}

// Dir implements FS with an operating system directory.
type Dir string

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

func (d Dir) List() ([]string, error) {
	entries, err := os.ReadDir(string(d))
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

func (d Dir) Open(name string, create bool) (File, error) {
	flag := os.O_RDWR
	if create {
		flag |= os.O_CREATE | os.O_EXCL
	}
	f, err := os.OpenFile(d.path(name), flag, 0o600)
	if err != nil {
		return nil, err
	}
	return diskFile{f}, nil
}

func (d Dir) Rename(from, to string) error { return os.Rename(d.path(from), d.path(to)) }
func (d Dir) Remove(name string) error     { return os.Remove(d.path(name)) }
func (d Dir) SyncDir() error               { return durable.SyncDir(string(d)) }

type diskFile struct{ *os.File }

// OpenToRead opens a file read-only.
func OpenToRead(path string) (File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	return diskFile{f}, nil
}

func (f diskFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f diskFile) Sync() error { return datasync(f.File) }

// Tree is an FS with subdirectories, as a journal needs. Its files must also have a
// Truncate method like that of os.File.
type Tree interface {
	FS
	// Subdirectory returns a directory in this one. If create is set, a missing one is created
	// durably. The parent's Open and Rename accept paths such as "subdir/file", and
	// its Remove deletes an empty subdirectory.
	Subdirectory(name string, create bool) (FS, error)
}
