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

	"github.com/edgereel/edgereel/gamelogic"
)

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
	return &index, nil
}

func readFull(r io.ReaderAt, b []byte, at uint64) error {
	if at > math.MaxInt64 {
		return damaged("offset %d is out of range", at)
	}
	// Only a short read is an error. ReadAt may return io.EOF even if it read all
	// bytes.
	if n, err := r.ReadAt(b, int64(at)); n != len(b) {
		return damaged("read %d bytes at offset %d: %v", len(b), at, err)
	}
	return nil
}

// section reads an array of fixed-size records, count*size bytes in total, from the
// given file offset.
func section(r io.ReaderAt, fileBytes int64, at uint64, count, size uint32) ([]byte, error) {
	n := uint64(count) * uint64(size)
	// Check the bounds before allocating.
	if at > uint64(fileBytes) || n > uint64(fileBytes)-at {
		return nil, damaged("%d records of %d bytes at offset %d do not fit in a file of %d bytes", count, size, at, fileBytes)
	}
	b := make([]byte, n)
	return b, readFull(r, b, at)
}

// mode is a bet mode with its rows loaded into memory.
type mode struct {
	gamelogic.Mode
	original string
	// upto[i] is the sum of the weights of rows 0 to i.
	upto   []uint64
	rows   []row
	parts  []part
	blocks []block
}

func (m *mode) total() uint64 { return m.upto[len(m.upto)-1] }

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
	raw, err := section(r, size, x.RowsAt, x.Rows, rowBytes)
	if err != nil {
		return nil, err
	}
	m.upto, m.rows = make([]uint64, x.Rows), make([]row, x.Rows)
	var sum uint64
	for i := range m.rows {
		b := raw[i*rowBytes:]
		w := binary.LittleEndian.Uint64(b)
		m.rows[i] = row{
			payoutX100: binary.LittleEndian.Uint64(b[8:]), id: binary.LittleEndian.Uint64(b[16:]),
			part: binary.LittleEndian.Uint32(b[24:]), parts: binary.LittleEndian.Uint32(b[28:]),
		}
		sum += w
		m.upto[i] = sum
		if sum < w {
			return nil, damaged("mode %s: the weights exceed the 64-bit range at row %d", x.Mode, i)
		}
		if e := m.rows[i]; e.parts == 0 || e.parts > maxParts || uint64(e.part)+uint64(e.parts) > uint64(len(m.parts)) {
			return nil, damaged("mode %s: row %d has parts %d to %d of %d", x.Mode, i, e.part, uint64(e.part)+uint64(e.parts), len(m.parts))
		}
		if m.rows[i].payoutX100 > uint64(of.MaxWinX)*100 {
			return nil, damaged("mode %s: row %d pays more than the manifest's maximum", x.Mode, i)
		}
		// Reject payouts that would be rounded down on every win. Both factors are at
		// most 10⁹, so the product cannot overflow.
		if m.rows[i].payoutX100*unit%100 != 0 {
			return nil, damaged("mode %s: row %d does not pay a whole amount at the smallest stake, %d", x.Mode, i, unit)
		}
	}
	if sum == 0 {
		return nil, damaged("mode %s: all weights are zero", x.Mode)
	}
	return m, nil
}

func (m *mode) readBlocks(r io.ReaderAt, size int64, x modeIndex) error {
	raw, err := section(r, size, x.BlocksAt, x.Blocks, blockBytes)
	if err != nil {
		return err
	}
	m.blocks = make([]block, x.Blocks)
	for i := range m.blocks {
		b := raw[i*blockBytes:]
		e := block{
			offset: binary.LittleEndian.Uint64(b), packed: binary.LittleEndian.Uint32(b[8:]), plain: binary.LittleEndian.Uint32(b[12:]),
		}
		if e.plain > maxBlock || e.offset < headerBytes || e.offset > uint64(size) || uint64(e.packed) > uint64(size)-e.offset {
			return damaged("mode %s: block %d has an invalid offset or size", x.Mode, i)
		}
		m.blocks[i] = e
	}
	return nil
}

func (m *mode) readParts(r io.ReaderAt, size int64, x modeIndex) error {
	raw, err := section(r, size, x.PartsAt, x.Parts, partBytes)
	if err != nil {
		return err
	}
	m.parts = make([]part, x.Parts)
	for i := range m.parts {
		b := raw[i*partBytes:]
		e := part{
			block: binary.LittleEndian.Uint32(b), offset: binary.LittleEndian.Uint32(b[4:]), length: binary.LittleEndian.Uint32(b[8:]),
		}
		if uint64(e.block) >= uint64(len(m.blocks)) || e.length > gamelogic.MaxPresentation ||
			uint64(e.offset)+uint64(e.length) > uint64(m.blocks[e.block].plain) {
			return damaged("mode %s: part %d lies outside of its block", x.Mode, i)
		}
		m.parts[i] = e
	}
	return nil
}
