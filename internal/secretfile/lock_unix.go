//go:build unix

package secretfile

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// lockFolder has the writers in a file's folder take turns, so that Rewrap never puts an old
// key over one that a running node has just written. A file system without locks goes without.
func lockFolder(path string) (unlock func()) {
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return func() {} // writing says what is wrong
	}
	_ = unix.Flock(int(folder.Fd()), unix.LOCK_EX)
	return func() { _ = folder.Close() }
}
