package journal

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// A pack holds consecutive sealed segments in compressed blocks. It consists of sealed
// parts: two copies of its directory, and then the blocks. FORMAT.md specifies them.
const (
	// PackSegments is the number of segments in a pack.
	PackSegments = 64
	// blockRecords is the number of records that are compressed together.
	blockRecords    = 256
	directoryCopies = 2
	// maxBlockBytes bounds the memory that a block can claim.
	maxBlockBytes = 1 << 30
	// A packed record has leafStored set if usualLeaf does not reproduce its leaf.
	leafStored = 1
)

// packOf returns the records of the pack that seq belongs in.
func (s segmentShape) packOf(seq uint64) Range {
	before := s.number(seq) / PackSegments * PackSegments
	return Range{s.end(before) + 1, s.end(before + PackSegments)}
}

func (s segmentShape) blocksPerSegment() int { return int((s.records-1)/blockRecords + 1) }

// blockOf returns the records of the block that holds seq.
func (s segmentShape) blockOf(seq uint64) Range {
	segment := s.rangeOf(seq)
	first := seq - (seq-segment.First)%blockRecords
	return Range{first, min(first+blockRecords-1, segment.Last)}
}

// partOf returns the number of the part that holds seq, within its pack.
func (s segmentShape) partOf(seq uint64) int {
	return directoryCopies + int(s.number(seq)%PackSegments)*s.blocksPerSegment() + int(seq-s.firstOf(seq))/blockRecords
}

// partPlace is the location under which a part of the pack that starts at first is sealed.
func (s segmentShape) partPlace(first uint64, part int) string {
	return fmt.Sprintf("pack %d %d %d %d", s.shard, s.records, first, part)
}

// usualLeaf computes the leaf that the ledger gives a record. The formula is part of the pack
// format, so a pack stays readable even if the ledger's formula changes.
func usualLeaf(r *Record) [32]byte {
	b := append(make([]byte, 0, 1024), 0x02)
	b = binary.BigEndian.AppendUint64(append(b, r.Salt[:]...), uint64(len(r.Input)))
	commitment := sha256.Sum256(append(append(b, r.Input...), r.Result...))
	b = binary.BigEndian.AppendUint32(append(b[:0], 0x00, 1), r.Epoch)
	return sha256.Sum256(append(binary.BigEndian.AppendUint64(b, r.Seq), commitment[:]...))
}

// encodeBlock returns the uncompressed block for the record frames at the start of frames, and
// the frames that follow it.
func (s segmentShape) encodeBlock(frames []byte, block Range) (b, rest []byte, err error) {
	for seq := block.First; seq <= block.Last; seq++ {
		r, size, err := s.record(frames)
		if err != nil {
			return nil, nil, err
		}
		if frames = frames[size:]; seq == block.First {
			b = append(b, r.Prev[:]...)
		}
		if usualLeaf(&r) == r.Leaf {
			b = append(b, 0)
		} else {
			b = append(append(b, leafStored), r.Leaf[:]...)
		}
		b = append(binary.BigEndian.AppendUint32(b, r.Epoch), r.Salt[:]...)
		b = disk.AppendBytes(disk.AppendBytes(b, r.Input), r.Result)
	}
	return b, frames, nil
}

// frameRun is the record frames of consecutive records.
type frameRun struct {
	run
	frames []byte
}

// slice returns the frames of the records in [from, to].
func (f *frameRun) slice(from, to uint64) []byte {
	end := f.end
	if to+1 < f.next() {
		end = f.offsets[to+1-f.first]
	}
	return f.frames[f.offsets[from-f.first]:end]
}

// decodeBlock appends the frames of an uncompressed block to f.
func (s segmentShape) decodeBlock(f *frameRun, b []byte) (err error) {
	d := disk.Decoder{Rest: b}
	f.after = d.Hash()
	for last := s.blockOf(f.next()).Last; f.next() <= last; {
		r, flags := Record{Seq: f.next(), Prev: f.after}, d.Take(1)
		if d.Bad || flags[0] > leafStored {
			return disk.ErrShortRecord
		}
		if flags[0] == leafStored {
			r.Leaf = d.Hash()
		}
		r.Epoch, r.Salt, r.Input, r.Result = d.Uint32(), d.Hash(), d.Bytes(), d.Bytes()
		if flags[0] != leafStored {
			r.Leaf = usualLeaf(&r)
		}
		if f.frames, err = s.appendRecord(f.frames, &r); err != nil {
			return err
		}
		f.offsets, f.end, f.after = append(f.offsets, f.end), int64(len(f.frames)), r.Hash()
	}
	return d.Finish()
}

// packDirectory lists the segments of a pack and the sizes of all its parts.
type packDirectory struct {
	segments []sealedSegment
	sizes    []int
}

// directorySizes returns the sizes of the parts that precede the blocks.
func (s segmentShape) directorySizes() []int {
	size := 1 + 32 + PackSegments*(8+32+32+4*s.blocksPerSegment()) + disk.CRCSize
	return []int{size, size}
}

func (d packDirectory) encode() []byte {
	b := append([]byte(nil), d.segments[0].before[:]...)
	for _, s := range d.segments {
		b = binary.BigEndian.AppendUint64(b, uint64(s.ref.Bytes))
		b = append(append(b, s.ref.Digest[:]...), s.after[:]...)
	}
	for _, size := range d.sizes[directoryCopies:] {
		b = binary.BigEndian.AppendUint32(b, uint32(size))
	}
	return b
}

func (s segmentShape) decodeDirectory(b []byte, pack Range) (packDirectory, error) {
	d, dir := disk.Decoder{Rest: b}, packDirectory{sizes: s.directorySizes()}
	hash := d.Hash()
	for first := range s.firsts(Ranges{pack}) {
		segment := sealedSegment{ref: SegmentRef{First: first, Last: s.rangeOf(first).Last}, before: hash}
		segment.ref.Bytes, segment.ref.Digest, segment.after = int64(d.Uint64()), d.Hash(), d.Hash()
		dir.segments, hash = append(dir.segments, segment), segment.after
	}
	for range PackSegments * s.blocksPerSegment() {
		dir.sizes = append(dir.sizes, int(d.Uint32()))
	}
	return dir, d.Finish()
}

// PackSpan identifies consecutive parts of a pack.
type PackSpan struct {
	Part   int   // the number of the first part, from 0
	Offset int64 // the total size of the earlier parts
	Sizes  []int
}

// Bytes returns the total size of the parts.
func (s PackSpan) Bytes() (n int64) {
	for _, size := range s.Sizes {
		n += int64(size)
	}
	return n
}

// partSpan returns the parts from through to of a pack whose parts have the given sizes.
func partSpan(sizes []int, from, to int) PackSpan {
	return PackSpan{Part: from, Offset: PackSpan{Sizes: sizes[:from]}.Bytes(), Sizes: sizes[from : to+1]}
}

// packWriter writes one pack.
type packWriter struct {
	shape   segmentShape
	file    io.WriterAt
	encoder *zstd.Encoder
	dir     packDirectory
	end     int64
}

func newPackWriter(shape segmentShape, file io.WriterAt) (*packWriter, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20))
	sizes := shape.directorySizes()
	return &packWriter{shape: shape, file: file, encoder: encoder, dir: packDirectory{sizes: sizes}, end: PackSpan{Sizes: sizes}.Bytes()}, err
}

// add appends the blocks of the next segment, which the caller has verified.
func (w *packWriter) add(s segmentCopy) error {
	var parts []byte
	frames, pack := s.data[segmentHeader:], w.shape.packOf(s.ref.First)
	for seq := s.ref.First; seq <= s.ref.Last; seq += blockRecords {
		block, rest, err := w.shape.encodeBlock(frames, w.shape.blockOf(seq))
		if err != nil {
			return err
		}
		if len(block) > maxBlockBytes {
			return errors.New("the records are too large for a pack")
		}
		part := disk.Seal(w.shape.partPlace(pack.First, len(w.dir.sizes)), w.encoder.EncodeAll(block, nil))
		frames, parts, w.dir.sizes = rest, append(parts, part...), append(w.dir.sizes, len(part))
	}
	_, err := w.file.WriteAt(parts, w.end)
	w.dir.segments, w.end = append(w.dir.segments, s.sealedSegment), w.end+int64(len(parts))
	return err
}

// finish writes the directory.
func (w *packWriter) finish() error {
	var parts []byte
	for part := range directoryCopies {
		parts = append(parts, disk.Seal(w.shape.partPlace(w.dir.segments[0].ref.First, part), w.dir.encode())...)
	}
	_, err := w.file.WriteAt(parts, 0)
	return err
}
