package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Missing returns the refs that must be fetched from a peer, because they are not in
// the journal, the archive or the staging directory. It also returns segments that are
// marked as damaged.
func (j *Journal) Missing(refs []SegmentRef) ([]SegmentRef, error) {
	archived, unavailable := j.findArchived(refs), j.Unavailable()
	var missing []SegmentRef
	for _, ref := range refs {
		if archived.Contains(ref.First) {
			continue
		}
		if unavailable.Contains(ref.First) {
			missing = append(missing, ref)
			continue
		}
		if have, _ := j.SegmentAt(ref.First); have == ref {
			continue
		}
		// Verify the staged file's digest. It may have been moved there unchecked by
		// setAside, when an earlier segment was found to be corrupt.
		s, err := j.readStaged(ref.First, true)
		if err != nil {
			return nil, err
		}
		if s.ref != ref {
			missing = append(missing, ref)
		}
	}
	return missing, nil
}

// stagedSegment returns the path at which an installed segment waits for ResetTo.
func stagedSegment(first uint64) string { return stagedName + "/" + segmentName(first) }

// readStaged reads the trailer of a staged segment, and verifies its digest if check
// is set. It returns the zero value if the segment is missing or invalid.
func (j *Journal) readStaged(first uint64, check bool) (sealedSegment, error) {
	f, err := j.files.Open(stagedSegment(first), false)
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
	s, err := j.readSealed(f, size, first, check)
	if err != nil {
		return sealedSegment{}, nil
	}
	return s, nil
}

// listStaged returns the first sequences of the staged segments in order, and removes the
// temporary files of interrupted installations. The caller holds installing.
func (j *Journal) listStaged() (firsts []uint64, err error) {
	staged, err := j.files.Folder(stagedName, false)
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

// InstallSegment reads a sealed segment, verifies its digest, records and hash chain, and
// stores it durably. A segment that is missing or marked as damaged is readable
// immediately. One beyond the journal's sealed segments waits in the staging directory for
// Restore or ResetTo. If the segment contradicts the journal, InstallSegment returns a
// *DivergenceError.
func (j *Journal) InstallSegment(ref SegmentRef, r io.Reader) error {
	if err := j.receive(j.lifetime, ref, r); err != nil {
		return fmt.Errorf("install segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, err)
	}
	return nil
}

func (j *Journal) receive(ctx context.Context, ref SegmentRef, r io.Reader) error {
	if ref.First == 0 || ref.span() != j.shape.rangeOf(ref.First) {
		return errors.New("range does not match segment boundaries")
	}
	if needed, err := j.needs(ref); !needed {
		return err
	}
	if err := j.checkRoom(ref); err != nil {
		return err
	}
	data, err := io.ReadAll(io.LimitReader(r, ref.Bytes+1))
	if err != nil {
		return fmt.Errorf("receive: %w", err)
	}
	if int64(len(data)) != ref.Bytes {
		return fmt.Errorf("received %d bytes, expected %d", len(data), ref.Bytes)
	}
	return j.install(ctx, ref, data)
}

// needs reports whether the journal lacks an intact copy of a segment.
func (j *Journal) needs(ref SegmentRef) (bool, error) {
	if err := j.refused(); err != nil {
		return false, err
	}
	have, ok := j.SegmentAt(ref.First)
	if ok && have != ref {
		return false, &DivergenceError{j.cfg.Shard, ref.First, "a sealed segment with another digest is already present"}
	}
	return !ok && ref.First > j.Boundary().Seq || j.Unavailable().Contains(ref.First), nil
}

func (j *Journal) checkRoom(ref SegmentRef) error {
	if _, packed := j.packFileOf(ref.First); j.cfg.Room == nil || j.isCorrupt(ref.First) && !packed { // that repair only replaces a file
		return nil
	}
	return j.cfg.Room(ref.Bytes)
}

func (j *Journal) whileInstalling(fn func() error) error {
	j.installing <- struct{}{}
	defer func() { <-j.installing }()
	if err := j.refused(); err != nil {
		return err
	}
	return fn()
}

// install verifies a segment and stores it where it belongs.
func (j *Journal) install(ctx context.Context, ref SegmentRef, data []byte) error {
	s, err := j.checkSegment(data, ref)
	if err == nil {
		err = j.checkLinks(s)
	}
	if err != nil {
		return err
	}
	if j.locationOf(ref.First) == inArchive {
		if err := j.toArchive(ctx, ref, data); err != nil {
			return err
		}
		return j.whileInstalling(func() error { return j.adoptArchived(s) })
	}
	return j.whileInstalling(func() error { return j.installLocal(s, data) })
}

func (j *Journal) installLocal(s sealedSegment, data []byte) error {
	if needed, err := j.needs(s.ref); !needed {
		return err
	}
	number := j.shape.number(s.ref.First)
	if number >= j.sealedCount() {
		return j.writeSegment(stagedSegment(s.ref.First), data)
	}
	if number < j.indexedCount() {
		if err := j.addToIndex(s); err != nil {
			return j.fail(err)
		}
	}
	if err := j.writeSegment(segmentName(s.ref.First), data); err != nil {
		return err
	}
	j.mu.Lock()
	if number < j.indexed && !j.loose.Contains(s.ref.First) {
		j.local, j.loose, j.sealedBytes = j.local.With(s.ref.span()), j.loose.With(s.ref.span()), j.sealedBytes+s.ref.Bytes
	}
	j.mu.Unlock()
	j.markRepaired(s.ref)
	return j.saveInventory()
}

// writeSegment creates or replaces a read-only file durably. Unlike writeFile, it does
// not wait for disk space.
func (j *Journal) writeSegment(name string, data []byte) error {
	temp := ".segment" + tempMark + "new"
	if path.Dir(name) == stagedName {
		if _, err := j.files.Folder(stagedName, true); err != nil {
			return err
		}
		temp = stagedName + "/" + incomingMark + "new"
	}
	f, err := j.create(temp)
	if err != nil {
		return err
	}
	defer func() { _ = j.files.Remove(temp) }() // fails harmlessly after the rename
	defer func() { _ = f.Close() }()            // no unsynced writes
	if _, err := f.WriteAt(data, 0); err != nil {
		return err
	}
	if err := setMode(f, 0o400); err != nil {
		return err
	}
	if err := j.fsync(f.Sync); err != nil {
		return j.fail(err)
	}
	if err := j.files.Rename(temp, name); err != nil {
		return err
	}
	return j.syncNames(path.Dir(name))
}

// checkSegment verifies a whole segment, and that it matches ref unless ref.Bytes is 0.
func (j *Journal) checkSegment(b []byte, ref SegmentRef) (sealedSegment, error) {
	s, err := j.readSealed(bytes.NewReader(b), int64(len(b)), ref.First, true)
	if err != nil {
		return s, err
	}
	r, err := j.shape.parse(b[:len(b)-trailerSize], segmentHeader, ref.First, &s.before)
	switch {
	case err != nil:
	case ref.Bytes != 0 && s.ref != ref:
		err = errors.New("digest does not match the requested segment")
	case r.next() != ref.Last+1 || r.after != s.after || !bytes.Equal(j.shape.appendIndex(nil, r.offsets), b[r.end:len(b)-trailerSize]):
		err = errors.New("records do not agree with index and trailer")
	default:
		return s, nil
	}
	return s, j.damage(ref.First, ref.First, -1, err)
}

// checkLinks compares a segment's chain hashes with those that the journal knows.
func (j *Journal) checkLinks(s sealedSegment) error {
	have, err := j.segmentOf(s.ref.First)
	if errors.Is(err, ErrNotFound) {
		previous, _ := j.neighbour(s.ref.First - uint64(j.cfg.SegmentRecords))
		next, _ := j.neighbour(s.ref.Last + 1)
		have.before, have.after, err = previous.after, next.before, nil
	}
	if err == nil && (!joins(have.before, s.before) || !joins(have.after, s.after)) {
		return &DivergenceError{j.cfg.Shard, s.ref.First, "chain hash does not join the adjacent segments"}
	}
	return err
}

// neighbour returns the sealed or staged segment that starts at first.
func (j *Journal) neighbour(first uint64) (sealedSegment, bool) {
	if s, ok := j.sealedAt(first); ok {
		return s, true
	}
	s, err := j.readStaged(first, false)
	return s, err == nil && s.ref.First != 0 && s.ref.First == first
}

// InstallTail calls ResetTo with tail and all sealed or staged segments that precede
// it.
func (j *Journal) InstallTail(tail []byte) error {
	r, _, err := j.shape.decodeTail(tail)
	if err != nil {
		return fmt.Errorf("install tail: %w", err)
	}
	var refs []SegmentRef
	for first := uint64(1); first < r.first; first += uint64(j.cfg.SegmentRecords) {
		s, ok := j.neighbour(first)
		if !ok {
			return fmt.Errorf("install tail: segment at %d: %w", first, ErrNotFound)
		}
		refs = append(refs, s.ref)
	}
	return j.ResetTo(refs, tail)
}
