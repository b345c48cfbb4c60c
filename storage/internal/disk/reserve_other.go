//go:build !linux

package disk

import (
	"errors"
	"os"
)

// Reserve is supported only on Linux.
func Reserve(*os.File, int64) error { return errors.ErrUnsupported }
