package seglog

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// A segment consists of a header sector, batches, and zeros. Each batch starts on a
// sector boundary, so a write never touches a sector of an acknowledged batch.
// FORMAT.md lists the offsets.
const (
	formatVersion = 1
	sectorBytes   = 512
	batchHeader   = 32
	segmentMagic  = "EGRL"
	batchMagic    = "EGRB"
	segmentSuffix = ".log"
	newSuffix     = ".new"
	ownerSize     = 16
)

// segmentHead is the header of a segment file.
type segmentHead struct {
	number uint64
	salt   uint64 // random checksum seed, so that stale or user-supplied bytes cannot pass as a batch
	size   uint64 // initial file size; the file may have grown
	owner  [ownerSize]byte
}

// ownerOf returns the hash that identifies a cluster and node in segment headers.
func ownerOf(cluster, node string) (o [ownerSize]byte) {
	h := sha256.Sum256(binary.BigEndian.AppendUint32([]byte(cluster+"\x00"+node), uint32(len(cluster))))
	copy(o[:], h[:])
	return o
}

func segmentName(number uint64) string { return fmt.Sprintf("%020d%s", number, segmentSuffix) }

func segmentNumber(name string) (uint64, bool) {
	digits, ok := strings.CutSuffix(name, segmentSuffix)
	if !ok || len(digits) != 20 {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	return n, err == nil
}

func (h segmentHead) encode() []byte {
	b := make([]byte, 0, sectorBytes)
	b = append(b, segmentMagic...)
	b = append(b, formatVersion, 0, 0, 0)
	b = binary.BigEndian.AppendUint64(b, h.number)
	b = binary.BigEndian.AppendUint64(b, h.salt)
	b = binary.BigEndian.AppendUint64(b, h.size)
	b = append(b, h.owner[:]...)
	b = b[:sectorBytes-crcSize]
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, disk.Castagnoli))
}

func decodeSegmentHead(b []byte) (h segmentHead, err error) {
	if len(b) < sectorBytes {
		return h, errors.New("file is shorter than its header")
	}
	body := b[:sectorBytes-crcSize]
	if string(b[:4]) != segmentMagic || crc32.Checksum(body, disk.Castagnoli) != binary.BigEndian.Uint32(b[len(body):]) {
		return h, errors.New("log segment header has a wrong magic number or checksum")
	}
	if b[4] != formatVersion {
		return h, fmt.Errorf("segment has version %d, this build knows %d: %w", b[4], formatVersion, disk.ErrNewerFormat)
	}
	h.number = binary.BigEndian.Uint64(b[8:])
	h.salt = binary.BigEndian.Uint64(b[16:])
	h.size = binary.BigEndian.Uint64(b[24:])
	copy(h.owner[:], b[32:])
	return h, nil
}

// batchHead describes a batch; the payload follows it.
type batchHead struct {
	number uint64 // consecutive across the whole log
	length uint32 // payload size
	sum    uint32 // CRC32C of the payload
	second uint32 // IEEE CRC of the payload; 0 if written by an older build
}

// span returns the size of a batch on disk, rounded up to whole sectors.
func span(payload int) int64 {
	return (int64(batchHeader+payload) + sectorBytes - 1) / sectorBytes * sectorBytes
}

// place returns the checksum seed for a batch at offset in this segment.
func (h segmentHead) place(offset int64) uint32 {
	var b [24]byte
	binary.BigEndian.PutUint64(b[:], h.salt)
	binary.BigEndian.PutUint64(b[8:], h.number)
	binary.BigEndian.PutUint64(b[16:], uint64(offset))
	return crc32.Checksum(b[:], disk.Castagnoli)
}

// sealBatch fills in the header of the batch b, whose payload starts at batchHeader.
func (h segmentHead) sealBatch(b []byte, number uint64, offset int64) {
	seed := h.place(offset)
	copy(b, batchMagic)
	b[4], b[5], b[6], b[7] = formatVersion, 0, 0, 0
	binary.BigEndian.PutUint64(b[8:], number)
	binary.BigEndian.PutUint32(b[16:], uint32(len(b)-batchHeader))
	binary.BigEndian.PutUint32(b[20:], crc32.Update(seed, disk.Castagnoli, b[batchHeader:]))
	binary.BigEndian.PutUint32(b[24:], crc32.Update(seed, crc32.IEEETable, b[batchHeader:]))
	binary.BigEndian.PutUint32(b[28:], crc32.Update(seed, disk.Castagnoli, b[:28]))
}

var errNoBatch = errors.New("no batch header")

// decodeBatchHead decodes the header of the batch at offset.
func (h segmentHead) decodeBatchHead(b []byte, offset int64) (batchHead, error) {
	if len(b) < batchHeader || string(b[:4]) != batchMagic ||
		crc32.Update(h.place(offset), disk.Castagnoli, b[:28]) != binary.BigEndian.Uint32(b[28:]) {
		return batchHead{}, errNoBatch
	}
	if b[4] != formatVersion {
		return batchHead{}, fmt.Errorf("batch has version %d, this build knows %d: %w", b[4], formatVersion, disk.ErrNewerFormat)
	}
	return batchHead{
		number: binary.BigEndian.Uint64(b[8:]),
		length: binary.BigEndian.Uint32(b[16:]),
		sum:    binary.BigEndian.Uint32(b[20:]),
		second: binary.BigEndian.Uint32(b[24:]),
	}, nil
}

// payload returns the checked payload of a batch, or false.
func (h segmentHead) payload(b []byte, bh batchHead, offset int64) ([]byte, bool) {
	if uint64(len(b)) < batchHeader+uint64(bh.length) {
		return nil, false
	}
	p := b[batchHeader : batchHeader+int(bh.length)]
	return p, crc32.Update(h.place(offset), disk.Castagnoli, p) == bh.sum
}

// castagnoliPoly is the polynomial in the bit order of hash/crc32.
const castagnoliPoly = crc32.Castagnoli

func crcUpdate(seed uint32, b []byte) uint32 { return crc32.Update(seed, disk.Castagnoli, b) }
