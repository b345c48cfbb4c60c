package restore

import (
	"errors"
	"os"
	"runtime"

	"github.com/edgereel/edgereel/internal/filelock"
)

// lock fails while another process has the file open from a call to lock.
func lock(path string) (*os.File, error) {
	if runtime.GOOS == "windows" {
		_ = os.Remove(path) // Windows refuses to remove an open file, and the next call then fails
		return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil && errors.Is(filelock.Try(file), filelock.ErrLocked) {
		return nil, errors.Join(errors.New("the directory is locked"), file.Close())
	}
	return file, err
}
