package journal

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

func segmentName(first uint64) string { return fmt.Sprintf("%020d.seg", first) }

func (s segmentShape) damage(first, seq uint64, offset int64, err error) error {
	if errors.Is(err, disk.ErrNewerFormat) {
		return err
	}
	return &disk.DamageError{File: segmentName(first), Group: s.shard, Index: seq, Offset: offset, Reason: err.Error()}
}

func (s segmentShape) readSealed(f io.ReaderAt, size int64, first uint64, check bool) (sealedSegment, error) {
	at := size - trailerSize
	if at < segmentHeader+s.indexSize() {
		return sealedSegment{}, s.damage(first, first, size, errors.New("segment ends before its trailer"))
	}
	b := make([]byte, trailerSize)
	if _, err := f.ReadAt(b, at); err != nil {
		return sealedSegment{}, err
	}
	t, err := s.trailer(b, first)
	if err != nil {
		return sealedSegment{}, s.damage(first, first, at, fmt.Errorf("trailer: %w", err))
	}
	head := make([]byte, segmentHeader)
	if _, err := f.ReadAt(head, 0); err != nil {
		return sealedSegment{}, err
	}
	if err := s.checkHeader(head, first); err != nil {
		return sealedSegment{}, s.damage(first, first, 0, err)
	}
	if check {
		h := sha256.New()
		if _, err := io.Copy(h, io.NewSectionReader(f, 0, at)); err != nil {
			return sealedSegment{}, fmt.Errorf("read segment: %w", err)
		}
		if !bytes.Equal(h.Sum(nil), t.digest[:]) {
			return sealedSegment{}, s.locate(f, at, first)
		}
	}
	return sealedSegment{SegmentRef{t.first, t.last, t.digest, size}, t.before, t.after}, nil
}

// locate returns an error that identifies the first corrupt record in a segment with a
// wrong digest.
func (s segmentShape) locate(f io.ReaderAt, size int64, first uint64) error {
	b := make([]byte, size)
	if _, err := f.ReadAt(b, 0); err != nil {
		return fmt.Errorf("read segment: %w", err)
	}
	r, err := s.parse(b, segmentHeader, first, nil)
	if err == nil {
		return s.damage(first, r.next()-1, r.end, errors.New("digest of the sealed segment does not match; its index is damaged"))
	}
	return s.damage(first, r.next(), r.end, fmt.Errorf("digest of the sealed segment does not match: %w", err))
}

// checkSegment verifies a whole segment, and that it matches ref unless ref.Bytes is 0.
func (s segmentShape) checkSegment(b []byte, ref SegmentRef) (sealedSegment, error) {
	found, err := s.readSealed(bytes.NewReader(b), int64(len(b)), ref.First, true)
	if err != nil {
		return found, err
	}
	r, err := s.parse(b[:len(b)-trailerSize], segmentHeader, ref.First, &found.before)
	switch {
	case err != nil:
	case ref.Bytes != 0 && found.ref != ref:
		err = errors.New("digest does not match the requested segment")
	case r.next() != ref.Last+1 || r.after != found.after || !bytes.Equal(s.appendIndex(nil, r.offsets), b[r.end:len(b)-trailerSize]):
		err = errors.New("records do not agree with index and trailer")
	default:
		return found, nil
	}
	return found, s.damage(ref.First, ref.First, -1, err)
}

func (s segmentShape) checkDigest(f io.ReaderAt, ref SegmentRef) error {
	found, err := s.readSealed(f, ref.Bytes, ref.First, true)
	if err == nil && found.ref != ref {
		err = s.damage(ref.First, ref.First, -1, errors.New("segment digest does not match the journal"))
	}
	return err
}

// same returns an error unless stored is exactly the encoding of recs.
func (s segmentShape) same(recs []Record, stored []byte) (err error) {
	var want []byte
	for i := range recs {
		if want, err = s.appendRecord(want[:0], &recs[i]); err != nil {
			return err
		}
		if !bytes.HasPrefix(stored, want) {
			found, _, err := s.record(stored)
			if err == nil && found.Seq != recs[i].Seq {
				err = fmt.Errorf("%w: found sequence %d", errMisplaced, found.Seq)
			}
			if err != nil {
				return s.damage(s.firstOf(recs[i].Seq), recs[i].Seq, -1, err)
			}
			return &DivergenceError{s.shard, recs[i].Seq, "another record is already present"}
		}
		stored = stored[len(want):]
	}
	if len(stored) > 0 { // all records matched, so the index must be wrong
		seq := recs[len(recs)-1].Seq
		return s.damage(s.firstOf(seq), seq, -1, errors.New("index points past the record"))
	}
	return nil
}

// readStored is readFrames for a segment's uncompressed file.
func (s segmentShape) readStored(f io.ReaderAt, p place, from, to uint64) ([]byte, error) {
	start, end, err := s.bounds(f, p, from, to)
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
func (s segmentShape) bounds(f io.ReaderAt, p place, from, to uint64) (start, end int64, err error) {
	i, k := from-p.first, to-p.first
	if p.file != nil {
		end = p.size
		if k+1 < uint64(len(p.offs)) {
			end = p.offs[k+1]
		}
		return p.offs[i], end, nil
	}
	index := p.size - trailerSize - s.indexSize()
	at := func(n uint64) (int64, error) {
		if n == uint64(s.records) {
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
		return 0, 0, s.damage(p.first, from, index, errors.New("index points outside the records"))
	}
	return start, end, nil
}

func (s segmentShape) readRecord(r *bufio.Reader) (Record, int, error) {
	head, err := r.Peek(frameHeader)
	if err != nil {
		return Record{}, 0, disk.ErrShortRecord
	}
	n := int64(binary.BigEndian.Uint32(head[2:]))
	if n > maxFramePayload {
		return Record{}, 0, disk.ErrShortRecord
	}
	b := make([]byte, frameHeader+n+disk.CRCSize)
	if _, err := io.ReadFull(r, b); err != nil {
		return Record{}, 0, disk.ErrShortRecord
	}
	return s.record(b)
}
