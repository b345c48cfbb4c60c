package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/edgereel/edgereel/internal/durable"
)

// anewName is a file that is locked while a store begins anew. It says how far that is: the
// old store is being moved away, its node file first, or it is gone and the new one has not
// been noted yet.
const (
	anewName  = "anew"
	anewBegun = "begun\n"
	anewMoved = "moved\n"
)

// IsDamage says whether an error is one of stored bytes that are not what was written,
// or cannot be read.
func IsDamage(err error) bool {
	var damage *DamageError
	return errors.As(err, &damage) || errors.Is(err, syscall.EIO)
}

// BegunAnew says that an OpenAnew was interrupted: Open must not be called before one has
// ended.
func BegunAnew(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, anewName))
	return err == nil && info.Size() > 0
}

// OpenAnew opens a data folder whose store is damaged with a new, empty one. What the node
// had voted, logged and snapshotted is moved to the folder kept; journals and blobs stay,
// because their digests say what of them is good. note writes into the new store that the
// node has to come back as a new member of its groups (PROTOCOL 22); until it has
// returned the next start must begin anew again. A store that is not damaged is opened as
// it is, and kept is empty.
func OpenAnew(cfg Config, note func(*Store) error) (s *Store, kept string, err error) {
	if cfg.LogFS != nil {
		return nil, "", errors.New("begin anew: the log is not in the data folder")
	}
	lock, err := lockAnew(filepath.Join(cfg.Dir, anewName))
	if err != nil {
		return nil, "", fmt.Errorf("begin anew in %s: %w", cfg.Dir, err)
	}
	defer func() { _ = lock.Close() }() // synced where it matters
	stage, err := os.ReadFile(lock.Name())
	if err != nil {
		return nil, "", fmt.Errorf("begin anew in %s: %w", cfg.Dir, err)
	}
	moved := string(stage) == anewMoved
	if _, err := os.Stat(filepath.Join(cfg.Dir, nodeFileName)); len(stage) == 0 || err == nil && !moved {
		// A disk that was away for a moment has looked like a damaged one.
		if s, err = Open(cfg); err == nil || !IsDamage(err) {
			return s, "", errors.Join(err, os.Remove(lock.Name()))
		}
	}
	if kept, err = moveStore(cfg.Dir, lock, moved); err != nil {
		return nil, "", fmt.Errorf("begin anew in %s: %w", cfg.Dir, err)
	}
	cfg.anew = true
	if s, err = Open(cfg); err != nil {
		return nil, kept, err
	}
	if err = note(s); err == nil {
		err = os.Remove(lock.Name())
	}
	if err == nil {
		err = durable.SyncDir(cfg.Dir)
	}
	if err != nil {
		return nil, kept, errors.Join(fmt.Errorf("begin anew in %s: %w", cfg.Dir, err), s.Close())
	}
	return s, kept, nil
}

// lockAnew gives the one process the file that may begin anew.
func lockAnew(path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return nil, err
		}
		locked, err := tryLock(f)
		if err == nil && !locked {
			err = ErrLocked
		}
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		mine, err := f.Stat()
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		if now, err := os.Stat(path); err == nil && os.SameFile(now, mine) {
			return f, nil
		}
		_ = f.Close() // another process has ended its own meanwhile
	}
}

// moveStore moves all but journals and blobs into a folder of its own. again says that the
// store is one that was made after such a move.
func moveStore(dir string, stage *os.File, again bool) (kept string, err error) {
	note := func(s string) error {
		_, err := stage.WriteAt([]byte(s), 0)
		if err == nil {
			err = stage.Sync()
		}
		return err
	}
	if !again {
		if err = note(anewBegun); err == nil {
			err = durable.SyncDir(dir)
		}
	}
	for n := 1; err == nil; n++ {
		kept = filepath.Join(dir, damagedName, fmt.Sprint(n))
		if _, err = os.Stat(kept); errors.Is(err, fs.ErrNotExist) {
			err = durable.MakeDirs(kept)
			break
		}
	}
	if err != nil {
		return "", err
	}
	for _, name := range []string{nodeFileName, LogDir, snapshotFolder} {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(kept, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		if err := errors.Join(durable.SyncDir(kept), durable.SyncDir(dir)); err != nil {
			return "", err
		}
	}
	return kept, note(anewMoved)
}
