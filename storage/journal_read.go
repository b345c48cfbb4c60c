package storage

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

// Get returns the record of a sequence. It returns ErrNotFound only beyond the journal's
// end, and a *MissingError for a record whose segment this replica lacks.
func (j *Journal) Get(seq uint64) (Record, error) {
	b, err := j.frameOf(seq)
	if err != nil {
		return Record{}, fmt.Errorf("get record %d of shard %d: %w", seq, j.cfg.Shard, j.markCorrupt(seq, err))
	}
	r, _, err := j.shape.record(b)
	if err == nil && r.Seq != seq {
		err = fmt.Errorf("%w: found sequence %d", errMisplaced, r.Seq)
	}
	if err != nil {
		return Record{}, j.markCorrupt(seq, j.damage(j.shape.firstOf(seq), seq, -1, err))
	}
	return r, nil
}

// place describes a segment to read from. It is captured under the lock and used after
// unlocking.
type place struct {
	file  File // the active segment's file; nil for a sealed segment
	first uint64
	last  uint64
	size  int64   // file size if sealed, otherwise the end of the last record
	offs  []int64 // record offsets; only for the active segment
}

// placeOf finds the segment of seq.
func (j *Journal) placeOf(seq uint64) (place, error) {
	j.mu.Lock()
	closed := j.closed
	var p place
	if a := j.active; a != nil && a.first <= seq && seq < a.next() {
		p = place{file: a.file, first: a.first, last: a.next() - 1, size: a.end, offs: a.offsets}
	}
	j.mu.Unlock()
	switch {
	case closed:
		return place{}, ErrClosed
	case p.file != nil:
		return p, nil
	}
	s, err := j.describedSegment(seq)
	return place{first: s.ref.First, last: s.ref.Last, size: s.ref.Bytes}, err
}

// describedSegment is like segmentOf, but fails if the segment's reference is unknown.
func (j *Journal) describedSegment(seq uint64) (sealedSegment, error) {
	expected := j.locationOf(seq) != nowhere
	s, err := j.segmentOf(seq)
	if err != nil || s.known() {
		return s, err
	}
	if expected {
		_ = j.markCorrupt(seq, j.indexDamage("neither copy of the index has the segment"))
	}
	return s, j.missingError(seq)
}

// readTries bounds how often a read starts again because its segment was sealed
// or replaced meanwhile.
const readTries = 3

// opener opens the sealed segment that starts at first.
type opener func(first uint64) (ArchivedSegment, error)

// errNotLocal is returned to callers that must not wait for the archive.
var errNotLocal = errors.New("the segment is not on local disk")

func (j *Journal) openLocal(first uint64) (ArchivedSegment, error) {
	f, err := j.openOnDisk(first)
	if err != nil && j.locationOf(first) != onDisk {
		return nil, errNotLocal
	}
	return f, err
}

func (j *Journal) openAnywhere(first uint64) (ArchivedSegment, error) {
	return j.openSegment(j.lifetime, first)
}

// frameOf returns the stored bytes of one record.
func (j *Journal) frameOf(seq uint64) ([]byte, error) {
	if j.cfg.Origin != nil && j.locationOf(seq) == nowhere {
		p, open, err := j.placeAnywhere(seq)
		if err != nil {
			return nil, err
		}
		return j.readFrames(open, p, seq, seq)
	}
	b, _, err := j.framesOf(j.openAnywhere, seq, seq)
	return b, err
}

// framesOf returns the stored bytes of the records in [from, to], stopping at the end
// of the segment. last is the sequence number of the last record returned.
func (j *Journal) framesOf(open opener, from, to uint64) (b []byte, last uint64, err error) {
	for range readTries {
		var p place
		if p, err = j.placeOf(from); err != nil {
			return nil, 0, err
		}
		last = min(to, p.last)
		b, err = j.readFrames(open, p, from, last)
		if !errors.Is(err, os.ErrClosed) && !errors.Is(err, os.ErrNotExist) {
			return b, last, err
		}
	}
	return nil, 0, err
}

// present checks that the leading records of recs equal the stored records with the
// same sequence numbers, and returns how many records it covered. It stops at sequence
// number last or at the end of a segment. It fetches the stored records in a single
// read, because a log replay checks thousands of them.
func (j *Journal) present(recs []Record, last uint64) (n int, err error) {
	first := recs[0].Seq
	if first == 0 {
		return 0, errors.New("sequence 0 does not exist")
	}
	for n < len(recs) && recs[n].Seq == first+uint64(n) && recs[n].Seq <= last {
		n++
	}
	if j.locationOf(first) != onDisk {
		// Any divergence will show in the chain hash of later records.
		return min(n, int(j.shape.firstOf(first)+uint64(j.cfg.SegmentRecords)-first)), nil
	}
	stored, end, err := j.framesOf(j.openLocal, first, first+uint64(n-1))
	if err == nil {
		n = int(end - first + 1)
		err = j.same(recs[:n], stored)
	}
	if j.markCorrupt(first, err) != nil && !isDivergence(err) && (j.isCorrupt(first) || j.locationOf(first) != onDisk) {
		// Skip a segment that has just been archived, or that is corrupt and will be
		// replaced by a peer's copy with the known digest.
		return min(n, int(j.shape.firstOf(first)+uint64(j.cfg.SegmentRecords)-first)), nil
	}
	return n, err
}

// same returns an error unless stored is exactly the encoding of recs.
func (j *Journal) same(recs []Record, stored []byte) (err error) {
	var want []byte
	for i := range recs {
		if want, err = j.shape.appendRecord(want[:0], &recs[i]); err != nil {
			return err
		}
		if !bytes.HasPrefix(stored, want) {
			found, _, err := j.shape.record(stored)
			if err == nil && found.Seq != recs[i].Seq {
				err = fmt.Errorf("%w: found sequence %d", errMisplaced, found.Seq)
			}
			if err != nil {
				return j.damage(j.shape.firstOf(recs[i].Seq), recs[i].Seq, -1, err)
			}
			return &DivergenceError{j.cfg.Shard, recs[i].Seq, "another record is already present"}
		}
		stored = stored[len(want):]
	}
	if len(stored) > 0 { // all records matched, so the index must be wrong
		seq := recs[len(recs)-1].Seq
		return j.damage(j.shape.firstOf(seq), seq, -1, errors.New("index points past the record"))
	}
	return nil
}

// readFrames reads the stored bytes of the records in [from, to] from one segment.
func (j *Journal) readFrames(open opener, p place, from, to uint64) ([]byte, error) {
	var f ArchivedSegment = p.file
	if f == nil {
		var err error
		if f, err = open(p.first); err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }() // no unsynced writes
	}
	if packed, ok := f.(*packedSegment); ok {
		return packed.frames(from, to)
	}
	return j.readStored(f, p, from, to)
}

// readStored is readFrames for a segment's uncompressed file.
func (j *Journal) readStored(f io.ReaderAt, p place, from, to uint64) ([]byte, error) {
	start, end, err := j.bounds(f, p, from, to)
	if err != nil {
		return nil, err
	}
	b := make([]byte, end-start)
	if _, err := f.ReadAt(b, start); err != nil {
		return nil, fmt.Errorf("read records: %w", err)
	}
	return b, nil
}

// bounds returns the byte range of the records in [from, to]. For a sealed segment it
// reads the index in the file.
func (j *Journal) bounds(f io.ReaderAt, p place, from, to uint64) (start, end int64, err error) {
	i, k := from-p.first, to-p.first
	if p.file != nil {
		end = p.size
		if k+1 < uint64(len(p.offs)) {
			end = p.offs[k+1]
		}
		return p.offs[i], end, nil
	}
	index := p.size - trailerSize - j.shape.indexSize()
	at := func(n uint64) (int64, error) {
		if n == uint64(j.cfg.SegmentRecords) {
			return index, nil
		}
		var b [8]byte
		_, err := f.ReadAt(b[:], index+frameHeader+8*int64(n))
		return int64(binary.BigEndian.Uint64(b[:])), err
	}
	if start, err = at(i); err == nil {
		end, err = at(k + 1)
	}
	if err != nil {
		return 0, 0, fmt.Errorf("read index: %w", err)
	}
	if start < segmentHeader || end <= start || end > index {
		return 0, 0, j.damage(p.first, from, index, errors.New("index points outside the records"))
	}
	return start, end, nil
}

// Scan calls fn in order for each existing record in [from, to], and stops at the
// first error. fn may retain the record's bytes.
func (j *Journal) Scan(from, to uint64, fn func(Record) error) error {
	if last, _ := j.Last(); to > last {
		to = last
	}
	from = max(from, 1)
	for from <= to {
		p, open, err := j.placeAnywhere(from)
		if err == nil {
			err = j.scanSegment(open, p, from, min(to, p.last), fn)
		}
		if err != nil {
			return fmt.Errorf("scan journal of shard %d: %w", j.cfg.Shard, err)
		}
		from = p.last + 1
	}
	return nil
}

// scanSegment opens its own file handle, which stays valid if the segment is sealed
// during the scan.
func (j *Journal) scanSegment(open opener, p place, from, to uint64, fn func(Record) error) error {
	f, err := open(p.first)
	if err != nil {
		return j.markCorrupt(from, err)
	}
	defer func() { _ = f.Close() }() // no unsynced writes
	if packed, ok := f.(*packedSegment); ok {
		return j.scanPacked(packed, p, from, to, fn)
	}
	start, end, err := j.bounds(f, p, from, to)
	if err != nil {
		return j.markCorrupt(from, err)
	}
	return j.scanFrames(io.NewSectionReader(f, start, end-start), p, Range{from, to}, fn)
}

// scanPacked reads the first block alone, because many scans stop after a few records.
func (j *Journal) scanPacked(s *packedSegment, p place, from, to uint64, fn func(Record) error) error {
	for last := min(to, j.shape.blockOf(from).Last); from <= to; from, last = last+1, to {
		frames, err := s.frames(from, last)
		if err != nil {
			return j.markCorrupt(from, err)
		}
		if err := j.scanFrames(io.NewSectionReader(bytes.NewReader(frames), 0, int64(len(frames))), p, Range{from, last}, fn); err != nil {
			return err
		}
	}
	return nil
}

func (j *Journal) scanFrames(frames *io.SectionReader, p place, records Range, fn func(Record) error) error {
	_, start, length := frames.Outer()
	r := bufio.NewReaderSize(frames, int(min(length, 1<<18)))
	for seq := records.First; seq <= records.Last; seq++ {
		rec, size, err := j.readRecord(r)
		if err == nil && rec.Seq != seq {
			err = fmt.Errorf("%w: found sequence %d", errMisplaced, rec.Seq)
		}
		if err != nil {
			return j.markCorrupt(seq, j.damage(p.first, seq, start, err))
		}
		start += int64(size)
		if err := fn(rec); err != nil {
			return err
		}
	}
	return nil
}

func (j *Journal) readRecord(r *bufio.Reader) (Record, int, error) {
	head, err := r.Peek(frameHeader)
	if err != nil {
		return Record{}, 0, errShortRecord
	}
	n := int64(binary.BigEndian.Uint32(head[2:]))
	if n > maxFramePayload {
		return Record{}, 0, errShortRecord
	}
	b := make([]byte, frameHeader+n+crcSize)
	if _, err := io.ReadFull(r, b); err != nil {
		return Record{}, 0, errShortRecord
	}
	return j.shape.record(b)
}

func (j *Journal) damage(first, seq uint64, offset int64, err error) error {
	if errors.Is(err, ErrNewerFormat) {
		return err
	}
	return &DamageError{File: segmentName(first), Group: j.cfg.Shard, Index: seq, Offset: offset, Reason: err.Error()}
}

// OpenSegment returns a reader for a sealed segment, for another replica to install.
// It returns ErrNotFound if there is no segment with that digest or it is missing
// or marked as damaged.
func (j *Journal) OpenSegment(ref SegmentRef) (io.ReadCloser, error) {
	j.mu.Lock()
	closed := j.closed
	j.mu.Unlock()
	if closed {
		return nil, ErrClosed
	}
	if s, ok := j.sealedAt(ref.First); !ok || s.ref != ref || j.Unavailable().Contains(ref.First) {
		return nil, fmt.Errorf("segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, ErrNotFound)
	}
	f, err := j.openAnywhere(ref.First)
	if err != nil {
		return nil, fmt.Errorf("open segment: %w", err)
	}
	s, err := streamOf(f)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open segment: %w", j.markCorrupt(ref.First, err)), f.Close())
	}
	return s, nil
}
