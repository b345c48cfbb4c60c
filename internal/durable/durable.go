// Package durable creates and replaces files so that a crash or power loss leaves
// either the old content or the new content, never a part of either.
package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// SyncFunc flushes an open file or directory to disk.
type SyncFunc func(*os.File) error

// WriteFile atomically replaces path with data. The new content is on disk when
// WriteFile returns nil.
func WriteFile(path string, data []byte, mode os.FileMode) error {
	return Write(path, mode, content(data))
}

// Write is like WriteFile, but fill produces the content. If fill fails, path is
// unchanged and Write returns fill's error.
func Write(path string, mode os.FileMode, fill func(*os.File) error) error {
	return write(path, mode, fill, os.Rename, (*os.File).Sync)
}

// CreateFile is like WriteFile, but fails with [fs.ErrExist] if path exists.
func CreateFile(path string, data []byte, mode os.FileMode) error {
	return write(path, mode, content(data), os.Link, (*os.File).Sync)
}

func content(data []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(data)
		return err
	}
}

// write fills and syncs a temporary file, calls publish to give it its final name,
// and syncs the directory.
func write(path string, mode os.FileMode, fill func(*os.File) error, publish func(from, to string) error, fsync SyncFunc) error {
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".tmp-*")
	if err != nil {
		return fmt.Errorf("create temporary file: %w", err)
	}
	if err = fill(f); err == nil {
		err = errors.Join(f.Chmod(mode), fsync(f))
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = publish(f.Name(), path)
	}
	_ = os.Remove(f.Name()) // a successful rename has already removed this name
	if err != nil {
		return err
	}
	return syncDir(filepath.Dir(path), fsync)
}

// SyncDir flushes the entries of dir to disk.
func SyncDir(dir string) error { return syncDir(dir, (*os.File).Sync) }

func syncDir(dir string, fsync SyncFunc) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory.
	}
	d, err := os.Open(dir)
	if err == nil {
		err = errors.Join(fsync(d), d.Close())
	}
	if err != nil {
		return fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return nil
}

// Rename renames a file that is already synced, and syncs its directory.
func Rename(from, to string, fsync SyncFunc) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return syncDir(filepath.Dir(to), fsync)
}

// MakeDirs creates dir and its parents, and syncs their directory entries. It also
// syncs the entry of an existing dir, because the process that created it may have
// been killed before doing so.
func MakeDirs(dir string) error { return makeDirs(dir, SyncDir) }

func makeDirs(dir string, sync func(string) error) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); err == nil {
		// Ignore errors that mean the parent is inaccessible, read-only or impossible
		// to sync. If we cannot access the parent, an earlier run did not create dir,
		// so there is no unsynced entry of ours.
		if err := sync(parent); err != nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.EROFS) && !errors.Is(err, syscall.EINVAL) {
			return err
		}
		return nil
	}
	if parent != dir {
		if err := makeDirs(parent, sync); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !os.IsExist(err) {
		return fmt.Errorf("create directory: %w", err)
	}
	return sync(parent)
}
