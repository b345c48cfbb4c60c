package durable

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
)

// WriteFileWithUmask is like [WriteFile], but the umask restricts mode, as it does for
// [os.WriteFile].
func WriteFileWithUmask(path string, data []byte, mode os.FileMode) error {
	// Reading the umask would change it for all goroutines, so create an empty file
	// and see which permissions it gets.
	probe, err := os.OpenFile(path+"."+rand.Text(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return fmt.Errorf("create temporary file: %w", err)
	}
	info, err := probe.Stat()
	if err := errors.Join(err, probe.Close(), os.Remove(probe.Name())); err != nil {
		return fmt.Errorf("find the permissions for a new file: %w", err)
	}
	return WriteFile(path, data, info.Mode().Perm())
}
