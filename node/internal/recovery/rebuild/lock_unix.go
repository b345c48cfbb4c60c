//go:build unix

package rebuild

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/edgereel/edgereel/storage"
)

// Lock locks a data directory. Take an exclusive lock to rebuild the directory, and a
// shared lock while opening its store. The store has a lock of its own, but that lock
// is on a file that Finish replaces, so it cannot protect a rebuild.
//
// Lock does nothing if the directory is missing or its filesystem cannot lock
// directories.
func Lock(data string, exclusive bool) (unlock func(), err error) {
	dir, err := os.Open(data)
	if err != nil {
		return func() {}, nil //nolint:nilerr // opening the store creates the directory or reports the problem
	}
	how := syscall.LOCK_SH
	if exclusive {
		how = syscall.LOCK_EX
	}
	if errors.Is(syscall.Flock(int(dir.Fd()), how|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		return nil, errors.Join(fmt.Errorf("%w: %s is being recovered or opened; wait for that process", storage.ErrLocked, data), dir.Close())
	}
	return func() {
		_ = syscall.Flock(int(dir.Fd()), syscall.LOCK_UN) // Close alone would not unlock if a forked child shares the descriptor
		_ = dir.Close()
	}, nil
}
