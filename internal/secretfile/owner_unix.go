//go:build unix

package secretfile

import (
	"io/fs"
	"syscall"
)

// OwnerOf returns the ID of the user who owns a file.
func OwnerOf(info fs.FileInfo) (user int, known bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, false
	}
	return int(stat.Uid), true
}
