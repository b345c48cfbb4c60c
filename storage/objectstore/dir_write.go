package objectstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
)

const (
	// incomingPrefix begins the names of the temporary files in Root.
	incomingPrefix = ".incoming-"
	// abandonedAfter is the time without a write after which a temporary file is
	// assumed to belong to a process that crashed.
	abandonedAfter = time.Hour
	// publishAttempts bounds the retries when a concurrent Delete removes the empty
	// directory that an object is about to be moved into.
	publishAttempts = 5
)

// Put implements [Store].
func (d Dir) Put(ctx context.Context, name string, r io.Reader) error {
	return d.write(ctx, name, r, durable.Rename)
}

// Create implements [Exclusive]. The file system must support hard links.
func (d Dir) Create(ctx context.Context, name string, data []byte) error {
	return d.write(ctx, name, bytes.NewReader(data), func(from, to string, _ durable.SyncFunc) error {
		err := os.Link(from, to)
		if errors.Is(err, fs.ErrExist) {
			err = ErrExists
		} else if err != nil {
			return err
		}
		// An existing file is synced too, because its writer may have been killed first.
		return cmp.Or(durable.SyncDir(filepath.Dir(to)), err)
	})
}

// write fills a temporary file, and calls publish to give it its name.
func (d Dir) write(ctx context.Context, name string, r io.Reader, publish func(from, to string, sync durable.SyncFunc) error) error {
	file, err := d.path(ctx, name)
	if err != nil {
		return err
	}
	dirMode, err := d.rootMode()
	if err != nil {
		return err
	}
	if d.Private {
		dirMode = 0o700
	}
	if d.Sync == nil {
		d.Sync = (*os.File).Sync
	}
	temporary, err := os.CreateTemp(d.Root, incomingPrefix+"*")
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	defer func() { _ = os.Remove(temporary.Name()) }() // fails harmlessly after the rename
	d.removeAbandoned(temporary)
	if _, err = io.Copy(temporary, contextReader{ctx.Err, r}); err == nil {
		_ = temporary.Chmod(dirMode & 0o444) // some network file systems have no permissions
		err = d.Sync(temporary)
	}
	if err = errors.Join(err, temporary.Close()); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	for range publishAttempts {
		// A caller that has given up may have stored a newer object since.
		if err = cmp.Or(d.makeParents(name, dirMode), ctx.Err()); err == nil {
			err = publish(temporary.Name(), file, d.Sync)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

// makeParents creates the directories of an object. It also syncs those that exist,
// because the process that created them may have been killed before doing so.
func (d Dir) makeParents(name string, mode fs.FileMode) error {
	parts, parent := strings.Split(name, "/"), d.Root
	for _, part := range parts[:len(parts)-1] {
		dir := filepath.Join(parent, part)
		if err := os.Mkdir(dir, mode.Perm()); err == nil {
			_ = os.Chmod(dir, mode) // overrides the umask, where the file system allows it
		} else if !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := durable.SyncDir(parent); err != nil {
			return err
		}
		parent = dir
	}
	return nil
}

// removeAbandoned deletes old temporary files. It measures their age against a file that
// was just created, because a file server's clock can differ from this host's. Errors are
// ignored, since the next Put tries again.
func (d Dir) removeAbandoned(fresh *os.File) {
	now, err := fresh.Stat()
	if err != nil {
		return
	}
	entries, _ := os.ReadDir(d.Root)
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), incomingPrefix) {
			continue
		}
		if info, err := entry.Info(); err == nil && now.ModTime().Sub(info.ModTime()) > abandonedAfter {
			_ = os.Remove(filepath.Join(d.Root, entry.Name()))
		}
	}
}

// Delete implements [Store]. It also removes the directories that become empty.
func (d Dir) Delete(ctx context.Context, name string) error {
	file, err := d.path(ctx, name)
	if err != nil {
		return err
	}
	if err := d.classify(file, os.Remove(file)); err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	removeEmptyParents(name, file)
	return nil
}

func removeEmptyParents(name, file string) {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		file = filepath.Dir(file)
		// os.Remove would unlink a symbolic link even if its directory has content.
		if info, _ := os.Lstat(file); info == nil || !info.IsDir() || os.Remove(file) != nil {
			break
		}
	}
}

// contextReader stops a copy when its context is done.
type contextReader struct {
	contextErr func() error
	r          io.Reader
}

func (c contextReader) Read(b []byte) (int, error) {
	if err := c.contextErr(); err != nil {
		return 0, err
	}
	return c.r.Read(b)
}
