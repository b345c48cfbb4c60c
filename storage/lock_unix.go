//go:build unix

package storage

import (
	"errors"
	"os"
	"syscall"
)

// tryLock tries to take the file's advisory lock, so that the file can be verified
// under the lock before bbolt maps it. bbolt later takes the same lock, which succeeds
// because it uses the same file handle.
func tryLock(f *os.File) (bool, error) {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
