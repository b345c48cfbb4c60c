package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Sizes and versions of snapshot files; FORMAT.md lists the offsets.
const (
	snapshotMagic    = "EGRS"
	snapshotEnd      = "EGRE"
	snapshotVersion  = 1
	snapshotSuffix   = ".snap"
	unfinishedSuffix = ".new"
	snapshotFixed    = 12 // magic, version, zeros, length of the description
	snapshotBlock    = 256 << 10
	blockHeader      = 8 // length, checksum
	snapshotTrailer  = 4 + 8 + 8 + disk.CRCSize
	maxDescription   = 1 << 20
)

// snapshotHead is the decoded header of a snapshot file.
type snapshotHead struct {
	meta raft.SnapshotMeta // ID is unset; Size comes from the trailer
	sum  uint32            // header checksum, which seeds the block checksums
	size int64             // header size in bytes
}

func encodeSnapshotHead(m raft.SnapshotMeta) []byte {
	d := binary.BigEndian.AppendUint64(nil, m.Index)
	d = binary.BigEndian.AppendUint64(d, m.Term)
	d = binary.BigEndian.AppendUint64(d, m.ConfigurationIndex)
	d = disk.AppendBytes(d, raft.EncodeConfiguration(m.Configuration))
	b := append([]byte(snapshotMagic), snapshotVersion, byte(m.Version), 0, 0)
	b = disk.AppendBytes(b, d)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, disk.Castagnoli))
}

func decodeSnapshotHead(r io.ReaderAt) (h snapshotHead, err error) {
	fixed := make([]byte, snapshotFixed)
	if _, err := r.ReadAt(fixed, 0); err != nil {
		return h, err
	}
	n := binary.BigEndian.Uint32(fixed[8:])
	if string(fixed[:4]) != snapshotMagic || n > maxDescription {
		return h, errors.New("invalid snapshot header")
	}
	b := make([]byte, snapshotFixed+int(n)+disk.CRCSize)
	if _, err := r.ReadAt(b, 0); err != nil {
		return h, err
	}
	h.size = int64(len(b))
	h.sum = crc32.Checksum(b[:len(b)-disk.CRCSize], disk.Castagnoli)
	if h.sum != binary.BigEndian.Uint32(b[len(b)-disk.CRCSize:]) {
		return h, disk.ErrBadCRC
	}
	if b[4] > snapshotVersion {
		return h, fmt.Errorf("snapshot has version %d, this build knows %d: %w", b[4], snapshotVersion, ErrNewerFormat)
	}
	d := disk.Decoder{Rest: b[snapshotFixed : len(b)-disk.CRCSize]}
	h.meta = raft.SnapshotMeta{
		Version: raft.SnapshotVersion(b[5]), Index: d.Uint64(), Term: d.Uint64(), ConfigurationIndex: d.Uint64(),
	}
	configuration := d.Bytes()
	if err := d.Finish(); err != nil {
		return h, err
	}
	h.meta.Configuration, err = decodeConfiguration(configuration)
	return h, err
}

// decodeConfiguration turns the library's panic into an error.
func decodeConfiguration(b []byte) (c raft.Configuration, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("configuration cannot be read: %v", r)
		}
	}()
	return raft.DecodeConfiguration(b), nil
}

// blockSum returns a block's checksum, which also covers the file's seed and the block
// number.
func blockSum(seed uint32, number uint64, data []byte) uint32 {
	var b [16]byte
	binary.BigEndian.PutUint32(b[:], seed)
	binary.BigEndian.PutUint64(b[4:], number)
	binary.BigEndian.PutUint32(b[12:], uint32(len(data)))
	return crc32.Update(crc32.Checksum(b[:], disk.Castagnoli), disk.Castagnoli, data)
}

// sealBlock fills in the header of the block b, whose data starts at blockHeader.
func sealBlock(b []byte, seed uint32, number uint64) {
	data := b[blockHeader:]
	binary.BigEndian.PutUint32(b, uint32(len(data)))
	binary.BigEndian.PutUint32(b[4:], blockSum(seed, number, data))
}

func encodeSnapshotTrailer(seed uint32, blocks uint64, size int64) []byte {
	b := append([]byte(nil), snapshotEnd...)
	b = binary.BigEndian.AppendUint64(b, blocks)
	b = binary.BigEndian.AppendUint64(b, uint64(size))
	return binary.BigEndian.AppendUint32(b, crc32.Update(seed, disk.Castagnoli, b))
}

// readSnapshotEnds verifies the header and trailer, and returns the header and the
// file size.
func readSnapshotEnds(f File, name string) (h snapshotHead, size int64, err error) {
	damage := func(off int64, err error) error {
		if errors.Is(err, ErrNewerFormat) {
			return fmt.Errorf("read %s: %w", name, err)
		}
		return &DamageError{File: name, Offset: off, Reason: err.Error()}
	}
	if size, err = f.Size(); err != nil {
		return h, 0, fmt.Errorf("read %s: %w", name, err)
	}
	if h, err = decodeSnapshotHead(f); err != nil {
		return h, size, damage(0, err)
	}
	at := size - snapshotTrailer
	if at < h.size {
		return h, size, damage(size, errors.New("file ends before its trailer"))
	}
	b := make([]byte, snapshotTrailer)
	if _, err := f.ReadAt(b, at); err != nil {
		return h, size, fmt.Errorf("read %s: %w", name, err)
	}
	if string(b[:4]) != snapshotEnd || crc32.Update(h.sum, disk.Castagnoli, b[:20]) != binary.BigEndian.Uint32(b[20:]) {
		return h, size, damage(at, errors.New("no trailer: the file is truncated"))
	}
	blocks, bytes := binary.BigEndian.Uint64(b[4:]), binary.BigEndian.Uint64(b[12:])
	if bytes+blocks*blockHeader != uint64(at-h.size) {
		return h, size, damage(at, errors.New("trailer does not agree with the size of the file"))
	}
	h.meta.Size = int64(bytes)
	return h, size, nil
}
