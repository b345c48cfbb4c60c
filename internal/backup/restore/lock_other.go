//go:build !unix

package restore

import "os"

// lock fails while another process has the file open, because Windows then refuses to remove it.
func lock(path string) (*os.File, error) {
	_ = os.Remove(path) // the next call reports a failure
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}
