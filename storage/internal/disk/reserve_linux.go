package disk

import (
	"os"
	"syscall"
)

// Reserve preallocates disk space for the whole file and extends it to at least size
// bytes, so that writes in that range need no more space. Existing content is
// unchanged.
func Reserve(f *os.File, size int64) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	for {
		err = syscall.Fallocate(int(f.Fd()), 0, 0, max(size, info.Size()))
		if err != syscall.EINTR { //nolint:errorlint // an unwrapped errno
			return os.NewSyscallError("fallocate", err)
		}
	}
}
