package datadir

import (
	"fmt"
	"path/filepath"
)

// ArchiveDir returns a shard's directory in the archive, or "" if there is no archive.
// The path omits the cluster ID, because disaster recovery changes that ID and the new
// cluster must still read the old segments. The segments of the old and the new
// cluster are distinguished by their digests.
func ArchiveDir(dir string, shard uint32) string {
	if dir != "" {
		return filepath.Join(dir, fmt.Sprintf("%08x", shard))
	}
	return ""
}
