//go:build !unix

package filelock

import "os"

const shared, exclusive, noWait, unlock = 0, 0, 0, 0

func flock(*os.File, int) error { return nil }
