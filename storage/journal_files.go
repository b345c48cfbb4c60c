package storage

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Tree is a folder that a journal lies in. Its files can also be cut: they have the
// method Truncate of an os.File.
type Tree interface {
	FS
	// Folder gives a folder inside; create makes it durably where it is missing. Open and
	// Rename reach its files as "folder/file", and Remove takes it away when it is empty.
	Folder(name string, create bool) (FS, error)
}

// journalDir is a real folder. Sealed segments are read-only there.
type journalDir struct{ disk.Dir }

func (d journalDir) Open(name string, create bool) (File, error) {
	f, err := d.Dir.Open(name, create)
	if !create && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)) {
		return disk.OpenToRead(filepath.Join(string(d.Dir), name))
	}
	return f, err
}

func (d journalDir) Folder(name string, create bool) (FS, error) {
	dir := filepath.Join(string(d.Dir), name)
	if !create {
		return disk.Dir(dir), nil
	}
	return disk.Dir(dir), durable.MakeDirs(dir)
}

// openToWrite opens a file that may be sealed.
func (j *Journal) openToWrite(name string) (File, error) {
	f, err := j.files.Open(name, false)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(setMode(f, 0o600), f.Close()); err != nil {
		return nil, err
	}
	return j.files.Open(name, false)
}

// setMode changes who may write a file, where files have that.
func setMode(f File, mode os.FileMode) error {
	if real, ok := f.(interface{ Chmod(os.FileMode) error }); ok {
		return real.Chmod(mode)
	}
	return nil
}

func truncate(f File, size int64) error {
	if real, ok := f.(interface{ Truncate(int64) error }); ok {
		return real.Truncate(size)
	}
	return errors.ErrUnsupported
}

// bytesOf reads a whole file.
func bytesOf(f File) ([]byte, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, err
	}
	return b, nil
}

func (j *Journal) readFile(name string) ([]byte, error) {
	f, err := j.files.Open(name, false)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read
	return bytesOf(f)
}

// tempMark is in the name of a file that is to take another's place.
const tempMark = ".tmp-"

// writeFile replaces a file durably, and waits for room where the disk is full.
func (j *Journal) writeFile(name string, b []byte) error {
	temp := "." + name + tempMark + "new"
	return disk.WhenFull(j.abandoned, func() error {
		f, err := j.create(temp)
		if err == nil {
			_, err = f.WriteAt(b, 0)
			err = j.keep(f, err, temp, name)
		}
		return err
	})
}

// create makes a file, also where an earlier one of that name was never finished.
func (j *Journal) create(name string) (File, error) {
	f, err := j.files.Open(name, true)
	if errors.Is(err, fs.ErrExist) {
		if err = j.files.Remove(name); err == nil {
			f, err = j.files.Open(name, true)
		}
	}
	return f, err
}

// keep closes a written file and gives it its name, durably, or removes it.
func (j *Journal) keep(f File, err error, temp, name string) error {
	if err == nil {
		err = j.fsync(f.Sync)
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = j.files.Rename(temp, name)
	}
	if err != nil {
		_ = j.files.Remove(temp)
		return err
	}
	return j.syncNames(path.Dir(name))
}

// syncNames makes the names in the journal's folder durable, ".", or in one inside.
func (j *Journal) syncNames(folder string) error {
	if folder == "." {
		return j.fsync(j.files.SyncDir)
	}
	inside, err := j.files.Folder(folder, false)
	if err != nil {
		return err
	}
	return j.fsync(inside.SyncDir)
}

// drop removes a folder inside with all its files.
func (j *Journal) drop(folder string) error {
	inside, err := j.files.Folder(folder, false)
	if err != nil {
		return err
	}
	names, err := inside.List()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range names {
		err = errors.Join(err, inside.Remove(name))
	}
	if err != nil {
		return err
	}
	return j.files.Remove(folder)
}

// stream reads a file from its begin.
type stream struct {
	io.Reader
	io.Closer
}

func streamOf(f File) (stream, error) {
	size, err := f.Size()
	return stream{io.NewSectionReader(f, 0, size), f}, err
}
