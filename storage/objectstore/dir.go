package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Dir is a [Store] in a directory on a local disk or on mounted storage.
type Dir struct {
	// Root must exist. Dir never creates it, because that would fill the local disk
	// while the storage is not mounted.
	Root string
	// Private makes new objects readable by their owner only. Otherwise they get the
	// permissions of Root, so that several users can share the store.
	Private bool
	// Sync flushes a new object and its directory. The default is [os.File.Sync].
	Sync func(*os.File) error
}

func (d Dir) String() string { return d.Root }

// Close implements [Store].
func (Dir) Close() error { return nil }

// rootMode returns the permissions of Root, or an error if it is not available.
func (d Dir) rootMode() (fs.FileMode, error) {
	info, err := os.Stat(d.Root)
	if err != nil {
		return 0, fmt.Errorf("the directory is not available; create or mount it: %s", err) //nolint:errorlint // ErrNotExist would be mistaken for a missing object
	}
	if !info.IsDir() {
		return 0, fmt.Errorf("%s is not a directory", d.Root)
	}
	return info.Mode() & (fs.ModePerm | fs.ModeSetgid), nil
}

func (d Dir) path(ctx context.Context, name string) (string, error) {
	return filepath.Join(d.Root, filepath.FromSlash(name)), errors.Join(ctx.Err(), CheckName(name))
}

// classify turns a missing file into ErrNotFound, provided that Root exists.
func (d Dir) classify(file string, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := d.rootMode(); err != nil {
		return err
	}
	return fmt.Errorf("%s: %w", file, ErrNotFound)
}

// Get implements [Store].
func (d Dir) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	f, err := d.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Open is like Get, but allows random access.
func (d Dir) Open(ctx context.Context, name string) (*os.File, error) {
	file, err := d.path(ctx, name)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(file)
	return f, d.classify(file, err)
}

// ReadRange implements [Ranged].
func (d Dir) ReadRange(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	f, err := d.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read
	b := make([]byte, length)
	n, err := f.ReadAt(b, offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b[:n], err
}

// Stat implements [Store].
func (d Dir) Stat(ctx context.Context, name string) (Object, error) {
	file, err := d.path(ctx, name)
	if err != nil {
		return Object{}, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return Object{}, d.classify(file, err)
	}
	return Object{Name: name, Size: info.Size(), Modified: info.ModTime()}, nil
}

// List implements [Store].
func (d Dir) List(ctx context.Context, prefix, after string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		dir, _ := path.Split(prefix)
		d.walk(ctx, dir, prefix, after, yield)
	}
}

// walk lists the objects below dir and reports whether the listing should continue.
func (d Dir) walk(ctx context.Context, dir, prefix, after string, yield func(Object, error) bool) bool {
	names, err := d.entries(ctx, dir)
	if err != nil {
		yield(Object{}, err)
		return false
	}
	for _, name := range names {
		switch name = dir + name; {
		case !strings.HasPrefix(name, prefix):
		case strings.HasSuffix(name, "/"):
			if (name > after || strings.HasPrefix(after, name)) && !d.walk(ctx, name, prefix, after, yield) {
				return false
			}
		case name > after:
			object, err := d.Stat(ctx, name)
			if errors.Is(err, ErrNotFound) {
				continue // deleted since the directory was read
			}
			if !yield(object, err) || err != nil {
				return false
			}
		}
	}
	return true
}

// entries returns the sorted names in dir. The names of directories end with a slash.
func (d Dir) entries(ctx context.Context, dir string) ([]string, error) {
	file, err := d.Root, ctx.Err()
	if dir != "" {
		file, err = d.path(ctx, strings.TrimSuffix(dir, "/"))
	}
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(file)
	if err = d.classify(file, err); err != nil && !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	var names []string
	for _, entry := range entries {
		switch name := entry.Name(); {
		case CheckName(name) != nil || name == "lost+found":
		case entry.IsDir():
			names = append(names, name+"/")
		default:
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// Dirs implements [Store].
func (d Dir) Dirs(ctx context.Context, prefix string) (dirs []string, err error) {
	names, err := d.entries(ctx, prefix)
	for _, name := range names {
		if dir, ok := strings.CutSuffix(name, "/"); ok {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return dirs, err
}
