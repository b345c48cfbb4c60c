package seglog

import (
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// maxQueuedBytes is the queue size above which callers block.
const maxQueuedBytes = 64 << 20

// request is one change to a group's log, or the clean-shutdown marker.
type request struct {
	kind   byte
	group  *Group
	ticket uint64
	after  extent // the group's index range after this append or cut and all earlier requests
	// For opAppend and opCarry.
	records []byte
	places  []loc      // record locations; offsets refer to r.records at first, and to the segment once written
	logs    []raft.Log // opAppend: entries for the cache, pointing into records
	from    []loc      // opCarry: the old locations
	indexes []uint64   // opCarry: the log indexes
	// For opCut.
	lo, hi uint64
}

func (r *request) size() int { return len(r.records) + entriesHead + 16 }

// enqueue queues a request, gives it the next sequence number (r.ticket) and makes it
// visible to readers. The request is not durable until await(r.ticket) returns. A
// leader can thus replicate entries while its own disk write is in progress, but it
// must wait for that write before any acknowledgement (PROTOCOL 24).
func (l *Log) enqueue(r *request) error {
	if err := l.admit(); err != nil {
		return err
	}
	g := r.group
	g.mu.Lock()
	defer g.mu.Unlock()
	change, err := g.plan(r)
	if err != nil || !change {
		return err
	}
	l.mu.Lock()
	if err := l.refusedLocked(); err != nil {
		l.mu.Unlock()
		return err
	}
	l.ticket++
	r.ticket = l.ticket
	l.pending = append(l.pending, r)
	l.queued += r.size()
	l.lag.Begin()
	l.mu.Unlock()
	g.show(r)
	kick(l.wake)
	return nil
}

// admit blocks while the write queue exceeds maxQueuedBytes. It returns an error if
// the log is closed or has failed.
func (l *Log) admit() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.queued > maxQueuedBytes && l.refusedLocked() == nil {
		l.moved.Wait()
	}
	return l.refusedLocked()
}

func (l *Log) refused() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refusedLocked()
}

func (l *Log) refusedLocked() error {
	if l.closed {
		return disk.ErrClosed
	}
	if l.failed != nil {
		return fmt.Errorf("%w: %w", disk.ErrFailed, l.failed)
	}
	return nil
}

// await blocks until all requests with sequence numbers up to ticket are durable, or
// until the log fails or is closed.
func (l *Log) await(ticket uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		switch {
		case l.dropped || l.ended && l.failed == nil:
			return disk.ErrClosed
		case l.durable >= ticket:
			return nil
		case l.failed != nil:
			return fmt.Errorf("%w: %w", disk.ErrFailed, l.failed)
		}
		l.moved.Wait()
	}
}

// write runs the writer goroutine. Requests that arrive during one batch form the next
// batch. If the disk is idle, a write starts immediately.
func (l *Log) write() (err error) {
	defer func() {
		l.mu.Lock()
		l.ended = err == nil // after an error, await must report the failure instead of ErrClosed
		l.mu.Unlock()
		l.moved.Broadcast()
		close(l.stopped)
	}()
	for range l.wake {
		runtime.Gosched() // groups whose entries arrived in the same packet can join this batch
		batch, more, stop := l.takePending()
		if err := l.commit(batch); err != nil {
			return err
		}
		switch {
		case more:
			kick(l.wake)
		case stop:
			return l.markClosed()
		}
	}
	return nil
}

// takePending removes as many requests from the queue as fit into one batch. It takes
// the first request even if that exceeds the size limit.
func (l *Log) takePending() (batch []*request, more, stop bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dropped {
		l.pending = nil
	}
	n, size := 0, 0
	limit := int(min(maxBatchBytes, l.order[len(l.order)-1].size/2))
	for n < len(l.pending) && (n == 0 || size+l.pending[n].size() <= limit) {
		// An opCarry request, which copies entries out of an old segment, gets its own
		// batch. Otherwise another request in the batch could truncate or overwrite
		// the entries being copied.
		if carry := l.pending[n].kind == opCarry; carry && n > 0 {
			break
		} else if carry {
			n = 1
			break
		}
		size += l.pending[n].size()
		n++
	}
	batch = l.pending[:n:n]
	if n == len(l.pending) { // swap the two slices to avoid allocation
		l.pending, l.spent = l.spent[:0], l.pending
	} else {
		l.pending = l.pending[n:]
	}
	return batch, len(l.pending) > 0, l.closed
}

// markClosed appends the clean-shutdown marker. The next Open then treats a defect in
// the last data batch as corruption rather than a torn write.
func (l *Log) markClosed() error {
	l.mu.Lock()
	skip := l.dropped || l.failed != nil
	l.mu.Unlock()
	if skip || l.tail == sectorBytes {
		return nil
	}
	if err := l.commit([]*request{{kind: opClose}}); !disk.IsFull(err) {
		return err
	}
	return nil // the marker is optional; the next Open rewrites the last batch
}

// commit writes and publishes one batch, then wakes the waiters.
func (l *Log) commit(batch []*request) error {
	if len(batch) == 0 {
		return nil
	}
	start := l.cfg.Now()
	applied, err := l.build(batch)
	if err == nil && len(applied) > 0 {
		err = l.persist()
	}
	if err != nil {
		return err
	}
	if len(applied) > 0 {
		l.publishAll(applied, start)
	}
	size := 0
	for _, r := range batch {
		size += r.size()
	}
	l.lag.End(len(batch))
	l.mu.Lock()
	if l.failed == nil { // otherwise waiters have already seen another goroutine's failure
		l.durable = max(l.durable, batch[len(batch)-1].ticket)
	}
	l.queued -= size
	l.mu.Unlock()
	l.moved.Broadcast()
	clear(batch)
	return nil
}

// publishAll updates the indexes and metrics after a batch has become durable.
func (l *Log) publishAll(applied []*request, start time.Time) {
	written := len(l.buf)
	base := uint32(l.tail)
	l.tail += span(written - batchHeader)
	l.number++
	records := 0
	for _, r := range applied {
		l.publish(r, base)
		records += max(len(r.places), 1)
	}
	l.reclaim()
	if l.cfg.Observer != nil {
		l.cfg.Observer.FsyncDone(l.cfg.Now().Sub(start), records, written)
	}
}

// build encodes the batch into buf and returns the requests that need a write.
func (l *Log) build(batch []*request) (applied []*request, err error) {
	size := batchHeader + 5 + 20*l.groupCount()
	for _, r := range batch {
		size += r.size()
	}
	if err := l.makeRoom(span(size)); err != nil {
		return nil, err
	}
	l.buf = slices.Grow(l.buf[:0], size)[:batchHeader]
	if l.tail == sectorBytes {
		ranges := l.ranges()
		l.buf = appendRanges(l.buf, ranges, slices.Sorted(maps.Keys(ranges)))
	}
	for _, r := range batch {
		if !l.encode(r) {
			return nil, nil // a carry request is alone in its batch, so there is nothing to write
		}
	}
	return batch, nil
}

// encode appends a request to l.buf. It returns false if there is nothing to write,
// because r would copy entries out of an old segment and all of them have since become
// obsolete.
func (l *Log) encode(r *request) bool {
	switch r.kind {
	case opAppend:
		r.group.disk = r.after
		l.encodeEntries(r)
	case opCarry:
		if !r.keepLive() {
			return false
		}
		l.encodeEntries(r)
	case opCut:
		r.group.disk = r.after
		l.buf = appendCut(l.buf, r.group.id, r.after)
	case opClose:
		l.buf = append(l.buf, opClose)
	}
	return true
}

func (l *Log) encodeEntries(r *request) {
	at := uint32(len(l.buf)) + entriesHead
	l.buf = appendEntries(l.buf, r.kind, r.group.id, r.after.first, r.records)
	for i := range r.places {
		r.places[i].offset += at
	}
}

// with returns the log's index range after the entries [first, last] are appended. If
// the first new index is already in the log, the old entries from that index on are
// replaced. If it is neither in the log nor directly after its end, the whole log is
// replaced.
func (e extent) with(first, last uint64) extent {
	if e.first == 0 || !e.has(first) && first != e.last+1 {
		return extent{first, last}
	}
	return extent{e.first, last}
}

// without returns the extent after removing [lo, hi] from either end.
func (e extent) without(lo, hi uint64) (extent, error) {
	switch {
	case e.first == 0 || hi < e.first || lo > e.last:
		return e, nil
	case lo <= e.first && hi >= e.last:
		return extent{}, nil
	case lo <= e.first:
		return extent{hi + 1, e.last}, nil
	case hi >= e.last:
		return extent{e.first, lo - 1}, nil
	default:
		return e, fmt.Errorf("%w %d to %d", disk.ErrMiddle, e.first, e.last)
	}
}

func (l *Log) groupCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.groups)
}

// ranges returns the first and last index of every non-empty log, by group.
func (l *Log) ranges() map[uint32]extent {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := make(map[uint32]extent)
	for id, g := range l.groups {
		if g.disk.first != 0 {
			m[id] = g.disk
		}
	}
	return m
}

// persist writes l.buf at the end of the last segment, through the Config.Commit fault
// injection hook. After Abandon it writes nothing to the file, even if the hook was
// already delaying this write when Abandon was called.
func (l *Log) persist() error {
	s := l.order[len(l.order)-1]
	s.head.sealBatch(l.buf, l.number, l.tail)
	committed := false
	err := l.cfg.Commit(l.abandoned, func() error {
		select {
		case <-l.abandoned:
			return disk.ErrClosed
		default:
		}
		committed = true
		if _, err := s.file.WriteAt(l.buf, l.tail); err != nil {
			return fmt.Errorf("write batch to %s: %w", s.name(), err)
		}
		if mutantSkippedSync {
			return nil
		}
		if err := s.file.Sync(); err != nil {
			return fmt.Errorf("sync %s: %w", s.name(), err)
		}
		return nil
	})
	if err == nil && !committed {
		err = errors.New("commit was skipped")
	}
	return err
}

// publish applies a durable request to its group's index. base is the offset of its
// batch.
func (l *Log) publish(r *request, base uint32) {
	if r.kind == opClose {
		return
	}
	segment := l.order[len(l.order)-1].id()
	for i := range r.places {
		r.places[i].segment = segment
		r.places[i].offset += base
	}
	g := r.group
	g.mu.Lock()
	defer g.mu.Unlock()
	g.flushed = r.ticket
	switch r.kind {
	case opAppend:
		l.place(g, r.after, r.logs[0].Index, r.places)
		g.cache.evict(g.flushed)
	case opCut:
		l.place(g, r.after, 0, nil)
	case opCarry:
		for i, p := range r.places {
			l.move(g, r.indexes[i], p)
		}
	}
}
