package journal

import (
	"errors"
	"io/fs"
)

// v0.2.0 wrote no inventory, because it indexed a segment only once that was archived. Such a
// journal opens with an empty inventory, which means the same. The first call of saveInventory
// stores it atomically, and the file then shows that this migration is done.

// precedesInventory reports whether readErr means that the journal has never had an inventory. An
// index that names no archive is newer than v0.2.0, so its inventory has been lost.
func (ss *segmentStore) precedesInventory(readErr error) bool {
	return errors.Is(readErr, fs.ErrNotExist) && ss.index.archiveLocation() != noArchive
}
