package rebuild

import (
	"errors"
	"fmt"
	"os"

	"github.com/edgereel/edgereel/internal/filelock"
	"github.com/edgereel/edgereel/storage"
)

// Lock locks a data directory. Take an exclusive lock to rebuild the directory, and a
// shared lock while opening its store. The store has a lock of its own, but that lock
// is on a file that Finish replaces, so it cannot protect a rebuild.
//
// Lock does nothing if the directory is missing or its filesystem cannot lock
// directories. On Windows an open store is still protected, because its files cannot
// be renamed.
func Lock(data string, exclusive bool) (unlock func(), err error) {
	dir, err := os.Open(data)
	if err != nil {
		return func() {}, nil //nolint:nilerr // opening the store creates the directory or reports the problem
	}
	try := filelock.TryShared
	if exclusive {
		try = filelock.Try
	}
	if errors.Is(try(dir), filelock.ErrLocked) {
		return nil, errors.Join(fmt.Errorf("%w: %s is being recovered or opened; wait for that process", storage.ErrLocked, data), dir.Close())
	}
	return func() {
		_ = filelock.Unlock(dir)
		_ = dir.Close()
	}, nil
}
