package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const (
	markName   = "synced"
	resetName  = "reset"
	stagedName = "staged"
	// incomingMark is the file name prefix of a segment that is being received.
	incomingMark = "incoming-"
)

// syncMark is the position up to which the journal is known to be durable. Invalid
// data before it is corruption. Invalid data after it is a torn write and is
// truncated.
type syncMark struct {
	first  uint64 // first sequence of the segment
	offset int64
}

func (jf *journalFiles) writeMark(m syncMark) error {
	b := binary.BigEndian.AppendUint32(nil, jf.shape.shard)
	b = binary.BigEndian.AppendUint64(b, m.first)
	b = binary.BigEndian.AppendUint64(b, uint64(m.offset))
	return jf.writeFile(markName, disk.Seal(markName, b))
}

func (jf *journalFiles) readMark() (syncMark, error) {
	raw, err := jf.readFile(markName)
	if errors.Is(err, os.ErrNotExist) {
		return syncMark{}, nil
	}
	if err != nil {
		return syncMark{}, err
	}
	b, err := disk.Unseal(markName, raw)
	if err == nil {
		d := disk.Decoder{Rest: b}
		shard := d.Uint32()
		m := syncMark{first: d.Uint64(), offset: int64(d.Uint64())}
		if err = d.Finish(); err == nil && shard != jf.shape.shard {
			err = fmt.Errorf("it belongs to shard %d", shard)
		}
		if err == nil {
			return m, nil
		}
	}
	if errors.Is(err, disk.ErrNewerFormat) {
		return syncMark{}, err
	}
	return syncMark{}, &disk.DamageError{File: markName, Group: jf.shape.shard, Offset: 0, Reason: err.Error()}
}

// removeTempFiles removes what unfinished atomic writes have left. The caller must hold installing
// and syncing or have exclusive access, because a running write would lose its file too.
func (jf *journalFiles) removeTempFiles() error {
	names, err := jf.List()
	if err != nil {
		return fmt.Errorf("list temporary files: %w", err)
	}
	for _, name := range names {
		if strings.HasPrefix(name, ".") && strings.Contains(name, tempMark) {
			_ = jf.Remove(name) // a leftover only wastes disk space
		}
	}
	return nil
}

// listSegments returns the first sequences of the segment files in order.
func (jf *journalFiles) listSegments() ([]uint64, error) {
	names, err := jf.List()
	if err != nil {
		return nil, fmt.Errorf("list segments: %w", err)
	}
	var firsts []uint64
	for _, name := range names {
		number, ok := strings.CutSuffix(name, ".seg")
		if !ok {
			continue
		}
		first, err := strconv.ParseUint(number, 10, 64)
		if err != nil || first == 0 || segmentName(first) != name {
			return nil, &disk.DamageError{File: name, Group: jf.shape.shard, Offset: -1, Reason: "invalid segment file name"}
		}
		firsts = append(firsts, first)
	}
	slices.Sort(firsts)
	return firsts, nil
}

// loadSealed reads the trailer of a segment and, when asked, recomputes its
// digest.
func (jf *journalFiles) loadSealed(first uint64, check bool) (sealedSegment, error) {
	f, err := jf.Open(segmentName(first), false)
	if err != nil {
		return sealedSegment{}, err
	}
	defer func() { _ = f.Close() }() // no unsynced writes
	size, err := f.Size()
	if err != nil {
		return sealedSegment{}, err
	}
	return jf.shape.readSealed(f, size, first, check)
}

// writeSegment creates or replaces a read-only file durably. Unlike writeFile, it does
// not wait for disk space.
func (jf *journalFiles) writeSegment(name string, data []byte) error {
	temp := ".segment" + tempMark + "new"
	if path.Dir(name) == stagedName {
		if _, err := jf.Subdirectory(stagedName, true); err != nil {
			return err
		}
		temp = stagedName + "/" + incomingMark + "new"
	}
	f, err := jf.create(temp)
	if err != nil {
		return err
	}
	defer func() { _ = jf.Remove(temp) }() // fails harmlessly after the rename
	defer func() { _ = f.Close() }()       // no unsynced writes
	if _, err := f.WriteAt(data, 0); err != nil {
		return err
	}
	if err := setMode(f, 0o400); err != nil {
		return err
	}
	if err := jf.fsync(f.Sync); err != nil {
		return jf.status.fail(err)
	}
	if err := jf.Rename(temp, name); err != nil {
		return err
	}
	return jf.syncNames(path.Dir(name))
}

// stagedSegment returns the path at which an installed segment waits for Restore.
func stagedSegment(first uint64) string { return stagedName + "/" + segmentName(first) }

// readStaged reads the trailer of a staged segment, and verifies its digest if check
// is set. It returns the zero value if the segment is missing or invalid.
func (jf *journalFiles) readStaged(first uint64, check bool) (sealedSegment, error) {
	f, err := jf.Open(stagedSegment(first), false)
	if errors.Is(err, os.ErrNotExist) {
		return sealedSegment{}, nil
	}
	if err != nil {
		return sealedSegment{}, err
	}
	defer func() { _ = f.Close() }() // no unsynced writes
	size, err := f.Size()
	if err != nil {
		return sealedSegment{}, err
	}
	s, err := jf.shape.readSealed(f, size, first, check)
	if err != nil {
		return sealedSegment{}, nil
	}
	return s, nil
}

// listStaged returns the first sequences of the staged segments in order, and removes the
// temporary files of interrupted installations. The caller holds installing.
func (jf *journalFiles) listStaged() (firsts []uint64, err error) {
	staged, err := jf.Subdirectory(stagedName, false)
	var names []string
	if err == nil {
		names, err = staged.List()
	}
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, name := range names {
		if first, _ := strconv.ParseUint(strings.TrimSuffix(name, ".seg"), 10, 64); first > 0 {
			firsts = append(firsts, first)
		} else if strings.HasPrefix(name, incomingMark) {
			err = errors.Join(err, staged.Remove(name))
		}
	}
	slices.Sort(firsts)
	return firsts, err
}

// keepDamaged moves an incomplete or corrupt file out of the journal. It may hold the last
// copy of some records, so it is kept until no segment is missing.
func (jf *journalFiles) keepDamaged(name, newName string) error {
	if _, err := jf.Subdirectory(disk.DamagedName, true); err != nil {
		return err
	}
	return jf.Rename(name, disk.DamagedName+"/"+newName)
}
