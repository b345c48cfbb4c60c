package journal

import (
	"bytes"
	"encoding/binary"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const inventoryName = "inventory"

// inventory records where the indexed segments are. It is stored, so that opening a
// journal needs no access to the archive.
type inventory struct {
	// unarchived are the indexed segments that are not known to be in the archive.
	unarchived Ranges
	// corrupt are the sealed segments that were found corrupt or unreadable.
	corrupt Ranges
	// scrubbed is the last sequence number that ScrubArchived has checked.
	scrubbed uint64
}

func (v inventory) encode() []byte {
	return binary.BigEndian.AppendUint64(appendRanges(appendRanges(nil, v.unarchived), v.corrupt), v.scrubbed)
}

// readInventory returns the stored inventory. If the file is corrupt, Repair looks for all segments again.
func (ss *segmentStore) readInventory(indexed uint64) (inventory, error) {
	unsure := inventory{unarchived: Ranges{}.With(Range{1, ss.shape.end(indexed)})}
	raw, err := ss.files.readFile(inventoryName)
	switch {
	case ss.precedesInventory(err):
		return inventory{}, nil
	case err != nil && !disk.IsDataLoss(err):
		return inventory{}, err
	}
	payload, err := disk.Unseal(inventoryName, raw)
	d := disk.Decoder{Rest: payload}
	if v := (inventory{decodeRanges(&d), decodeRanges(&d), d.Uint64()}); err == nil && d.Finish() == nil {
		ss.savedInventory = payload
		return v, nil
	}
	ss.status.note(0, "discarding the journal's damaged inventory", "shard", ss.shape.shard)
	return unsure, ss.writeInventory(unsure)
}

func (ss *segmentStore) writeInventory(v inventory) error {
	ss.savedInventory = v.encode()
	return ss.files.writeFile(inventoryName, disk.Seal(inventoryName, ss.savedInventory))
}

// saveInventory stores the inventory if it has changed. The caller holds installing.
func (ss *segmentStore) saveInventory() error {
	v := ss.table.inventoryToSave()
	if ss.table.indexedCount() == 0 || bytes.Equal(v.encode(), ss.savedInventory) {
		return nil
	}
	return ss.status.failOn(ss.writeInventory(v))
}
