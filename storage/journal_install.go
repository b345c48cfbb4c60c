package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
)

// At returns the journal's state as of seq, which must be present, in the form that
// ResetTo accepts: the sealed segments up to seq, and the remaining records encoded as
// a tail. Records are immutable, so a snapshot can save its sequence number first and
// call At later.
func (j *Journal) At(seq uint64) ([]SegmentRef, []byte, error) {
	if last, _ := j.Last(); seq > last {
		return nil, nil, fmt.Errorf("journal of shard %d ends at %d, not at %d: %w", j.cfg.Shard, last, seq, ErrNotFound)
	}
	refs := j.Sealed()
	n := min(seq/uint64(j.cfg.SegmentRecords), uint64(len(refs)))
	tail, err := j.tail(n*uint64(j.cfg.SegmentRecords)+1, seq)
	if err != nil {
		return nil, nil, fmt.Errorf("read journal of shard %d as of %d: %w", j.cfg.Shard, seq, err)
	}
	return refs[:n], tail, nil
}

// Tail returns the unsealed records as one blob.
func (j *Journal) Tail() ([]byte, error) {
	j.mu.Lock()
	seq, _ := j.lastLocked()
	j.mu.Unlock()
	_, tail, err := j.At(seq)
	return tail, err
}

// tail encodes the records first through last of the segment that starts at first. The
// tail is empty if last < first.
func (j *Journal) tail(first, last uint64) ([]byte, error) {
	if last < first {
		var before [32]byte
		j.mu.Lock()
		if n := (first - 1) / uint64(j.cfg.SegmentRecords); n > 0 && n <= uint64(len(j.sealed)) {
			before = j.sealed[n-1].after
		}
		j.mu.Unlock()
		return j.shape.encodeTail(first, before, 0, nil), nil
	}
	frames, _, err := j.framesOf(first, last)
	if err != nil {
		return nil, j.markCorrupt(first, err)
	}
	r, err := j.shape.parse(frames, 0, first, nil)
	if err == nil && r.next() != last+1 {
		err = errShortRecord
	}
	if err != nil { // a corrupt tail would make the snapshot unusable
		bad := min(r.next(), last)
		return nil, j.markCorrupt(bad, j.damage(first, bad, -1, err))
	}
	return j.shape.encodeTail(first, r.before, uint32(last-first+1), frames), nil
}

func (s segmentShape) encodeTail(first uint64, before [32]byte, count uint32, frames []byte) []byte {
	b := append(make([]byte, 0, tailHeader+len(frames)+crcSize), tailVersion)
	b = binary.BigEndian.AppendUint32(b, s.shard)
	b = binary.BigEndian.AppendUint64(b, first)
	b = append(b, before[:]...)
	b = binary.BigEndian.AppendUint32(b, count)
	b = append(b, frames...)
	return binary.BigEndian.AppendUint32(b, groupCRC(s.shard, b))
}

// decodeTail verifies and decodes the output of Journal.Tail. frames holds the encoded
// records and points into b. An empty b represents an empty journal.
func (s segmentShape) decodeTail(b []byte) (r run, frames []byte, err error) {
	if len(b) == 0 {
		return run{first: 1}, nil, nil
	}
	if len(b) < tailHeader+crcSize {
		return run{}, nil, errShortRecord
	}
	body := b[:len(b)-crcSize]
	if groupCRC(s.shard, body) != binary.BigEndian.Uint32(b[len(body):]) {
		return run{}, nil, errBadCRC
	}
	if b[0] != tailVersion {
		return run{}, nil, fmt.Errorf("tail has version %d: %w", b[0], ErrNewerFormat)
	}
	d := decoder{b: body[1:]}
	shard, first, before, count := d.uint32(), d.uint64(), d.hash(), d.uint32()
	if shard != s.shard || first == 0 || s.firstOf(first) != first || count > s.records {
		return run{}, nil, fmt.Errorf("tail of shard %d from sequence %d with %d records does not fit shard %d", shard, first, count, s.shard)
	}
	r, err = s.parse(d.b, 0, first, &before)
	if err == nil && (len(r.offsets) != int(count) || r.end != int64(len(d.b))) {
		err = fmt.Errorf("tail holds %d records, not %d", len(r.offsets), count)
	}
	return r, d.b, err
}

// Missing returns the refs that must be fetched from a peer, because they are not in
// the journal, the archive or the staging directory. It also returns segments that are
// marked as damaged.
func (j *Journal) Missing(refs []SegmentRef) ([]SegmentRef, error) {
	archived := j.archivePrefix(refs)
	var missing []SegmentRef
	for i, ref := range refs {
		if have, ok := j.sealedAt(ref.First); ok && have.ref == ref {
			if j.isCorrupt(ref.First) {
				missing = append(missing, ref)
			}
			continue
		}
		if i < archived {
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

// InstallSegment reads a sealed segment from a peer, verifies its digest, records and
// hash chain, and stores it durably in the staging directory. ResetTo then adds it to
// the journal. If the journal's own copy is marked as damaged, it is replaced
// immediately. If the journal has the segment with a different digest, InstallSegment
// returns a *DivergenceError.
func (j *Journal) InstallSegment(ref SegmentRef, r io.Reader) error {
	j.installing <- struct{}{}
	defer func() { <-j.installing }()
	if err := j.refused(); err != nil {
		return err
	}
	if err := j.installSegment(ref, r); err != nil {
		return fmt.Errorf("install segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, err)
	}
	return nil
}

func (j *Journal) installSegment(ref SegmentRef, r io.Reader) error {
	n := uint64(j.cfg.SegmentRecords)
	if ref.First == 0 || j.shape.firstOf(ref.First) != ref.First || ref.Last != ref.First+n-1 {
		return errors.New("range does not match segment boundaries")
	}
	name := stagedSegment(ref.First)
	if have, ok := j.sealedAt(ref.First); ok {
		switch {
		case have.ref != ref:
			return &DivergenceError{j.cfg.Shard, ref.First, "a sealed segment with another digest is already present"}
		case !j.isCorrupt(ref.First):
			return nil
		case j.isArchived(ref.First):
			if err := j.toArchive(ref, r); err != nil {
				return err
			}
			j.markRepaired(ref)
			return nil
		}
		name = segmentName(ref.First)
	} else if j.cfg.Room != nil { // a repair skips the space check, because it only replaces a file
		if err := j.cfg.Room(ref.Bytes); err != nil {
			return err
		}
	}
	if _, err := j.files.Folder(stagedName, true); err != nil {
		return err
	}
	const temp = stagedName + "/" + incomingMark + "new"
	f, err := j.create(temp)
	if err != nil {
		return err
	}
	defer func() { _ = j.files.Remove(temp) }() // fails harmlessly after the rename
	defer func() { _ = f.Close() }()            // no unsynced writes
	if got, err := io.Copy(io.NewOffsetWriter(f, 0), io.LimitReader(r, ref.Bytes+1)); err != nil {
		return fmt.Errorf("receive: %w", err)
	} else if got != ref.Bytes {
		return fmt.Errorf("received %d bytes, expected %d", got, ref.Bytes)
	}
	if err := j.verifySegment(f, ref); err != nil {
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
	if err := j.syncNames(path.Dir(name)); err != nil {
		return err
	}
	j.markRepaired(ref)
	return nil
}

func (j *Journal) markRepaired(ref SegmentRef) {
	j.mu.Lock()
	defer j.mu.Unlock()
	delete(j.corrupt, ref.First)
}

func (j *Journal) verifySegment(f io.ReaderAt, ref SegmentRef) error {
	s, err := j.readSealed(f, ref.Bytes, ref.First, true)
	if err != nil {
		return err
	}
	if s.ref != ref {
		return errors.New("digest does not match the requested segment")
	}
	b := make([]byte, ref.Bytes)
	if _, err := f.ReadAt(b, 0); err != nil {
		return err
	}
	r, err := j.shape.parse(b, segmentHeader, ref.First, &s.before)
	if err != nil {
		return err
	}
	index := j.shape.appendIndex(nil, r.offsets)
	if r.next() != ref.Last+1 || r.after != s.after || !bytes.Equal(index, b[r.end:ref.Bytes-trailerSize]) {
		return errors.New("records do not agree with index and trailer")
	}
	for _, side := range []uint64{ref.First - uint64(j.cfg.SegmentRecords), ref.Last + 1} {
		n, ok := j.neighbour(side)
		if ok && side < ref.First && n.after != [32]byte{} && n.after != s.before || ok && side > ref.First && n.before != s.after {
			return &DivergenceError{j.cfg.Shard, ref.First, fmt.Sprintf("chain hash does not join the segment at %d", side)}
		}
	}
	return nil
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
