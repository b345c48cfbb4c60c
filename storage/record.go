package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Limits of the records in node.db.
const (
	maxRecordBytes  = 64 << 20
	maxKeyValueSize = 1 << 20
)

// decodeLog checks a record and decodes it; Data and Extensions alias b.
func decodeLog(b []byte, group uint32, index uint64) (raft.Log, error) {
	if len(b) < disk.LogHeaderSize+disk.CRCSize {
		return raft.Log{}, disk.ErrShortRecord
	}
	body, sum := b[:len(b)-disk.CRCSize], binary.BigEndian.Uint32(b[len(b)-disk.CRCSize:])
	if disk.GroupCRC(group, body) != sum {
		return raft.Log{}, disk.ErrBadCRC
	}
	if b[0] != disk.LogVersion {
		return raft.Log{}, fmt.Errorf("log record has version %d: %w", b[0], ErrNewerFormat)
	}
	if disk.LogBodySize(b) != uint64(len(body)) {
		return raft.Log{}, errors.New("record lengths do not match")
	}
	l := disk.LogOf(body)
	if l.Index != index {
		return raft.Log{}, fmt.Errorf("record of index %d stored under %d", l.Index, index)
	}
	return l, nil
}

// identityVersion is the identity record's version in a directory that uses
// LogSegments. Older binaries, which support only LogBolt, reject this version and so
// cannot open the directory. Directories that use LogBolt keep version 1.
const identityVersion = 2

// identity records the cluster and node that own the data directory.
type identity struct {
	boot    uint64
	cluster string
	node    string
	groups  []uint32
	log     LogKind
}

// seal encodes the identity in the oldest version that can represent it.
func (id identity) seal() []byte {
	if id.log == LogBolt {
		return disk.Seal(keyIdentity, id.encode())
	}
	return disk.SealAs(identityVersion, keyIdentity, append(id.encode(), byte(id.log)))
}

func (id identity) encode() []byte {
	b := binary.BigEndian.AppendUint64(nil, id.boot)
	b = disk.AppendBytes(b, []byte(id.cluster))
	b = disk.AppendBytes(b, []byte(id.node))
	b = binary.BigEndian.AppendUint32(b, uint32(len(id.groups)))
	for _, g := range id.groups {
		b = binary.BigEndian.AppendUint32(b, g)
	}
	return b
}

func decodeIdentity(sealed []byte) (identity, error) {
	version, b, err := disk.UnsealUpTo(identityVersion, keyIdentity, sealed)
	if err != nil {
		return identity{}, err
	}
	d := disk.Decoder{Rest: b}
	id := identity{boot: d.Uint64(), cluster: string(d.Bytes()), node: string(d.Bytes()), log: LogBolt}
	for n := d.Uint32(); n > 0 && !d.Bad; n-- {
		id.groups = append(id.groups, d.Uint32())
	}
	if version == identityVersion {
		if p := d.Take(1); p != nil {
			id.log = LogKind(p[0])
		}
		if !d.Bad && id.log != LogSegments {
			return identity{}, fmt.Errorf("kind of log %d is not known to this build: %w", id.log, ErrNewerFormat)
		}
	}
	return id, d.Finish()
}

// logRange holds the first and last index of a log. Both are 0 if the log is empty.
// Database keys outside the range are left over from a truncation and will be deleted.
type logRange struct{ first, last uint64 }

func (r logRange) encode() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, r.first), r.last)
}

func decodeRange(b []byte) (logRange, error) {
	d := disk.Decoder{Rest: b}
	r := logRange{first: d.Uint64(), last: d.Uint64()}
	if err := d.Finish(); err != nil {
		return logRange{}, err
	}
	if (r.first == 0) != (r.last == 0) || r.first > r.last {
		return logRange{}, fmt.Errorf("impossible log range %d to %d", r.first, r.last)
	}
	return r, nil
}

func (r logRange) has(index uint64) bool { return r.first != 0 && index >= r.first && index <= r.last }

func encodeTable(m map[string][]byte) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(m)))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		b = disk.AppendBytes(disk.AppendBytes(b, []byte(k)), m[k])
	}
	return b
}

func decodeTable(b []byte) (map[string][]byte, error) {
	d := disk.Decoder{Rest: b}
	m := make(map[string][]byte)
	for n := d.Uint32(); n > 0 && !d.Bad; n-- {
		k := string(d.Bytes())
		m[k] = slices.Clone(d.Bytes())
	}
	return m, d.Finish()
}
