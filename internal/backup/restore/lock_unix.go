//go:build unix

package restore

import (
	"errors"
	"os"
	"syscall"
)

// lock fails while another process has the file open from a call to lock.
func lock(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil && errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		return nil, errors.Join(errors.New("the directory is locked"), file.Close())
	}
	return file, err
}
