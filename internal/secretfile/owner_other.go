//go:build !unix

package secretfile

import "io/fs"

// ownerOf reports no owner on platforms without Unix file permissions.
func ownerOf(fs.FileInfo) (user int, known bool) { return 0, false }
