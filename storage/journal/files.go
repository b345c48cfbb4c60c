package journal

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

// journalDir implements Tree with an operating system directory, in which sealed
// segments are read-only.
type journalDir struct{ disk.Dir }

func (d journalDir) Open(name string, create bool) (disk.File, error) {
	f, err := d.Dir.Open(name, create)
	if !create && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)) {
		return disk.OpenToRead(filepath.Join(string(d.Dir), name))
	}
	return f, err
}

func (d journalDir) Subdirectory(name string, create bool) (disk.FS, error) {
	dir := filepath.Join(string(d.Dir), name)
	if !create {
		return disk.Dir(dir), nil
	}
	return disk.Dir(dir), durable.MakeDirs(dir)
}

// journalFiles reads and writes the files in a journal's directory. It remembers nothing about
// them, and its callers hold the lock that guards each file.
type journalFiles struct {
	disk.Tree
	shape     segmentShape
	status    *journalStatus
	fsyncHook disk.CommitFunc
	abandoned chan struct{}
}

// openToWrite makes a possibly read-only segment writable and opens it.
func (jf *journalFiles) openToWrite(name string) (disk.File, error) {
	f, err := jf.Open(name, false)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(setMode(f, 0o600), f.Close()); err != nil {
		return nil, err
	}
	return jf.Open(name, false)
}

// setMode changes a file's permissions if its implementation supports that.
func setMode(f disk.File, mode os.FileMode) error {
	if real, ok := f.(interface{ Chmod(os.FileMode) error }); ok {
		return real.Chmod(mode)
	}
	return nil
}

func truncate(f disk.File, size int64) error {
	if real, ok := f.(interface{ Truncate(int64) error }); ok {
		return real.Truncate(size)
	}
	return errors.ErrUnsupported
}

// bytesOf reads a whole file.
func bytesOf(f ArchivedSegment) ([]byte, error) {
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

func (jf *journalFiles) readFile(name string) ([]byte, error) {
	return readAndClose(jf.Open(name, false))
}

// readAndClose reads the whole file that a function has just opened, or returns its error.
func readAndClose(f ArchivedSegment, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	return bytesOf(f)
}

// tempMark identifies the temporary files of atomic writes.
const tempMark = ".tmp-"

// writeFile replaces a file atomically and durably. It waits for space if the disk is
// full.
func (jf *journalFiles) writeFile(name string, b []byte) error {
	temp := "." + name + tempMark + "new"
	return jf.whenFull(func() error {
		f, err := jf.create(temp)
		if err == nil {
			_, err = f.WriteAt(b, 0)
			err = jf.keep(f, err, temp, name)
		}
		return err
	})
}

// create creates an empty file, replacing any leftover file with that name.
func (jf *journalFiles) create(name string) (disk.File, error) {
	f, err := jf.Open(name, true)
	if errors.Is(err, fs.ErrExist) {
		if err = jf.Remove(name); err == nil {
			f, err = jf.Open(name, true)
		}
	}
	return f, err
}

// keep syncs and closes f and durably renames it from temp to name. If err is not nil
// or a step fails, it removes temp.
func (jf *journalFiles) keep(f disk.File, err error, temp, name string) error {
	if err == nil {
		err = jf.fsync(f.Sync)
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = jf.Rename(temp, name)
	}
	if err != nil {
		_ = jf.Remove(temp)
		return err
	}
	return jf.syncNames(path.Dir(name))
}

// syncNames syncs a subdirectory, or the journal's own directory for ".".
func (jf *journalFiles) syncNames(folder string) error {
	if folder == "." {
		return jf.fsync(jf.SyncDir)
	}
	inside, err := jf.Subdirectory(folder, false)
	if err != nil {
		return err
	}
	return jf.fsync(inside.SyncDir)
}

// drop removes a subdirectory and its files.
func (jf *journalFiles) drop(folder string) error {
	inside, err := jf.Subdirectory(folder, false)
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
	return jf.Remove(folder)
}

// stream reads a file sequentially from the start.
type stream struct {
	io.Reader
	io.Closer
}

func streamOf(f ArchivedSegment) (stream, error) {
	size, err := f.Size()
	return stream{io.NewSectionReader(f, 0, size), f}, err
}

// removeFile removes a file if it exists.
func (jf *journalFiles) removeFile(name string) error {
	if err := jf.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// readPart reads part of a file. Bytes that are absent or unreadable are returned as zeros.
func (jf *journalFiles) readPart(name string, at int64, n uint64) (b []byte, fileSize int64, err error) {
	b = make([]byte, n)
	f, err := jf.Open(name, false)
	if err == nil {
		if fileSize, err = f.Size(); err == nil && at < fileSize {
			_, err = f.ReadAt(b[:min(int64(n), fileSize-at)], at)
		}
		_ = f.Close() // nothing was written
	}
	if disk.IsDataLoss(err) {
		err = nil
	}
	return b, fileSize, err
}

// writeAt writes b at the given offset, and waits for space if the disk is full.
func (jf *journalFiles) writeAt(f io.WriterAt, b []byte, at int64) error {
	return jf.whenFull(func() error {
		_, err := f.WriteAt(b, at)
		return err
	})
}

// whenFull calls write, and retries it for a while if the disk is full.
func (jf *journalFiles) whenFull(write func() error) error { return disk.WhenFull(jf.abandoned, write) }

// fsync runs a file or directory sync through the fault injection hook.
func (jf *journalFiles) fsync(sync func() error) error {
	return jf.fsyncHook(jf.abandoned, func() error {
		select {
		case <-jf.abandoned:
			return disk.ErrClosed
		default:
			return sync()
		}
	})
}

// abandon interrupts the waits for disk space, and makes later syncs fail.
func (jf *journalFiles) abandon() { close(jf.abandoned) }
