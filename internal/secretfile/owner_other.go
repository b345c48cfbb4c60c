//go:build !unix

package secretfile

import "io/fs"

// OwnerOf reports no owner on platforms without Unix file permissions.
func OwnerOf(fs.FileInfo) (user int, known bool) { return 0, false }
