package journal

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"sync"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// journalHead appends records and syncs them. It owns the files that are open for writing, and
// hands each full segment to the table.
type journalHead struct {
	shape  segmentShape
	status *journalStatus
	files  *journalFiles
	table  *segmentTable

	turn    chan struct{} // a lock that guards appends and buf
	syncing chan struct{} // a lock that guards fsyncs and the sync mark
	behind  chan struct{} // signals that unsynced sealed segments have accumulated
	buf     []byte        // reusable append buffer

	// mu stays locked during a call to the table that must agree with the fields below.
	mu       sync.Mutex
	active   *activeSegment
	unsynced []unsyncedSegment // sealed, not known to be durable, oldest first
	newNames bool              // the directory has unsynced changes
	marked   syncMark          // the durable position that was last recorded on disk
}

// activeSegment is the unsealed segment. offsets only grows and its elements
// never change, so a reader may use a copy of the slice without the lock.
type activeSegment struct {
	file disk.File
	run
	synced int64     // bytes known to be durable
	digest hash.Hash // running hash of the file; guarded by turn
}

// maxBuffer is the largest append buffer that is kept for reuse.
const maxBuffer = 1 << 20

// append implements [Journal.Append]. skipPresent returns how many of the records are stored
// already. It is called with turn held, so that a reset cannot change its result.
func (h *journalHead) append(recs []Record, skipPresent func([]Record) (int, error)) error {
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	if err := h.status.refused(); err != nil {
		return err
	}
	skip, err := skipPresent(recs)
	if err != nil {
		return fmt.Errorf("append to journal: %w", err)
	}
	if err := h.keepUp(); err != nil {
		return err
	}
	for recs = recs[skip:]; len(recs) > 0; {
		n, err := h.appendSome(recs)
		if err != nil {
			return fmt.Errorf("append to journal of shard %d: %w", h.shape.shard, err)
		}
		recs = recs[n:]
	}
	return nil
}

// appendSome appends as many records as fit in the active segment and returns their
// number.
func (h *journalHead) appendSome(recs []Record) (int, error) {
	a, err := h.activeFor(&recs[0])
	if err != nil {
		return 0, h.status.fail(err)
	}
	n := min(len(recs), int(h.shape.records)-len(a.offsets))
	buf := h.buf[:0] // reuse the previous batch's buffer
	offsets := a.offsets
	for i := range n {
		offsets = append(offsets, a.end+int64(len(buf)))
		if buf, err = h.shape.appendRecord(buf, &recs[i]); err != nil {
			return 0, err
		}
	}
	if h.buf = buf; cap(buf) > maxBuffer {
		h.buf = nil
	}
	if err := h.files.writeAt(a.file, buf, a.end); err != nil {
		return 0, h.status.fail(err)
	}
	_, _ = a.digest.Write(buf)
	h.mu.Lock()
	if len(a.offsets) == 0 {
		a.before = recs[0].Prev
	}
	a.offsets, a.end, a.after = offsets, a.end+int64(len(buf)), recs[n-1].Hash()
	h.mu.Unlock()
	if len(offsets) == int(h.shape.records) {
		if err := h.seal(a); err != nil {
			return 0, h.status.fail(err)
		}
	}
	return n, nil
}

// activeFor returns the active segment, created for r when there is none.
func (h *journalHead) activeFor(r *Record) (*activeSegment, error) {
	if a := h.current(); a != nil {
		return a, nil
	}
	header := h.shape.header(r.Seq)
	var f disk.File
	err := h.files.whenFull(func() (err error) {
		f, err = h.files.Open(segmentName(r.Seq), true)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := h.files.writeAt(f, header, 0); err != nil {
		_ = f.Close()
		return nil, err
	}
	offsets := make([]int64, 0, h.shape.records)
	a := &activeSegment{file: f, digest: sha256.New(), run: run{first: r.Seq, before: r.Prev, after: r.Prev, end: segmentHeader, offsets: offsets}}
	_, _ = a.digest.Write(header)
	h.mu.Lock()
	h.active, h.newNames = a, true
	h.mu.Unlock()
	return a, nil
}

// seal writes the index and trailer of a full segment and makes it read-only. The
// segment is synced later, so the next one can start immediately.
func (h *journalHead) seal(a *activeSegment) error {
	index := h.shape.appendIndex(nil, a.offsets)
	_, _ = a.digest.Write(index)
	t := trailer{first: a.first, last: a.next() - 1, before: a.before, after: a.after}
	a.digest.Sum(t.digest[:0])
	buf := h.shape.appendTrailer(index, t)
	if err := h.files.writeAt(a.file, buf, a.end); err != nil {
		return err
	}
	if err := setMode(a.file, 0o400); err != nil {
		return err
	}
	size := a.end + int64(len(buf))
	h.mu.Lock()
	h.table.addSealed(sealedSegment{SegmentRef{t.first, t.last, t.digest, size}, t.before, t.after})
	h.active = nil
	h.unsynced = append(h.unsynced, unsyncedSegment{a.file, a.synced})
	behind := len(h.unsynced)
	h.mu.Unlock()
	if behind >= kickBehind {
		select {
		case h.behind <- struct{}{}:
		default:
		}
	}
	return nil
}

// last implements [Journal.Last].
func (h *journalHead) last() (seq uint64, hash [32]byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.active != nil {
		return h.active.next() - 1, h.active.after
	}
	return h.table.lastSealed()
}

// totalBytes implements [Journal.Bytes].
func (h *journalHead) totalBytes() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.active != nil {
		return h.table.localBytes() + h.active.end
	}
	return h.table.localBytes()
}

// current returns the active segment, or nil. The caller holds turn.
func (h *journalHead) current() *activeSegment {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.active
}

// activePlace returns the zero value unless seq is in the active segment.
func (h *journalHead) activePlace(seq uint64) place {
	h.mu.Lock()
	defer h.mu.Unlock()
	if a := h.active; a != nil && a.first <= seq && seq < a.next() {
		return place{file: a.file, first: a.first, last: a.next() - 1, size: a.end, offs: a.offsets}
	}
	return place{}
}

// publish replaces the state of the head and the table in one step.
func (h *journalHead) publish(found foundFiles) (missing Ranges) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active, h.unsynced, h.marked, h.newNames = found.active, found.unsynced, found.mark, found.changed
	return h.table.replace(found)
}

// awaitAppend waits for a running append to finish.
func (h *journalHead) awaitAppend() {
	h.turn <- struct{}{}
	<-h.turn
}

// pause acquires turn and syncing, so that nothing is appended or synced until resume.
func (h *journalHead) pause() {
	h.turn <- struct{}{}
	h.syncing <- struct{}{}
}

func (h *journalHead) resume() {
	<-h.syncing
	<-h.turn
}
