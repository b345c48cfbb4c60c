package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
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

// readInventory returns the stored inventory. v0.2.0 wrote none, and had archived every
// indexed segment. If the file is corrupt, Repair looks for all segments again.
func (j *Journal) readInventory(indexed uint64) (inventory, error) {
	unsure := inventory{unarchived: Ranges{}.With(Range{1, j.shape.end(indexed)})}
	raw, err := j.readFile(inventoryName)
	switch {
	case errors.Is(err, fs.ErrNotExist) && j.currentHeader().location != noArchive:
		return inventory{}, nil
	case err != nil && !isDataLoss(err):
		return inventory{}, err
	}
	payload, err := unseal(inventoryName, raw)
	d := decoder{b: payload}
	if v := (inventory{d.ranges(), d.ranges(), d.uint64()}); err == nil && d.finish() == nil {
		j.savedInventory = payload
		return v, nil
	}
	j.note(0, "discarding the journal's damaged inventory", "shard", j.cfg.Shard)
	return unsure, j.writeInventory(unsure)
}

func (j *Journal) writeInventory(v inventory) error {
	j.savedInventory = v.encode()
	return j.writeFile(inventoryName, seal(inventoryName, j.savedInventory))
}

// saveInventory stores the inventory if it has changed. The caller holds installing.
func (j *Journal) saveInventory() error {
	j.mu.Lock()
	v := j.inventory
	v.corrupt = v.corrupt.upTo(j.shape.end(j.indexed)) // newer segments are verified after every start
	j.mu.Unlock()
	if j.indexedCount() == 0 || bytes.Equal(v.encode(), j.savedInventory) {
		return nil
	}
	return j.failOn(j.writeInventory(v))
}

// MissingError means that a record is committed, but this replica lacks its segment.
type MissingError struct {
	Shard uint32
	Range Range
	// WrittenOff is set if an administrator has declared the range lost.
	WrittenOff bool
	// Pruned is set if the range precedes the journal's boundary.
	Pruned bool
}

// Error implements error.
func (e *MissingError) Error() string {
	if e.Pruned {
		return fmt.Sprintf("sequences %s of shard %d were deleted after the retention term", e.Range, e.Shard)
	}
	if e.WrittenOff {
		return fmt.Sprintf("sequences %s of shard %d were lost and have been written off", e.Range, e.Shard)
	}
	return fmt.Sprintf("sequences %s of shard %d are missing on this node, and no voter has supplied them yet", e.Range, e.Shard)
}

// WriteOff declares that the segments of a range are lost everywhere.
type WriteOff struct {
	Range Range
	// Digest is that of the range's last segment, or zero if no voter knew it. It keeps
	// the write-off from applying to new records after a restore to an earlier time.
	Digest [32]byte
}

// Unavailable returns the sealed records that are missing or known to be corrupt,
// including those that are written off, but not those that are pruned.
func (j *Journal) Unavailable() Ranges {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.unarchived.Without(j.local...).With(j.corrupt...).Without(j.prunedLocked())
}

// WrittenOff returns the unavailable records that are written off. A write-off never
// hides a record that can be read.
func (j *Journal) WrittenOff() Ranges {
	unavailable := j.Unavailable()
	if len(unavailable) == 0 || j.cfg.WriteOffs == nil {
		return nil
	}
	var declared []Range
	for _, w := range j.cfg.WriteOffs() {
		if s, err := j.segmentOf(w.Range.Last); err == nil && (!s.known() || s.ref.Digest == w.Digest) {
			declared = append(declared, w.Range)
		}
	}
	return unavailable.Within(declared...)
}

// missingError describes the unavailable range around seq, and asks Repair to fetch that
// segment next.
func (j *Journal) missingError(seq uint64) error {
	if b := j.Boundary(); seq <= b.Seq {
		return &MissingError{Shard: j.cfg.Shard, Range: Range{1, b.Seq}, Pruned: true}
	}
	writtenOff := j.WrittenOff()
	if r, ok := writtenOff.find(seq); ok {
		return &MissingError{Shard: j.cfg.Shard, Range: r, WrittenOff: true}
	}
	r, ok := j.Unavailable().Without(writtenOff...).find(seq)
	if !ok {
		r = j.shape.rangeOf(seq)
	}
	if first := j.shape.firstOf(seq); j.requested.Swap(first) != first {
		j.wakeRepair()
	}
	return &MissingError{Shard: j.cfg.Shard, Range: r}
}

// location says where a segment's file is expected.
type location int

const (
	onDisk location = iota
	inArchive
	nowhere
)

func (j *Journal) locationOf(seq uint64) location {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case j.shape.number(seq) >= j.indexed || j.local.Contains(seq):
		return onDisk
	case j.unarchived.Contains(seq), seq <= j.boundary.Seq:
		return nowhere
	}
	return inArchive
}

// archivedRanges returns the records that are only in the archive.
func (j *Journal) archivedRanges() Ranges {
	j.mu.Lock()
	defer j.mu.Unlock()
	return Ranges{}.With(Range{j.boundary.Seq + 1, j.shape.end(j.indexed)}).Without(j.unarchived.With(j.local...)...)
}
