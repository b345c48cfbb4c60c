package consensus

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/edgereel/edgereel/storage/journal"
)

// Versions of the snapshot format. A shard writes format 2 once ledger version 3 is
// active, and format 3 from ledger version 6, because all voters can then read it.
const (
	imageVersion1 = 1
	imageVersion2 = 2
	imageVersion  = 3
	imageLedger   = 3
	image3Ledger  = 6
)

// imageMagic begins every snapshot of a group.
const imageMagic = "ERGROUP"

const (
	// chunkBytes is the usual size of a written chunk. maxChunk is the largest size
	// that a reader accepts.
	chunkBytes = 128 << 10
	maxChunk   = 1 << 20
)

// image is the journal's part of a snapshot: references to the sealed segments and a
// copy of the unsealed tail. Version 3 lists no segments. The tail commits to them with
// their count and the chain hash after them.
//
// A snapshot consists of the following, with big-endian integers:
//   - the magic, a version byte and the number of segments (uint32);
//   - for each segment, its first and last sequence and size (uint64 each), and its
//     digest;
//   - in version 1, the shard and then the tail, each with a uint64 length;
//   - from version 2, the tail with a uint64 length, and then the shard in chunks with a
//     uint32 length each, ending with an empty chunk;
//   - the CRC-32C of all preceding bytes.
type image struct {
	segments []journal.SegmentRef
	tail     []byte
}

var (
	errImage   = errors.New("group snapshot is corrupt")
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// imageVersionFor returns the layout that every voter of a shard can read.
func imageVersionFor(ledger uint8) byte {
	if ledger < imageLedger {
		return imageVersion1
	}
	if ledger < image3Ledger {
		return imageVersion2
	}
	return imageVersion
}

// write writes a snapshot that consists of img and shard.
func (img *image) write(w io.Writer, version byte, shard io.WriterTo) error {
	out := &summed{w: w}
	b := append([]byte(imageMagic), version)
	b = binary.BigEndian.AppendUint32(b, uint32(len(img.segments)))
	for _, ref := range img.segments {
		b = binary.BigEndian.AppendUint64(b, ref.First)
		b = binary.BigEndian.AppendUint64(b, ref.Last)
		b = binary.BigEndian.AppendUint64(b, uint64(ref.Bytes))
		b = append(b, ref.Digest[:]...)
	}
	if version == imageVersion1 {
		// Format 1 stores the shard's length first, so buffer the whole shard. With
		// the ledger versions that use this format, it is already encoded in memory
		// anyway.
		var whole bytes.Buffer
		if _, err := shard.WriteTo(&whole); err != nil {
			return fmt.Errorf("encode the shard: %w", err)
		}
		b = binary.BigEndian.AppendUint64(b, uint64(whole.Len()))
		b = append(b, whole.Bytes()...)
	}
	b = binary.BigEndian.AppendUint64(b, uint64(len(img.tail)))
	b = append(b, img.tail...)
	if _, err := out.Write(b); err != nil {
		return err
	}
	if version != imageVersion1 {
		if err := writeChunks(out, shard); err != nil {
			return err
		}
	}
	return binary.Write(w, binary.BigEndian, out.sum) //nolint:wrapcheck // the writer's own error
}

func writeChunks(w io.Writer, shard io.WriterTo) error {
	b := bufio.NewWriterSize(chunks{w}, chunkBytes)
	if _, err := shard.WriteTo(b); err != nil {
		return fmt.Errorf("stream the shard: %w", err)
	}
	if err := b.Flush(); err != nil {
		return fmt.Errorf("stream the shard: %w", err)
	}
	_, err := w.Write(make([]byte, 4))
	return err //nolint:wrapcheck // the writer's own error
}

// chunks is a writer that prefixes each write with its length.
type chunks struct{ w io.Writer }

func (c chunks) Write(b []byte) (int, error) {
	for done := 0; done < len(b); {
		part := b[done:min(len(b), done+maxChunk)]
		if err := binary.Write(c.w, binary.BigEndian, uint32(len(part))); err != nil {
			return done, err //nolint:wrapcheck // the writer's own error
		}
		n, err := c.w.Write(part)
		if done += n; err != nil {
			return done, err //nolint:wrapcheck // the writer's own error
		}
	}
	return len(b), nil
}

// summed computes the checksum of the bytes that are read or written through it.
type summed struct {
	w   io.Writer
	r   io.Reader
	sum uint32
}

func (s *summed) Write(b []byte) (int, error) {
	n, err := s.w.Write(b)
	s.sum = crc32.Update(s.sum, castagnoli, b[:n])
	return n, err //nolint:wrapcheck // the writer's own error
}

func (s *summed) Read(b []byte) (int, error) {
	n, err := s.r.Read(b)
	s.sum = crc32.Update(s.sum, castagnoli, b[:n])
	return n, err //nolint:wrapcheck // the reader's own error
}

// readImage reads a snapshot and passes the encoded state to shard. The checksum comes
// last, so the caller must discard that state if readImage fails.
func readImage(r io.Reader, shard func(io.Reader) error) (image, error) {
	raw := bufio.NewReaderSize(r, chunkBytes)
	in := &summed{r: raw}
	img, err := readBody(in, shard)
	if err != nil {
		return image{}, err
	}
	want := in.sum
	var trailer [5]byte
	n, err := io.ReadFull(raw, trailer[:])
	switch {
	case !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) && err != nil:
		return image{}, fmt.Errorf("read group snapshot: %w", err)
	case n < 4:
		return image{}, fmt.Errorf("truncated: %w", errImage)
	case n > 4:
		return image{}, fmt.Errorf("trailing bytes: %w", errImage)
	case binary.BigEndian.Uint32(trailer[:]) != want:
		return image{}, fmt.Errorf("checksum mismatch: %w", errImage)
	}
	return img, nil
}

func readBody(in io.Reader, shard func(io.Reader) error) (image, error) {
	head := make([]byte, len(imageMagic)+1+4)
	if err := fill(in, head); err != nil {
		return image{}, err
	}
	if !bytes.HasPrefix(head, []byte(imageMagic)) {
		return image{}, fmt.Errorf("no header: %w", errImage)
	}
	version := head[len(imageMagic)]
	if version == 0 || version > imageVersion {
		return image{}, fmt.Errorf("group snapshot of version %d needs a newer build", version)
	}
	var img image
	for range binary.BigEndian.Uint32(head[len(imageMagic)+1:]) {
		var b [56]byte
		if err := fill(in, b[:]); err != nil {
			return image{}, err
		}
		ref := journal.SegmentRef{
			First: binary.BigEndian.Uint64(b[:]), Last: binary.BigEndian.Uint64(b[8:]), Bytes: int64(binary.BigEndian.Uint64(b[16:])),
		}
		copy(ref.Digest[:], b[24:])
		img.segments = append(img.segments, ref)
	}
	if version == imageVersion1 {
		n, err := readLength(in)
		if err == nil {
			err = readShard(&io.LimitedReader{R: in, N: n}, shard)
		}
		if err != nil {
			return image{}, err
		}
	}
	n, err := readLength(in)
	if err != nil {
		return image{}, err
	}
	var tail bytes.Buffer
	if m, err := io.CopyN(&tail, in, n); err != nil {
		return image{}, fmt.Errorf("tail of %d bytes ends at %d: %w", n, m, errors.Join(errImage, err))
	}
	if img.tail = tail.Bytes(); version == imageVersion1 {
		return img, nil
	}
	c := &chunkReader{r: in}
	if err := readShard(c, shard); err != nil {
		return image{}, err
	}
	return img, nil
}

// readShard calls shard and checks that it consumed all of r.
func readShard(r io.Reader, shard func(io.Reader) error) error {
	if err := shard(r); err != nil {
		return err
	}
	n, err := io.Copy(io.Discard, r)
	if err != nil {
		return fmt.Errorf("read group snapshot: %w", err)
	}
	if n > 0 {
		return fmt.Errorf("%d trailing bytes after the shard: %w", n, errImage)
	}
	if l, ok := r.(*io.LimitedReader); ok && l.N > 0 {
		return fmt.Errorf("truncated: %w", errImage)
	}
	return nil
}

func readLength(in io.Reader) (int64, error) {
	var b [8]byte
	if err := fill(in, b[:]); err != nil {
		return 0, err
	}
	n := binary.BigEndian.Uint64(b[:])
	if n > 1<<62 {
		return 0, fmt.Errorf("a part of %d bytes: %w", n, errImage)
	}
	return int64(n), nil
}

func fill(in io.Reader, b []byte) error {
	_, err := io.ReadFull(in, b)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("truncated: %w", errImage)
	case err != nil:
		return fmt.Errorf("read group snapshot: %w", err)
	}
	return nil
}

// chunkReader reads length-prefixed chunks up to the empty one.
type chunkReader struct {
	r     io.Reader
	left  int
	ended bool
}

func (c *chunkReader) Read(b []byte) (int, error) {
	if c.left == 0 && !c.ended {
		var head [4]byte
		if err := fill(c.r, head[:]); err != nil {
			return 0, err
		}
		n := binary.BigEndian.Uint32(head[:])
		if n > maxChunk {
			return 0, fmt.Errorf("a chunk of %d bytes: %w", n, errImage)
		}
		c.left, c.ended = int(n), n == 0
	}
	if c.ended {
		return 0, io.EOF
	}
	n, err := c.r.Read(b[:min(len(b), c.left)])
	c.left -= n
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("truncated: %w", errImage)
	}
	return n, err //nolint:wrapcheck // the reader's own error
}
