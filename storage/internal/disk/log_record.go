package disk

import (
	"encoding/binary"
	"time"

	"github.com/hashicorp/raft"
)

// Both kinds of Raft log store an entry as the same record. FORMAT.md lists the offsets.
const (
	LogVersion    = 1
	LogHeaderSize = 34
)

// LogSize returns the size of an entry's record.
func LogSize(l *raft.Log) int { return LogHeaderSize + len(l.Data) + len(l.Extensions) + CRCSize }

// AppendLog appends an entry's record to dst.
func AppendLog(dst []byte, group uint32, l *raft.Log) []byte {
	start := len(dst)
	dst = append(dst, LogVersion, byte(l.Type))
	dst = binary.BigEndian.AppendUint64(dst, l.Term)
	dst = binary.BigEndian.AppendUint64(dst, l.Index)
	var at int64
	if !l.AppendedAt.IsZero() {
		at = l.AppendedAt.UnixNano()
	}
	dst = binary.BigEndian.AppendUint64(dst, uint64(at))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(l.Data)))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(l.Extensions)))
	dst = append(dst, l.Data...)
	dst = append(dst, l.Extensions...)
	return binary.BigEndian.AppendUint32(dst, GroupCRC(group, dst[start:]))
}

// LogBodySize returns the size that a record's header states for the record without its checksum.
func LogBodySize(header []byte) uint64 {
	return LogHeaderSize + uint64(binary.BigEndian.Uint32(header[26:])) + uint64(binary.BigEndian.Uint32(header[30:]))
}

// LogOf decodes a record whose version, size and checksum the caller has checked. body lacks the
// checksum, and Data and Extensions alias it.
func LogOf(body []byte) raft.Log {
	l := raft.Log{
		Type:  raft.LogType(body[1]),
		Term:  binary.BigEndian.Uint64(body[2:]),
		Index: binary.BigEndian.Uint64(body[10:]),
	}
	if at := int64(binary.BigEndian.Uint64(body[18:])); at != 0 {
		l.AppendedAt = time.Unix(0, at).UTC()
	}
	payload, n := body[LogHeaderSize:], int(binary.BigEndian.Uint32(body[26:]))
	if n > 0 {
		l.Data = payload[:n:n]
	}
	if len(payload) > n {
		l.Extensions = payload[n:]
	}
	return l
}
