package journal

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// packReader reads one pack, on local disk or in the archive.
type packReader struct {
	shape segmentShape
	name  string
	span  Range
	// read returns the concatenated parts.
	read func(PackSpan) ([]byte, error)
}

// filePack returns a reader for an open pack file.
func (s segmentShape) filePack(name string, span Range, f io.ReaderAt) packReader {
	return packReader{s, name, span, func(parts PackSpan) ([]byte, error) { return readParts(f, name, parts) }}
}

func readParts(f io.ReaderAt, name string, parts PackSpan) ([]byte, error) {
	b := make([]byte, parts.Bytes())
	n, err := f.ReadAt(b, parts.Offset)
	switch {
	case n == len(b):
		return b, nil
	case disk.IsDataLoss(err):
		return nil, &disk.DamageError{File: name, Offset: parts.Offset + int64(n), Reason: err.Error()}
	}
	return nil, err
}

func (p packReader) damage(seq uint64, offset int64, err error) error {
	if err == nil || errors.Is(err, disk.ErrNewerFormat) {
		return err
	}
	return &disk.DamageError{File: p.name, Group: p.shape.shard, Index: seq, Offset: offset, Reason: err.Error()}
}

// directoryCopy reads one copy of the directory.
func (p packReader) directoryCopy(part int) (dir packDirectory, err error) {
	span := partSpan(p.shape.directorySizes(), part, part)
	b, err := p.read(span)
	if err != nil {
		return dir, err
	}
	if b, err = disk.Unseal(p.shape.partPlace(p.span.First, part), b); err == nil {
		dir, err = p.shape.decodeDirectory(b, p.span)
	}
	return dir, p.damage(0, span.Offset, err)
}

// openPack is a pack whose directory has been read.
type openPack struct {
	packDirectory
	name string
	// worn is set if a copy of the directory was found corrupt.
	worn bool
}

// open reads the directory for a reader of the segment at first. Neighbouring segments begin
// with different copies, so a scrub checks both.
func (p packReader) open(first uint64) (*openPack, error) {
	part := int(p.shape.number(first) % directoryCopies)
	dir, err := p.directoryCopy(part)
	worn := disk.IsDamage(err)
	if worn {
		dir, err = p.directoryCopy(1 - part)
	}
	if err != nil {
		return nil, err
	}
	return &openPack{dir, p.name, worn}, nil
}

// holds reports whether the pack has the segment.
func (o *openPack) holds(shape segmentShape, ref SegmentRef) bool {
	return len(o.segments) > 0 && o.segments[shape.number(ref.First)%PackSegments].ref == ref
}

// blocks decodes the blocks that hold [from, to] of one segment, with a single read. It appends
// their frames to prefix.
func (p packReader) blocks(pack *openPack, from, to uint64, prefix []byte) (*frameRun, error) {
	span := partSpan(pack.sizes, p.shape.partOf(from), p.shape.partOf(to))
	parts, err := p.read(span)
	if err != nil {
		return nil, err
	}
	decompressor, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxBlockBytes))
	if err != nil {
		return nil, err
	}
	defer decompressor.Close()
	f := &frameRun{run{first: p.shape.blockOf(from).First, end: int64(len(prefix))}, prefix}
	var block []byte
	for i, size := range span.Sizes {
		compressed, err := disk.Unseal(p.shape.partPlace(p.span.First, span.Part+i), parts[:size])
		if err == nil {
			block, err = decompressor.DecodeAll(compressed, block[:0])
		}
		if err == nil {
			err = p.shape.decodeBlock(f, block)
		}
		if err != nil {
			return nil, p.damage(f.next(), span.Offset, err)
		}
		parts, span.Offset = parts[size:], span.Offset+int64(size)
	}
	return f, nil
}

// unpack reproduces the file of the segment at first, and checks it against the digest in the
// pack's directory. It bypasses all caches.
func (p packReader) unpack(first uint64) ([]byte, *openPack, error) {
	pack, err := p.open(first)
	if err != nil {
		return nil, nil, err
	}
	s := pack.segments[p.shape.number(first)%PackSegments]
	f, err := p.blocks(pack, first, s.ref.Last, append(make([]byte, 0, s.ref.Bytes), p.shape.header(first)...))
	if err != nil {
		return nil, nil, err
	}
	b := p.shape.appendIndex(f.frames, f.offsets)
	if sha256.Sum256(b) != s.ref.Digest {
		return nil, nil, p.damage(first, -1, errors.New("the blocks do not reproduce the segment"))
	}
	return p.shape.appendTrailer(b, trailer{first, s.ref.Last, s.before, s.after, s.ref.Digest}), pack, nil
}

var errOtherSegment = errors.New("the pack holds another segment than the journal expects")

// unpackRef is like unpack, but fails unless the pack holds ref.
func (p packReader) unpackRef(ref SegmentRef) ([]byte, *openPack, error) {
	data, pack, err := p.unpack(ref.First)
	if err == nil && !pack.holds(p.shape, ref) {
		return nil, nil, p.damage(ref.First, -1, errOtherSegment)
	}
	return data, pack, err
}

const (
	cachedDirectories = 16
	cachedBlocks      = 8
)

// directoryCache remembers recently used packs. An entry is only a hint, because a read that
// fails is repeated without it. An entry without segments means that there was no pack.
type directoryCache [cachedDirectories]atomic.Pointer[cachedDirectory]

type cachedDirectory struct {
	span Range
	pack *openPack
}

func (c *directoryCache) slot(span Range) *atomic.Pointer[cachedDirectory] {
	return &c[span.Last/(span.Last-span.First+1)%cachedDirectories]
}

func (c *directoryCache) get(span Range) *openPack {
	if entry := c.slot(span).Load(); entry != nil && entry.span == span {
		return entry.pack
	}
	return nil
}

func (c *directoryCache) put(span Range, pack *openPack) {
	c.slot(span).Store(&cachedDirectory{span, pack})
}

// blockCache remembers recently decoded blocks.
type blockCache [cachedBlocks]atomic.Pointer[cachedBlock]

// cachedBlock is a decoded block of the segment with that digest, and never changes.
type cachedBlock struct {
	digest [32]byte
	*frameRun
}

// packedSegment is a segment in a pack. Its frames method reads only the blocks that it needs,
// whereas ReadAt and Size reproduce the whole file. One goroutine uses it.
type packedSegment struct {
	ref    SegmentRef
	reader packReader
	pack   *openPack
	close  func() error
	// load returns the whole segment without relying on pack.
	load  func() ([]byte, error)
	whole *bytes.Reader
}

func (s *packedSegment) Close() error { return s.close() }

func (s *packedSegment) Size() (int64, error) {
	if s.whole == nil {
		data, err := s.load()
		if err != nil {
			return 0, err
		}
		s.whole = bytes.NewReader(data)
	}
	return s.whole.Size(), nil
}

func (s *packedSegment) ReadAt(b []byte, at int64) (int, error) {
	if _, err := s.Size(); err != nil {
		return 0, err
	}
	return s.whole.ReadAt(b, at)
}

// frames returns the stored bytes of the records in [from, to].
func (s *packedSegment) frames(cache *blockCache, from, to uint64) ([]byte, error) {
	shape := s.reader.shape
	slot := &cache[shape.partOf(from)%cachedBlocks]
	if b := slot.Load(); b != nil && b.digest == s.ref.Digest && b.first <= from && to < b.next() {
		return bytes.Clone(b.slice(from, to)), nil
	}
	f, err := s.reader.blocks(s.pack, from, to, nil)
	switch {
	case disk.IsDataLoss(err): // the pack may have been rewritten, or the segment repaired
		return shape.readStored(s, place{first: s.ref.First, last: s.ref.Last, size: s.ref.Bytes}, from, to)
	case err != nil:
		return nil, err
	case len(f.offsets) > blockRecords:
		return f.slice(from, to), nil
	}
	slot.Store(&cachedBlock{s.ref.Digest, f})
	return bytes.Clone(f.slice(from, to)), nil
}
