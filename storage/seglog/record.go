package seglog

import (
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Sizes of an entry's record.
const (
	crcSize        = 4
	maxRecordBytes = 64 << 20
)

// decodeRecord checks the record at the start of b and decodes it; n is its
// size. Data and Extensions alias b.
func decodeRecord(b []byte, group uint32) (l raft.Log, n int, err error) {
	if len(b) < disk.LogHeaderSize+crcSize {
		return l, 0, disk.ErrShortRecord
	}
	if b[0] != disk.LogVersion {
		return l, 0, fmt.Errorf("log record has version %d: %w", b[0], disk.ErrNewerFormat)
	}
	size := disk.LogBodySize(b) + crcSize
	if size > uint64(len(b)) {
		return l, 0, disk.ErrShortRecord
	}
	body := b[:size-crcSize]
	if disk.GroupCRC(group, body) != binary.BigEndian.Uint32(b[size-crcSize:]) {
		return l, 0, disk.ErrBadCRC
	}
	return disk.LogOf(body), int(size), nil
}
