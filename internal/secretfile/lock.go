package secretfile

import (
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/filelock"
)

// lockFolder locks the directory that contains path, so that Rewrap cannot overwrite a
// key that a running node has just written. If the file system does not support locks,
// it proceeds without one.
func lockFolder(path string) (unlock func()) {
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return func() {} // the write will report the error
	}
	_ = filelock.Lock(folder)
	return func() { _ = folder.Close() }
}
