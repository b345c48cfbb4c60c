package restore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/backup"
)

// stagingDir holds all files until the restore is complete. Of its content, only downloadsDir
// is of use to a later attempt.
const (
	stagingDir   = "restoring"
	downloadsDir = "downloads"
	clusterDir   = "cluster"
	lockFile     = "lock"
)

// CheckOutput returns an error unless dir is empty, does not exist, or holds an unfinished restore.
func CheckOutput(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if e.Name() != stagingDir || !isStaging(filepath.Join(dir, stagingDir)) {
			return fmt.Errorf("%s is not empty (it contains %s): choose a new directory", dir, e.Name())
		}
	}
	return err
}

// isStaging keeps a restore from clearing a directory that merely has the same name.
func isStaging(dir string) bool {
	entries, err := os.ReadDir(dir)
	_, noLock := os.Stat(filepath.Join(dir, lockFile))
	return err == nil && (len(entries) == 0 || noLock == nil)
}

// staging is the locked stagingDir of an output directory.
type staging struct {
	dir  string
	lock *os.File
}

func openStaging(out string) (s staging, err error) {
	s.dir = filepath.Join(out, stagingDir)
	if err := CheckOutput(out); err != nil {
		return s, err
	}
	if err := errors.Join(durable.MakeDirs(out), os.MkdirAll(s.dir, 0o700)); err != nil {
		return s, err
	}
	if s.lock, err = lock(filepath.Join(s.dir, lockFile)); err != nil {
		return s, fmt.Errorf("another restore may be writing to %s: %w", out, err)
	}
	if err := s.keepOnly(downloadsDir); err != nil {
		return s, errors.Join(err, s.lock.Close())
	}
	return s, nil
}

func (s staging) keepOnly(name string) error {
	entries, err := os.ReadDir(s.dir)
	for _, e := range entries {
		if e.Name() != name && e.Name() != lockFile {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir, e.Name())))
		}
	}
	return err
}

// publish moves the cluster's files to the output directory, which may be a mount point. It
// cleans up first, because an interruption is harmless only until then.
func (s staging) publish() error {
	if err := s.keepOnly(clusterDir); err != nil {
		return err
	}
	from, to := filepath.Join(s.dir, clusterDir), filepath.Dir(s.dir)
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		err = errors.Join(err, os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
	}
	if err = errors.Join(err, durable.SyncDir(to)); err != nil {
		for _, e := range entries {
			err = errors.Join(err, os.RemoveAll(filepath.Join(to, e.Name())))
		}
	}
	return err
}

// close removes everything that is not encrypted, and returns the restore's final error. It keeps
// the downloads of a failed restore, unless one of them may be the cause.
func (s staging) close(failure error) error {
	downloads, _ := os.ReadDir(filepath.Join(s.dir, downloadsDir)) // it may not exist
	if len(downloads) == 0 || errors.Is(failure, backup.ErrCorruptObject) || errors.Is(failure, backup.ErrTruncatedObject) {
		return errors.Join(failure, s.keepOnly(lockFile), s.lock.Close(), os.RemoveAll(s.dir))
	}
	failure = fmt.Errorf("%w (%s keeps the downloads, so repeat the command to continue)", failure, filepath.Dir(s.dir))
	return errors.Join(failure, s.keepOnly(downloadsDir), s.lock.Close())
}
