package disk

import (
	"errors"
	"os"
	"syscall"
)

// datasync uses fdatasync, which does not flush timestamps. For a preallocated file
// this avoids a file system journal write.
func datasync(f *os.File) error {
	for {
		err := syscall.Fdatasync(int(f.Fd()))
		if errors.Is(err, syscall.EINTR) {
			continue // the sync was interrupted rather than failed, so retrying is safe
		}
		return os.NewSyscallError("fdatasync", err)
	}
}
