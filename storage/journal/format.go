package journal

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Sizes and versions of journal segments; FORMAT.md lists the offsets.
const (
	segmentMagic    = "EGRJ"
	segmentVersion  = 1
	segmentHeader   = 32
	frameVersion    = 1
	frameHeader     = 6
	frameRecord     = 'R'
	frameIndex      = 'I'
	frameTrailer    = 'T'
	trailerPayload  = 8 + 8 + 32 + 32 + 32
	trailerSize     = frameHeader + trailerPayload + disk.CRCSize
	recordFixed     = 4 + 8 + 32 + 32 + 32 + 4 + 4
	maxFramePayload = 16 << 20
	tailVersion     = 1
	tailHeader      = 1 + 4 + 8 + 32 + 4
)

// Record is one operation in the journal. Input and Result are opaque here.
type Record struct {
	Epoch  uint32
	Seq    uint64   // 1-based, without gaps
	Prev   [32]byte // chain hash before this record
	Leaf   [32]byte
	Salt   [32]byte
	Input  []byte
	Result []byte
}

// ChainHash returns the chain hash after a record:
// SHA-256(0x01 || prev || leaf).
func ChainHash(prev, leaf [32]byte) [32]byte {
	var b [65]byte
	b[0] = 0x01
	copy(b[1:], prev[:])
	copy(b[33:], leaf[:])
	return sha256.Sum256(b[:])
}

// Hash returns the chain hash after the record.
func (r *Record) Hash() [32]byte { return ChainHash(r.Prev, r.Leaf) }

// SegmentRef identifies a sealed segment. Replicas with the same records have
// byte-identical segments, so a ref is valid on every replica.
type SegmentRef struct {
	First, Last uint64
	Digest      [32]byte // SHA-256 of the file without its trailer
	Bytes       int64    // size of the whole file
}

// Check returns an error unless b matches the segment's size and digest.
func (r SegmentRef) Check(b []byte) error {
	if int64(len(b)) != r.Bytes || len(b) < trailerSize || sha256.Sum256(b[:len(b)-trailerSize]) != r.Digest {
		return fmt.Errorf("these %d bytes are not segment %d to %d", len(b), r.First, r.Last)
	}
	return nil
}

func (r SegmentRef) span() Range { return Range{r.First, r.Last} }

// segmentShape holds the parameters that all segments of a journal share.
type segmentShape struct {
	shard   uint32
	records uint32 // records in a full segment
}

// firstOf returns the first sequence of the segment that holds seq.
func (s segmentShape) firstOf(seq uint64) uint64 {
	n := uint64(s.records)
	return (seq-1)/n*n + 1
}

// number returns the zero-based index of the segment that holds seq.
func (s segmentShape) number(seq uint64) uint64 { return (seq - 1) / uint64(s.records) }

// end returns the last sequence of the first count segments.
func (s segmentShape) end(count uint64) uint64 { return count * uint64(s.records) }

// rangeOf returns the range of the segment that holds seq.
func (s segmentShape) rangeOf(seq uint64) Range {
	return Range{s.firstOf(seq), s.end(s.number(seq) + 1)}
}

// firsts yields the first sequence of each segment in ranges.
func (s segmentShape) firsts(ranges Ranges) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for _, r := range ranges {
			for first := s.firstOf(r.First); first <= r.Last; first += uint64(s.records) {
				if !yield(first) {
					return
				}
			}
		}
	}
}

func (s segmentShape) header(first uint64) []byte {
	b := append([]byte(segmentMagic), segmentVersion, 0, 0, 0)
	b = binary.BigEndian.AppendUint32(b, s.shard)
	b = binary.BigEndian.AppendUint32(b, s.records)
	b = binary.BigEndian.AppendUint64(b, first)
	b = append(b, 0, 0, 0, 0)
	return binary.BigEndian.AppendUint32(b, disk.GroupCRC(s.shard, b))
}

func (s segmentShape) checkHeader(b []byte, first uint64) error {
	if len(b) < segmentHeader || string(b[:4]) != segmentMagic {
		return errors.New("not a journal segment")
	}
	got := segmentShape{binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint32(b[12:])}
	if disk.GroupCRC(got.shard, b[:28]) != binary.BigEndian.Uint32(b[28:]) {
		return disk.ErrBadCRC
	}
	if b[4] > segmentVersion {
		return fmt.Errorf("segment has version %d, this build knows %d: %w", b[4], segmentVersion, disk.ErrNewerFormat)
	}
	if got != s || binary.BigEndian.Uint64(b[16:]) != first {
		return fmt.Errorf("segment belongs to shard %d with %d records per segment, first sequence %d; expected shard %d, %d, %d",
			got.shard, got.records, binary.BigEndian.Uint64(b[16:]), s.shard, s.records, first)
	}
	return nil
}

func (s segmentShape) appendFrame(dst []byte, kind byte, payload []byte) []byte {
	start := len(dst)
	dst = append(dst, kind, frameVersion)
	dst = disk.AppendBytes(dst, payload)
	return binary.BigEndian.AppendUint32(dst, disk.GroupCRC(s.shard, dst[start:]))
}

func (s segmentShape) appendRecord(dst []byte, r *Record) ([]byte, error) {
	n := recordFixed + len(r.Input) + len(r.Result)
	if n > maxFramePayload {
		return dst, fmt.Errorf("record %d of %d bytes exceeds %d", r.Seq, n, maxFramePayload)
	}
	start := len(dst)
	dst = append(dst, frameRecord, frameVersion)
	dst = binary.BigEndian.AppendUint32(dst, uint32(n))
	dst = binary.BigEndian.AppendUint32(dst, r.Epoch)
	dst = binary.BigEndian.AppendUint64(dst, r.Seq)
	dst = append(dst, r.Prev[:]...)
	dst = append(dst, r.Leaf[:]...)
	dst = append(dst, r.Salt[:]...)
	dst = disk.AppendBytes(dst, r.Input)
	dst = disk.AppendBytes(dst, r.Result)
	return binary.BigEndian.AppendUint32(dst, disk.GroupCRC(s.shard, dst[start:])), nil
}

// frame checks the frame at the start of b and returns its payload and size.
func (s segmentShape) frame(b []byte) (kind byte, payload []byte, size int, err error) {
	if len(b) < frameHeader+disk.CRCSize {
		return 0, nil, 0, disk.ErrShortRecord
	}
	n := int64(binary.BigEndian.Uint32(b[2:]))
	if n > maxFramePayload || frameHeader+n+disk.CRCSize > int64(len(b)) {
		return 0, nil, 0, disk.ErrShortRecord
	}
	size = frameHeader + int(n) + disk.CRCSize
	if disk.GroupCRC(s.shard, b[:size-disk.CRCSize]) != binary.BigEndian.Uint32(b[size-disk.CRCSize:]) {
		return 0, nil, 0, disk.ErrBadCRC
	}
	if b[1] != frameVersion {
		return 0, nil, 0, fmt.Errorf("frame has version %d, this build knows %d: %w", b[1], frameVersion, disk.ErrNewerFormat)
	}
	return b[0], b[frameHeader : size-disk.CRCSize : size-disk.CRCSize], size, nil
}

// record decodes the record frame at the start of b; Input and Result alias b.
func (s segmentShape) record(b []byte) (Record, int, error) {
	kind, payload, size, err := s.frame(b)
	if err != nil {
		return Record{}, 0, err
	}
	if kind != frameRecord {
		return Record{}, 0, errNotRecord
	}
	d := disk.Decoder{Rest: payload}
	r := Record{Epoch: d.Uint32(), Seq: d.Uint64(), Prev: d.Hash(), Leaf: d.Hash(), Salt: d.Hash()}
	r.Input, r.Result = d.Bytes(), d.Bytes()
	return r, size, d.Finish()
}

var errNotRecord = errors.New("frame is not a record")

// trailer ends a sealed segment.
type trailer struct {
	first, last uint64
	before      [32]byte // chain hash before the first record
	after       [32]byte // chain hash after the last record
	digest      [32]byte // of all bytes before the trailer
}

func (s segmentShape) appendTrailer(dst []byte, t trailer) []byte {
	p := binary.BigEndian.AppendUint64(nil, t.first)
	p = binary.BigEndian.AppendUint64(p, t.last)
	p = append(append(append(p, t.before[:]...), t.after[:]...), t.digest[:]...)
	return s.appendFrame(dst, frameTrailer, p)
}

func (s segmentShape) trailer(b []byte, first uint64) (trailer, error) {
	kind, payload, size, err := s.frame(b)
	if err != nil {
		return trailer{}, err
	}
	d := disk.Decoder{Rest: payload}
	t := trailer{first: d.Uint64(), last: d.Uint64(), before: d.Hash(), after: d.Hash(), digest: d.Hash()}
	if err := d.Finish(); err != nil {
		return trailer{}, err
	}
	if kind != frameTrailer || size != len(b) || t.first != first || t.last != first+uint64(s.records)-1 {
		return trailer{}, errors.New("trailer does not belong to this segment")
	}
	return t, nil
}

// indexSize is the size of the index frame of a sealed segment.
func (s segmentShape) indexSize() int64 { return frameHeader + 8*int64(s.records) + disk.CRCSize }

func (s segmentShape) appendIndex(dst []byte, offsets []int64) []byte {
	p := make([]byte, 0, 8*len(offsets))
	for _, o := range offsets {
		p = binary.BigEndian.AppendUint64(p, uint64(o))
	}
	return s.appendFrame(dst, frameIndex, p)
}

// run describes consecutive records and their positions in a file.
type run struct {
	first   uint64
	before  [32]byte // chain hash before the first record
	after   [32]byte
	offsets []int64 // of each record, from the start of the parsed bytes
	end     int64   // offset after the last good record
}

func (r *run) next() uint64 { return r.first + uint64(len(r.offsets)) }

// parse reads records from b[at:] and stops with an error at the first invalid one.
// The error is errMisplaced if the record is intact but has the wrong sequence number
// or chain hash. If before is not nil, it must match the first record's Prev.
func (s segmentShape) parse(b []byte, at int64, first uint64, before *[32]byte) (run, error) {
	r := run{first: first, end: at}
	if before != nil {
		r.before, r.after = *before, *before
	}
	for r.end < int64(len(b)) && len(r.offsets) < int(s.records) {
		rec, size, err := s.record(b[r.end:])
		if err != nil {
			return r, err
		}
		if rec.Seq != r.next() {
			return r, fmt.Errorf("%w: found sequence %d, expected %d", errMisplaced, rec.Seq, r.next())
		}
		if len(r.offsets) == 0 && before == nil {
			r.before, r.after = rec.Prev, rec.Prev
		}
		if rec.Prev != r.after {
			return r, fmt.Errorf("%w: chain hash does not continue the previous record", errMisplaced)
		}
		r.offsets = append(r.offsets, r.end)
		r.after = rec.Hash()
		r.end += int64(size)
	}
	return r, nil
}

var errMisplaced = errors.New("record is out of place")
