package backup

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// entryHeaderBytes covers an entry's index, term, time, type and data length.
const entryHeaderBytes = 8 + 8 + 8 + 1 + 4

// PutEntries uploads the entries from m.First to m.Index, which it reads with get.
func (w *Writer) PutEntries(ctx context.Context, m Manifest, get func(index uint64, into *raft.Log) error) (Manifest, error) {
	m.Kind = KindEntries
	return w.Put(ctx, m, entriesWriter(m, get))
}

func entriesWriter(m Manifest, get func(index uint64, into *raft.Log) error) func(io.Writer) error {
	return func(out io.Writer) error {
		var b []byte
		for index := m.First; index <= m.Index; index++ {
			var l raft.Log
			if err := get(index, &l); err != nil {
				return err
			}
			b = binary.BigEndian.AppendUint64(b[:0], l.Index)
			b = binary.BigEndian.AppendUint64(b, l.Term)
			b = binary.BigEndian.AppendUint64(b, uint64(l.AppendedAt.UnixMilli()))
			b = binary.BigEndian.AppendUint32(append(b, byte(l.Type)), uint32(len(l.Data)))
			b = append(b, l.Data...)
			if _, err := out.Write(b); err != nil {
				return err
			}
		}
		return nil
	}
}

// EntryDigest returns a head's digest of a log entry, which is "" unless the entry is a command.
func EntryDigest(get func(index uint64, into *raft.Log) error, index uint64) (digest string, found bool) {
	var l raft.Log
	if found = get(index, &l) == nil; !found || l.Type != raft.LogCommand {
		return "", found
	}
	sum := sha256.Sum256(l.Data)
	return hex.EncodeToString(sum[:8]), true
}

// Entries returns the Raft entries of one manifest, of all types, after verifying the
// whole object.
func (r *Reader) Entries(ctx context.Context, m Manifest) (logs []*raft.Log, err error) {
	b, err := r.ReadAll(ctx, m)
	if err != nil {
		return nil, err
	}
	for index := m.First; index <= m.Index; index++ {
		if len(b) < entryHeaderBytes || binary.BigEndian.Uint64(b) != index {
			return nil, ErrCorruptObject.errorf("%s lacks entry %d", m.Object.Name, index)
		}
		end := entryHeaderBytes + int64(binary.BigEndian.Uint32(b[25:]))
		if end > int64(len(b)) {
			return nil, ErrCorruptObject.errorf("%s ends within entry %d", m.Object.Name, index)
		}
		logs = append(logs, &raft.Log{
			Index: index, Term: binary.BigEndian.Uint64(b[8:]), AppendedAt: time.UnixMilli(int64(binary.BigEndian.Uint64(b[16:]))),
			Type: raft.LogType(b[24]), Data: b[entryHeaderBytes:end:end],
		})
		b = b[end:]
	}
	return logs, nil
}
