//go:build !linux

package disk

import "errors"

// Free is not supported on this platform.
func Free(string) (free, size uint64, err error) { return 0, 0, errors.ErrUnsupported }
