package journal

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
)

// journalReader reads records and segments from wherever they are stored.
type journalReader struct {
	lifetime context.Context
	shape    segmentShape
	status   *journalStatus
	files    *journalFiles
	table    *segmentTable
	head     *journalHead
	gaps     *gapReporter
	archive  *archiveClient
	origin   *originClient

	directories directoryCache // of local packs
	blocks      blockCache
}

// Get returns the record of a sequence. It returns ErrNotFound only beyond the journal's
// end, and a *MissingError for a record whose segment this replica lacks.
func (j *Journal) Get(seq uint64) (Record, error) { return j.reader.get(seq) }

func (rd *journalReader) get(seq uint64) (Record, error) {
	b, err := rd.frameOf(seq)
	if err != nil {
		return Record{}, fmt.Errorf("get record %d of shard %d: %w", seq, rd.shape.shard, rd.gaps.markCorrupt(seq, err))
	}
	r, _, err := rd.shape.record(b)
	if err == nil && r.Seq != seq {
		err = fmt.Errorf("%w: found sequence %d", errMisplaced, r.Seq)
	}
	if err != nil {
		return Record{}, rd.gaps.markCorrupt(seq, rd.shape.damage(rd.shape.firstOf(seq), seq, -1, err))
	}
	return r, nil
}

// readTries bounds how often a read starts again because its segment was sealed
// or replaced meanwhile.
const readTries = 3

// frameOf returns the stored bytes of one record.
func (rd *journalReader) frameOf(seq uint64) ([]byte, error) {
	if rd.origin.mayHave(seq) {
		p, open, err := rd.placeAnywhere(seq)
		if err != nil {
			return nil, err
		}
		return rd.readFrames(open, p, seq, seq)
	}
	b, _, err := rd.framesOf(rd.openAnywhere, seq, seq)
	return b, err
}

// framesOf returns the stored bytes of the records in [from, to], stopping at the end
// of the segment. last is the sequence number of the last record returned.
func (rd *journalReader) framesOf(open opener, from, to uint64) (b []byte, last uint64, err error) {
	for range readTries {
		var p place
		if p, err = rd.placeOf(from); err != nil {
			return nil, 0, err
		}
		last = min(to, p.last)
		b, err = rd.readFrames(open, p, from, last)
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
func (rd *journalReader) present(recs []Record, last uint64) (n int, err error) {
	first := recs[0].Seq
	if first == 0 {
		return 0, errors.New("sequence 0 does not exist")
	}
	for n < len(recs) && recs[n].Seq == first+uint64(n) && recs[n].Seq <= last {
		n++
	}
	if rd.table.locationOf(first) != onDisk {
		// Any divergence will show in the chain hash of later records.
		return min(n, int(rd.shape.firstOf(first)+uint64(rd.shape.records)-first)), nil
	}
	stored, end, err := rd.framesOf(rd.openLocal, first, first+uint64(n-1))
	if err == nil {
		n = int(end - first + 1)
		err = rd.shape.same(recs[:n], stored)
	}
	if rd.gaps.markCorrupt(first, err) != nil && !isDivergence(err) && (rd.table.isCorrupt(first) || rd.table.locationOf(first) != onDisk) {
		// Skip a segment that has just been archived, or that is corrupt and will be
		// replaced by a peer's copy with the known digest.
		return min(n, int(rd.shape.firstOf(first)+uint64(rd.shape.records)-first)), nil
	}
	return n, err
}

// readFrames reads the stored bytes of the records in [from, to] from one segment.
func (rd *journalReader) readFrames(open opener, p place, from, to uint64) ([]byte, error) {
	var f ArchivedSegment = p.file
	if f == nil {
		var err error
		if f, err = open(p.first); err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }() // no unsynced writes
	}
	if packed, ok := f.(*packedSegment); ok {
		return packed.frames(&rd.blocks, from, to)
	}
	return rd.shape.readStored(f, p, from, to)
}

// Scan calls fn in order for each existing record in [from, to], and stops at the
// first error. fn may retain the record's bytes.
func (j *Journal) Scan(from, to uint64, fn func(Record) error) error {
	return j.reader.scan(from, to, fn)
}

func (rd *journalReader) scan(from, to uint64, fn func(Record) error) error {
	if last, _ := rd.head.last(); to > last {
		to = last
	}
	from = max(from, 1)
	for from <= to {
		p, open, err := rd.placeAnywhere(from)
		if err == nil {
			err = rd.scanSegment(open, p, from, min(to, p.last), fn)
		}
		if err != nil {
			return fmt.Errorf("scan journal of shard %d: %w", rd.shape.shard, err)
		}
		from = p.last + 1
	}
	return nil
}

// scanSegment opens its own file handle, which stays valid if the segment is sealed
// during the scan.
func (rd *journalReader) scanSegment(open opener, p place, from, to uint64, fn func(Record) error) error {
	f, err := open(p.first)
	if err != nil {
		return rd.gaps.markCorrupt(from, err)
	}
	defer func() { _ = f.Close() }() // no unsynced writes
	if packed, ok := f.(*packedSegment); ok {
		return rd.scanPacked(packed, p, from, to, fn)
	}
	start, end, err := rd.shape.bounds(f, p, from, to)
	if err != nil {
		return rd.gaps.markCorrupt(from, err)
	}
	return rd.scanFrames(io.NewSectionReader(f, start, end-start), p, Range{from, to}, fn)
}

// scanPacked reads the first block alone, because many scans stop after a few records.
func (rd *journalReader) scanPacked(s *packedSegment, p place, from, to uint64, fn func(Record) error) error {
	for last := min(to, rd.shape.blockOf(from).Last); from <= to; from, last = last+1, to {
		frames, err := s.frames(&rd.blocks, from, last)
		if err != nil {
			return rd.gaps.markCorrupt(from, err)
		}
		if err := rd.scanFrames(io.NewSectionReader(bytes.NewReader(frames), 0, int64(len(frames))), p, Range{from, last}, fn); err != nil {
			return err
		}
	}
	return nil
}

func (rd *journalReader) scanFrames(frames *io.SectionReader, p place, records Range, fn func(Record) error) error {
	_, start, length := frames.Outer()
	r := bufio.NewReaderSize(frames, int(min(length, 1<<18)))
	for seq := records.First; seq <= records.Last; seq++ {
		rec, size, err := rd.shape.readRecord(r)
		if err == nil && rec.Seq != seq {
			err = fmt.Errorf("%w: found sequence %d", errMisplaced, rec.Seq)
		}
		if err != nil {
			return rd.gaps.markCorrupt(seq, rd.shape.damage(p.first, seq, start, err))
		}
		start += int64(size)
		if err := fn(rec); err != nil {
			return err
		}
	}
	return nil
}

// skipPresent returns how many records are already present, byte for byte, and
// checks that the others continue the journal.
func (rd *journalReader) skipPresent(recs []Record) (int, error) {
	seq, after := rd.head.last()
	skip := 0
	for skip < len(recs) && recs[skip].Seq <= seq {
		n, err := rd.present(recs[skip:], seq)
		if err != nil {
			return 0, err
		}
		skip += n
	}
	for i := skip; i < len(recs); i++ {
		if recs[i].Seq != seq+1 {
			return 0, fmt.Errorf("shard %d: sequence %d does not follow %d", rd.shape.shard, recs[i].Seq, seq)
		}
		if seq > 0 && recs[i].Prev != after {
			return 0, &DivergenceError{rd.shape.shard, recs[i].Seq, "its previous hash does not match the preceding record"}
		}
		seq, after = recs[i].Seq, recs[i].Hash()
	}
	return skip, nil
}
