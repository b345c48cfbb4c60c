package table

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

// NewestFormat is the newest version of the file format that this package reads.
const NewestFormat = formatTwo

// FORMAT.md has the layout of a table file.
const (
	magicPrefix = "edgereel-table\x00"
	formatOne   = 1
	formatTwo   = 2
	headerBytes = 32
	rowBytes    = 32
	partBytes   = 12
	blockBytes  = 16

	// MaxRows limits the rows of a mode in format 1, and maxRows in format 2. They are
	// all kept in memory.
	MaxRows = 4 << 20
	maxRows = 10 << 20
	// maxBlock is the maximum uncompressed size of a block, and blockTarget is the
	// size that the writer aims for. Blocks should be small, because playing a step
	// decompresses a block on the goroutine that makes Raft proposals.
	maxBlock    = 4 << 20
	blockTarget = 16 << 10
	maxIndex    = 1 << 20
	// MaxListBytes limits the rows, parts and lists of blocks of all modes together. They
	// take as much memory as they take space in the file.
	MaxListBytes = 1 << 30
	// maxParts limits the presentation parts, and therefore the steps, of one round.
	maxParts = 4096
)

var (
	// ErrFormat means the file is corrupt or is not a table.
	ErrFormat = errors.New("table: not a table file")
	// ErrNewerFormat means the table has a newer, unsupported format version.
	ErrNewerFormat = errors.New("table: the file has a newer format")
)

// fileIndex is the JSON at the end of a file.
type fileIndex struct {
	Format   int             `json:"format"`
	Manifest json.RawMessage `json:"manifest"`
	// Source names the format that the table was imported from.
	Source string      `json:"source"`
	Modes  []modeIndex `json:"modes"`
}

func (x *fileIndex) checkLists() error {
	var n uint64
	for _, m := range x.Modes {
		n += uint64(m.Rows)*rowBytes + uint64(m.Parts)*partBytes + uint64(m.Blocks)*blockBytes
	}
	if n > MaxListBytes {
		return fmt.Errorf("the lists of books and steps need %d MiB of memory, and the limit is %d MiB", n>>20, MaxListBytes>>20)
	}
	return nil
}

type modeIndex struct {
	Mode     string `json:"mode"`
	Rows     uint32 `json:"rows"`
	RowsAt   uint64 `json:"rows_at"`
	Parts    uint32 `json:"parts"`
	PartsAt  uint64 `json:"parts_at"`
	Blocks   uint32 `json:"blocks"`
	BlocksAt uint64 `json:"blocks_at"`
	// Original is the mode's name in the imported content. Format 1 lacks it.
	Original *string `json:"original,omitempty"`
}

type row struct {
	upto       uint64 // the sum of the weights of this row and all earlier ones
	payoutX100 uint64
	id         uint64
	part       uint32
	parts      uint32
}

type part struct{ block, offset, length uint32 }

type block struct {
	offset        uint64
	packed, plain uint32
}

// Is reports whether the bytes start with the magic number of a table file, regardless
// of its format version.
func Is(head []byte) bool { return bytes.HasPrefix(head, []byte(magicPrefix)) }

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...))
}

// readIndex reads and validates the file's header and index.
func readIndex(r io.ReaderAt, size int64) (*fileIndex, error) {
	var head [headerBytes]byte
	if err := readFull(r, head[:], 0); err != nil {
		return nil, err
	}
	format := int(head[len(magicPrefix)])
	switch {
	case !Is(head[:]):
		return nil, damaged("wrong magic number")
	case format != formatOne && format != formatTwo:
		return nil, fmt.Errorf("%w: %d, but this host supports only 1 and 2", ErrNewerFormat, format)
	}
	at, n := binary.LittleEndian.Uint64(head[16:]), binary.LittleEndian.Uint64(head[24:])
	if n > maxIndex || at < headerBytes || at+n != uint64(size) {
		return nil, damaged("invalid index of %d bytes at offset %d in a file of %d bytes", n, at, size)
	}
	raw := make([]byte, n)
	if err := readFull(r, raw, at); err != nil {
		return nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.DisallowUnknownFields()
	var index fileIndex
	if err := dec.Decode(&index); err != nil {
		return nil, damaged("index: %v", err)
	}
	if index.Format != format {
		return nil, fmt.Errorf("%w: %d in the index, but %d in the header", ErrNewerFormat, index.Format, format)
	}
	if err := index.checkLists(); err != nil {
		return nil, damaged("%v", err)
	}
	return &index, nil
}

func readFull(r io.ReaderAt, b []byte, at uint64) error {
	if at > math.MaxInt64 {
		return damaged("offset %d is out of range", at)
	}
	// Only a short read is an error. ReadAt may return io.EOF even if it read all
	// bytes.
	if n, err := r.ReadAt(b, int64(at)); errors.Is(err, ErrUnreadable) {
		return err
	} else if n != len(b) {
		return damaged("read %d bytes at offset %d: %v", len(b), at, err)
	}
	return nil
}

// records reads an array of count records of size bytes from the given file offset. It
// holds only a small part of the encoded array at a time.
func records[T any](r io.ReaderAt, fileBytes int64, at uint64, count, size uint32, decode func(i int, b []byte) (T, error)) ([]T, error) {
	// Check the bounds before allocating.
	if at > uint64(fileBytes) || uint64(count)*uint64(size) > uint64(fileBytes)-at {
		return nil, damaged("%d records of %d bytes at offset %d do not fit in a file of %d bytes", count, size, at, fileBytes)
	}
	const batch = 4096
	list, buffer := make([]T, 0, count), make([]byte, min(count, batch)*size)
	for left := count; left > 0; left -= min(left, batch) {
		raw := buffer[:min(left, batch)*size]
		if err := readFull(r, raw, at+uint64(len(list))*uint64(size)); err != nil {
			return nil, err
		}
		for b := range slices.Chunk(raw, int(size)) {
			record, err := decode(len(list), b)
			if err != nil {
				return nil, err
			}
			list = append(list, record)
		}
	}
	return list, nil
}

// mode is a bet mode with its rows loaded into memory.
type mode struct {
	gamelogic.Mode
	original string
	rows     []row
	parts    []part
	blocks   []block
}

func (m *mode) total() uint64 { return m.rows[len(m.rows)-1].upto }

func (m *mode) weight(at int) uint64 {
	if at == 0 {
		return m.rows[0].upto
	}
	return m.rows[at].upto - m.rows[at-1].upto
}

// fitsFormatOne reports whether a mode is within the limits of format 1.
func fitsFormatOne(rows int, totalWeight uint64) bool {
	return rows <= MaxRows && totalWeight <= math.MaxInt64
}

// readMode loads a mode's rows and checks their consistency.
func readMode(r io.ReaderAt, size int64, manifest *gamelogic.Manifest, at int, x modeIndex) (*mode, error) {
	of, unit := manifest.Modes[at], uint64(cmp.Or(manifest.UnitStake, manifest.StakeMultipleMinor))
	if x.Rows == 0 || x.Rows > maxRows {
		return nil, damaged("mode %s has %d rows", x.Mode, x.Rows)
	}
	m := &mode{Mode: of, original: of.Name}
	if x.Original != nil {
		m.original = *x.Original
	}
	if err := m.readBlocks(r, size, x); err != nil {
		return nil, err
	}
	if err := m.readParts(r, size, x); err != nil {
		return nil, err
	}
	var sum uint64
	var err error
	m.rows, err = records(r, size, x.RowsAt, x.Rows, rowBytes, func(i int, b []byte) (row, error) {
		weight := binary.LittleEndian.Uint64(b)
		sum += weight
		e := row{
			upto: sum, payoutX100: binary.LittleEndian.Uint64(b[8:]), id: binary.LittleEndian.Uint64(b[16:]),
			part: binary.LittleEndian.Uint32(b[24:]), parts: binary.LittleEndian.Uint32(b[28:]),
		}
		switch {
		case sum < weight:
			return e, damaged("mode %s: the weights exceed the 64-bit range at row %d", x.Mode, i)
		case e.parts == 0 || e.parts > maxParts || uint64(e.part)+uint64(e.parts) > uint64(len(m.parts)):
			return e, damaged("mode %s: row %d has parts %d to %d of %d", x.Mode, i, e.part, uint64(e.part)+uint64(e.parts), len(m.parts))
		case e.payoutX100 > uint64(of.MaxWinX)*100:
			return e, damaged("mode %s: row %d pays more than the manifest's maximum", x.Mode, i)
		case e.payoutX100*unit%100 != 0:
			// This payout would be rounded down on every win. Both factors are at most
			// 10⁹, so the product cannot overflow.
			return e, damaged("mode %s: row %d does not pay a whole amount at the smallest stake, %d", x.Mode, i, unit)
		}
		return e, nil
	})
	if err == nil && sum == 0 {
		err = damaged("mode %s: all weights are zero", x.Mode)
	}
	return m, err
}

func (m *mode) readBlocks(r io.ReaderAt, size int64, x modeIndex) (err error) {
	m.blocks, err = records(r, size, x.BlocksAt, x.Blocks, blockBytes, func(i int, b []byte) (block, error) {
		e := block{
			offset: binary.LittleEndian.Uint64(b), packed: binary.LittleEndian.Uint32(b[8:]), plain: binary.LittleEndian.Uint32(b[12:]),
		}
		if e.plain > maxBlock || e.packed > 2*maxBlock || e.offset < headerBytes || e.offset > uint64(size) || uint64(e.packed) > uint64(size)-e.offset {
			return e, damaged("mode %s: block %d has an invalid offset or size", x.Mode, i)
		}
		return e, nil
	})
	return err
}

func (m *mode) readParts(r io.ReaderAt, size int64, x modeIndex) (err error) {
	m.parts, err = records(r, size, x.PartsAt, x.Parts, partBytes, func(i int, b []byte) (part, error) {
		e := part{
			block: binary.LittleEndian.Uint32(b), offset: binary.LittleEndian.Uint32(b[4:]), length: binary.LittleEndian.Uint32(b[8:]),
		}
		if uint64(e.block) >= uint64(len(m.blocks)) || e.length > gamelogic.MaxPresentation ||
			uint64(e.offset)+uint64(e.length) > uint64(m.blocks[e.block].plain) {
			return e, damaged("mode %s: part %d lies outside of its block", x.Mode, i)
		}
		return e, nil
	})
	return err
}
