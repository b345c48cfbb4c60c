package tree

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// The roots file has no header. Entry i describes block i, and has three hashes and a CRC-32.
// The checksum also covers formatVersion, the block size and i, so an entry is valid only in
// its place, and a file of another format is simply rebuilt.
const (
	formatVersion = 1
	entryBytes    = 3*tlog.HashSize + 4
)

var errCorrupt = errors.New("the roots file is corrupt")

// entry describes a full block.
type entry struct {
	root tlog.Hash
	// peak is the root of the largest complete subtree that ends with the block.
	peak tlog.Hash
	// chain is the journal's chain hash after the block. It covers all earlier leaves, so it
	// identifies the history to which this entry and all earlier ones belong.
	chain [32]byte
}

func (t *Tree) checksum(block uint64, hashes []byte) uint32 {
	place := binary.BigEndian.AppendUint64([]byte{formatVersion, byte(t.height)}, block)
	return crc32.ChecksumIEEE(append(place, hashes...))
}

func (t *Tree) encode(block uint64, e entry) []byte {
	b := slices.Concat(e.root[:], e.peak[:], e.chain[:])
	return binary.BigEndian.AppendUint32(b, t.checksum(block, b))
}

func (t *Tree) decode(block uint64, b []byte) (entry, error) {
	hashes := b[:entryBytes-4]
	if binary.BigEndian.Uint32(b[len(hashes):]) != t.checksum(block, hashes) {
		return entry{}, fmt.Errorf("%w at block %d", errCorrupt, block)
	}
	return entry{tlog.Hash(b), tlog.Hash(b[32:]), [32]byte(b[64:])}, nil
}

// read returns a block's entry. If it is unreadable, it has it rebuilt.
func (t *Tree) read(f io.ReaderAt, block uint64) (e entry, err error) {
	b := make([]byte, entryBytes)
	if _, err = f.ReadAt(b, int64(block*entryBytes)); err == nil {
		e, err = t.decode(block, b)
	}
	if err != nil {
		return e, t.doubt(block, err)
	}
	return e, nil
}

// peakLevel returns the level, counted in blocks, of the largest subtree that ends with a block.
func peakLevel(block uint64) int { return bits.TrailingZeros64(block + 1) }

// subtree returns the root of the 2^level blocks that end with a block, given that block's own
// root. Each left sibling on the way up is the peak of an earlier block.
func (t *Tree) subtree(f io.ReaderAt, block uint64, root tlog.Hash, level int) (tlog.Hash, error) {
	for l := range level {
		left, err := t.read(f, block-1<<l)
		if err != nil {
			return root, err
		}
		root = tlog.NodeHash(left.peak, root)
	}
	return root, nil
}
