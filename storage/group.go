package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const (
	// sliceKeys bounds the keys one transaction deletes, so that an append
	// never waits long behind a compaction.
	sliceKeys = 1000
	// appendFill is bbolt's page fill ratio for logs. It can be high because keys are
	// appended in order.
	appendFill = 0.95
)

var (
	_ raft.LogStore          = (*Group)(nil)
	_ raft.StableStore       = (*Group)(nil)
	_ raft.MonotonicLogStore = (*Group)(nil)
)

// Group is the log and stable store of one Raft group, both in the node file.
//
// The Store's writer goroutine owns disk and diskStable. mu guards view, stable and
// cache, which reflect the durable state. It is never held during I/O.
type Group struct {
	store   *Store
	id      uint32
	tickets atomic.Uint64 // number of durable changes to the log

	mu     sync.Mutex
	view   logRange
	stable map[string][]byte // values are never changed in place
	cache  tailCache

	// Owned by the writer goroutine.
	disk       logRange
	diskStable map[string][]byte
}

func newGroup(s *Store, id uint32) *Group {
	return &Group{store: s, id: id, cache: tailCache{limit: s.cfg.CacheBytes}}
}

// Group returns the log and stable store of a group. The same id always returns the
// same handle. A group uses no disk space until its first write.
func (s *Store) Group(id uint32) GroupLog {
	if s.log != nil {
		return segmentGroup{s.log.Group(id), s.group(id)}
	}
	return s.group(id)
}

func (s *Store) group(id uint32) *Group {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.groups[id]
	if g == nil {
		g = newGroup(s, id)
		s.groups[id] = g
	}
	return g
}

// IsMonotonic returns true, which makes Raft delete the whole log after it restores a
// snapshot. Otherwise a later leader could send stale entries from before the gap and
// cause a follower to truncate committed entries.
func (g *Group) IsMonotonic() bool { return true }

// FirstIndex returns the first index of the log, 0 when it is empty.
func (g *Group) FirstIndex() (uint64, error) {
	r, err := g.extent()
	return r.first, err
}

// LastIndex returns the last index of the log, 0 when it is empty.
func (g *Group) LastIndex() (uint64, error) {
	r, err := g.extent()
	return r.last, err
}

func (g *Group) extent() (logRange, error) {
	if err := g.store.readable(); err != nil {
		return logRange{}, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.view, nil
}

func (s *Store) readable() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	return nil
}

// GetLog reads the entry at index into out, or returns raft.ErrLogNotFound. Data is
// shared between callers and must not be modified. A checksum mismatch returns a
// *DamageError.
func (g *Group) GetLog(index uint64, out *raft.Log) error {
	if err := g.store.readable(); err != nil {
		return err
	}
	g.mu.Lock()
	if !g.view.has(index) {
		g.mu.Unlock()
		return raft.ErrLogNotFound
	}
	l, ok := g.cache.get(index)
	g.mu.Unlock()
	if ok {
		*out = l
		return nil
	}
	return g.readLog(index, out)
}

func (g *Group) readLog(index uint64, out *raft.Log) error {
	found := false
	err := g.store.db.View(func(tx *bbolt.Tx) error {
		b := logBucket(tx, g.id)
		if b == nil {
			return nil
		}
		v := b.Get(indexKey(index))
		if v == nil {
			return nil
		}
		found = true
		// v is valid only during the transaction.
		l, err := decodeLog(slices.Clone(v), g.id, index)
		if err != nil {
			return damaged(g.id, index, err)
		}
		*out = l
		return nil
	})
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return ErrClosed
	}
	if err != nil || found {
		return err
	}
	// The entry may have been deleted since GetLog checked the range.
	g.mu.Lock()
	gone := !g.view.has(index)
	g.mu.Unlock()
	if gone {
		return raft.ErrLogNotFound
	}
	return damaged(g.id, index, errors.New("record has vanished"))
}

// StoreLog is StoreLogs with one entry.
func (g *Group) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

// StoreLogs atomically appends contiguous entries and returns once they are durable.
// They normally start right after the last index. If they start earlier, they replace
// the log from that point. If they leave a gap, they replace the whole log. Raft does
// that only when a snapshot covers the gap, after a crash between storing the snapshot
// and deleting the old log.
func (g *Group) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return g.store.readable()
	}
	recs, total, err := g.encode(logs)
	if err != nil {
		return err
	}
	more, err := g.append(recs, total)
	if err == nil && more {
		err = g.clean()
	}
	if err != nil {
		return fmt.Errorf("store %d entries of group %d: %w", len(logs), g.id, err)
	}
	g.tickets.Add(1)
	return nil
}

// encoded is a log entry and its encoding. log.Data points into rec.
type encoded struct {
	log raft.Log
	rec []byte
}

func (g *Group) encode(logs []*raft.Log) ([]encoded, int, error) {
	total := 0
	for i, l := range logs {
		if l.Index == 0 || l.Index != logs[0].Index+uint64(i) {
			return nil, 0, fmt.Errorf("store entries of group %d: index %d is not contiguous", g.id, l.Index)
		}
		if n := disk.LogSize(l); n > maxRecordBytes {
			return nil, 0, fmt.Errorf("store entries of group %d: entry %d of %d bytes exceeds %d", g.id, l.Index, n, maxRecordBytes)
		}
		total += disk.LogSize(l)
	}
	buf := make([]byte, 0, total)
	recs := make([]encoded, len(logs))
	for i, l := range logs {
		start := len(buf)
		buf = disk.AppendLog(buf, g.id, l)
		rec := buf[start:len(buf):len(buf)]
		recs[i] = encoded{log: *l, rec: rec}
		// The cache must not alias the caller's buffers.
		data := rec[disk.LogHeaderSize : len(rec)-disk.CRCSize]
		recs[i].log.Data, recs[i].log.Extensions = nil, nil
		if n := len(l.Data); n > 0 {
			recs[i].log.Data = data[:n:n]
		}
		if n := len(l.Data); len(l.Extensions) > 0 {
			recs[i].log.Extensions = data[n:]
		}
	}
	return recs, total, nil
}

// append writes the records to the log. If they replace existing entries, more reports
// whether some of those entries still have to be deleted from the database.
func (g *Group) append(recs []encoded, total int) (more bool, err error) {
	first, last := recs[0].log.Index, recs[len(recs)-1].log.Index
	var next logRange
	err = g.store.submit(&request{
		records: len(recs),
		bytes:   total,
		apply: func(tx *bbolt.Tx) error {
			gb, err := g.bucket(tx)
			if err != nil {
				return err
			}
			old := g.disk
			next = logRange{old.first, last}
			if !old.has(first) && first != old.last+1 || old.first == 0 {
				next.first = first
			}
			lb := gb.Bucket([]byte(bucketLog))
			lb.FillPercent = appendFill
			for _, r := range recs {
				if err := lb.Put(indexKey(r.log.Index), r.rec); err != nil {
					return err
				}
			}
			if err := g.putRange(gb, next); err != nil {
				return err
			}
			if old.first != 0 && first != old.last+1 {
				more, err = g.sweep(lb)
			}
			return err
		},
		publish: func() {
			g.mu.Lock()
			g.view = next
			g.cache.store(recs)
			g.mu.Unlock()
		},
	})
	return more, err
}

// putRange stores the log's first and last index. Only the writer goroutine calls it.
func (g *Group) putRange(gb *bbolt.Bucket, r logRange) error {
	g.disk = r
	return gb.Put([]byte(keyRange), disk.Seal(groupBucket(g.id)+"/"+keyRange, r.encode()))
}

// bucket returns the group's bucket, creating it on the first write. Only the writer
// goroutine calls it.
func (g *Group) bucket(tx *bbolt.Tx) (*bbolt.Bucket, error) {
	name := []byte(groupBucket(g.id))
	if b := tx.Bucket(name); b != nil {
		return b, nil
	}
	b, err := tx.CreateBucket(name)
	if err != nil {
		return nil, err
	}
	if _, err := b.CreateBucket([]byte(bucketLog)); err != nil {
		return nil, err
	}
	if err := g.putStable(b, map[string][]byte{}); err != nil {
		return nil, err
	}
	if err := g.putRange(b, logRange{}); err != nil {
		return nil, err
	}
	id := g.store.identity
	id.groups = append(slices.Clone(id.groups), g.id)
	slices.Sort(id.groups)
	g.store.mu.Lock()
	g.store.identity = id
	g.store.mu.Unlock()
	return b, putIdentity(tx, id)
}

func logBucket(tx *bbolt.Tx, id uint32) *bbolt.Bucket {
	b := tx.Bucket([]byte(groupBucket(id)))
	if b == nil {
		return nil
	}
	return b.Bucket([]byte(bucketLog))
}

func indexKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }
