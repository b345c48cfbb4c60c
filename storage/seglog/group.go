package seglog

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

var (
	_ raft.LogStore          = (*Group)(nil)
	_ raft.MonotonicLogStore = (*Group)(nil)
)

// Group is the log of one Raft group. Its stable store is separate; see
// storage.GroupLog.
//
// view is the range of entries that readers see, including writes that are still
// queued. index holds the file locations of the durable entries. flushed is the
// sequence number (ticket) of the last durable write. index and flushed catch up with
// view as the queued writes reach the disk, in order. Every entry in view is in the
// cache or the index. mu is never held during I/O.
type Group struct {
	log    *Log
	id     uint32
	ticket atomic.Uint64 // sequence number of the group's last queued write

	mu      sync.Mutex
	view    extent
	cache   tailCache
	index   index
	flushed uint64

	// Owned by the writer goroutine.
	disk extent
}

// IsMonotonic returns true, which makes Raft delete the whole log after it restores a
// snapshot. Otherwise a later leader could send stale entries from before the gap and
// cause a follower to truncate committed entries.
func (g *Group) IsMonotonic() bool { return true }

// FirstIndex returns the first index of the log, 0 when it is empty.
func (g *Group) FirstIndex() (uint64, error) {
	e, err := g.extent()
	return e.first, err
}

// LastIndex returns the last index of the log, 0 when it is empty.
func (g *Group) LastIndex() (uint64, error) {
	e, err := g.extent()
	return e.last, err
}

func (g *Group) extent() (extent, error) {
	if g.log.shut.Load() {
		return extent{}, disk.ErrClosed
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.view, nil
}

// Ticket returns the sequence number of the group's latest write. Pass it to Await to
// wait until all of the group's writes so far are durable. It never decreases.
func (g *Group) Ticket() uint64 { return g.ticket.Load() }

// Await blocks until all writes up to the sequence number ticket, as returned by
// Ticket, are durable. It returns disk.ErrFailed if a write failed, or disk.ErrClosed
// after Close or Abandon.
func (g *Group) Await(ticket uint64) error { return g.log.await(ticket) }

// GetLog reads the entry at index into out, or returns raft.ErrLogNotFound. Data is
// shared between callers and must not be modified. A checksum mismatch returns a
// *disk.DamageError.
func (g *Group) GetLog(index uint64, out *raft.Log) error {
	for {
		if g.log.shut.Load() {
			return disk.ErrClosed
		}
		g.mu.Lock()
		if !g.view.has(index) {
			g.mu.Unlock()
			return raft.ErrLogNotFound
		}
		if g.cache.get(index, out) {
			g.mu.Unlock()
			return nil
		}
		p := g.index.at(index)
		g.mu.Unlock()
		s := g.log.hold(p.segment)
		if s == nil {
			continue // the entry was truncated or moved concurrently
		}
		l, err := s.read(make([]byte, p.length), p, g.id, index)
		g.log.letGo(s)
		if err == nil {
			*out = l
		}
		return err
	}
}

// read reads the record at p into b and decodes it.
func (s *segment) read(b []byte, p loc, group uint32, index uint64) (raft.Log, error) {
	if _, err := s.file.ReadAt(b, int64(p.offset)); err != nil {
		return raft.Log{}, fmt.Errorf("read entry %d of group %d from %s: %w", index, group, s.name(), err)
	}
	l, n, err := decodeRecord(b, group)
	if err == nil && (n != len(b) || l.Index != index) {
		err = errors.New("found a different record at this offset")
	}
	if err != nil {
		return raft.Log{}, &disk.DamageError{
			File: s.name(), Group: group, Index: index, Offset: int64(p.offset), Reason: err.Error(),
		}
	}
	return l, nil
}

// StoreLog is StoreLogs with one entry.
func (g *Group) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

// StoreLogs atomically appends contiguous entries and returns once they are queued and
// visible to readers. Use Ticket and Await to wait until they are durable. It blocks
// only if the queue is full.
//
// The entries normally start right after the last index. If they start earlier, they
// replace the log from that point. If they leave a gap, they replace the whole log.
// Raft does that only when a snapshot covers the gap, after a crash between storing
// the snapshot and deleting the old log.
func (g *Group) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return g.log.refused()
	}
	r, err := g.encode(logs)
	if err != nil {
		return err
	}
	if err := g.log.enqueue(r); err != nil {
		return fmt.Errorf("store %d entries of group %d: %w", len(logs), g.id, err)
	}
	return nil
}

func (g *Group) encode(logs []*raft.Log) (*request, error) {
	total := 0
	for i, l := range logs {
		if l.Index == 0 || l.Index != logs[0].Index+uint64(i) {
			return nil, fmt.Errorf("store entries of group %d: index %d is not contiguous", g.id, l.Index)
		}
		n := disk.LogSize(l)
		if total += n; n > maxRecordBytes || total > maxCallBytes {
			return nil, fmt.Errorf("store entries of group %d: entry %d of %d bytes exceeds %d, or the total exceeds %d",
				g.id, l.Index, n, maxRecordBytes, maxCallBytes)
		}
	}
	r := &request{
		kind:    opAppend,
		group:   g,
		records: make([]byte, 0, total),
		places:  make([]loc, len(logs)),
		logs:    make([]raft.Log, len(logs)),
	}
	for i, l := range logs {
		start := len(r.records)
		r.records = disk.AppendLog(r.records, g.id, l)
		r.places[i] = loc{offset: uint32(start), length: uint32(len(r.records) - start)}
		r.logs[i] = aliased(*l, r.records[start:])
	}
	return r, nil
}

// aliased returns l with Data and Extensions pointing into rec, so that the cache does
// not retain the caller's buffers.
func aliased(l raft.Log, rec []byte) raft.Log {
	n, m := len(l.Data), len(l.Extensions)
	rec = rec[disk.LogHeaderSize : disk.LogHeaderSize+n+m : disk.LogHeaderSize+n+m]
	l.Data, l.Extensions = nil, nil
	if n > 0 {
		l.Data = rec[:n:n]
	}
	if m > 0 {
		l.Extensions = rec[n:]
	}
	return l
}

// DeleteRange atomically removes the entries in [lo, hi], which must be a prefix, a
// suffix or all of the log. A range outside the log is a no-op. It returns once the
// truncation is queued. Use Ticket and Await to wait until it is durable. Only the
// log's new first and last index are written. Disk space is reclaimed in the
// background, one segment at a time.
func (g *Group) DeleteRange(lo, hi uint64) error {
	e, err := g.extent()
	if err != nil {
		return err
	}
	if hi < lo || e.first == 0 || hi < e.first || lo > e.last {
		return g.log.refused() // report a failed log even if there is nothing to delete
	}
	if err := g.log.enqueue(&request{kind: opCut, group: g, lo: lo, hi: hi}); err != nil {
		return fmt.Errorf("delete %d to %d of group %d: %w", lo, hi, g.id, err)
	}
	return nil
}

// plan sets r.after to the range of indexes that the log will have after the request,
// and reports whether the request changes anything. The caller holds g.mu.
func (g *Group) plan(r *request) (change bool, err error) {
	switch r.kind {
	case opAppend:
		r.after = g.view.with(r.logs[0].Index, r.logs[len(r.logs)-1].Index)
		return true, nil
	case opCut:
		r.after, err = g.view.without(r.lo, r.hi)
		return err == nil && r.after != g.view, err
	default: // for opCarry, the writer later checks which entries still need copying
		return true, nil
	}
}

// show makes a queued request visible to readers. The caller holds g.mu.
func (g *Group) show(r *request) {
	switch r.kind {
	case opAppend:
		g.cache.store(r.logs, len(r.records), r.ticket)
	case opCut:
	default:
		return
	}
	g.view = r.after
	g.cache.trim(r.after)
	g.ticket.Store(r.ticket)
}
