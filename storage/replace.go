package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/filelock"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// anewName is the lock file of OpenAnew. Its content records the progress. anewBegun
// means that the old store is being moved aside, starting with node.db. anewMoved
// means that the move is complete, but the new store is not yet marked for rejoining.
const (
	anewName  = "anew"
	anewBegun = "begun\n"
	anewMoved = "moved\n"
)

// BegunAnew reports whether a call to OpenAnew was interrupted. If so, OpenAnew must
// complete before Open may be called.
func BegunAnew(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, anewName))
	return err == nil && info.Size() > 0
}

// OpenAnew replaces a corrupt store with an empty one and opens it. It moves the old
// votes, logs and snapshots to a directory whose path it returns as kept. Journals and
// blobs stay in place, because they can be verified by their digests.
//
// note must record in the new store that the node has to rejoin its groups as a new
// member (PROTOCOL 22). If the process exits before note returns, the next start must
// call OpenAnew again. If the store is not corrupt, it is opened unchanged and kept is
// empty.
func OpenAnew(cfg Config, note func(*Store) error) (s *Store, kept string, err error) {
	if cfg.LogFS != nil {
		return nil, "", errors.New("replace damaged store: the log is not in the data directory")
	}
	lock, err := lockAnew(filepath.Join(cfg.Dir, anewName))
	if err != nil {
		return nil, "", fmt.Errorf("replace damaged store in %s: %w", cfg.Dir, err)
	}
	defer func() { _ = lock.Close() }() // every write to it is already synced
	stage, err := os.ReadFile(lock.Name())
	if err != nil {
		return nil, "", fmt.Errorf("replace damaged store in %s: %w", cfg.Dir, err)
	}
	moved := string(stage) == anewMoved
	if _, err := os.Stat(filepath.Join(cfg.Dir, nodeFileName)); len(stage) == 0 || err == nil && !moved {
		// Try again first: a transient I/O error can look like corruption.
		if s, err = Open(cfg); err == nil || !IsDamage(err) {
			return s, "", errors.Join(err, os.Remove(lock.Name()))
		}
	}
	if kept, err = moveStore(cfg.Dir, lock, moved); err != nil {
		return nil, "", fmt.Errorf("replace damaged store in %s: %w", cfg.Dir, err)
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
		return nil, kept, errors.Join(fmt.Errorf("replace damaged store in %s: %w", cfg.Dir, err), s.Close())
	}
	return s, kept, nil
}

// lockAnew opens and exclusively locks the lock file, so that only one process can
// replace the store.
func lockAnew(path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return nil, err
		}
		err = filelock.Try(f)
		if errors.Is(err, filelock.ErrLocked) {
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
		_ = f.Close() // another process finished and removed the file, so retry
	}
}

// moveStore moves node.db, the log and the snapshots into a new subdirectory. again
// means that this store is itself the replacement from an interrupted OpenAnew.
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
		kept = filepath.Join(dir, disk.DamagedName, fmt.Sprint(n))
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
