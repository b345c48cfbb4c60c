package journal

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const (
	// kickBehind is the number of unsynced sealed segments that triggers a background
	// sync. Syncs are batched because each one commits the file system's journal,
	// which delays Raft log writes.
	kickBehind = 8
	// maxBehind is the number of unsynced segments at which Append itself syncs. It
	// limits how much the next open must verify.
	maxBehind = 32
)

// unsyncedSegment is a sealed segment that is not durable yet. Its file stays open,
// because only an fsync on the same descriptor reports all earlier write errors.
type unsyncedSegment struct {
	file   disk.File
	synced int64 // bytes that were synced before it was sealed
}

// syncBehind syncs sealed segments in the background.
func (h *journalHead) syncBehind(ctx context.Context) {
	for {
		select {
		case <-h.behind:
			if h.sync() != nil {
				return // closed, or failed and already reported
			}
		case <-ctx.Done():
			return
		}
	}
}

// keepUp applies backpressure by syncing if too many segments are unsynced.
func (h *journalHead) keepUp() error {
	h.mu.Lock()
	behind := len(h.unsynced)
	h.mu.Unlock()
	if behind < maxBehind {
		return nil
	}
	return h.sync()
}

// Sync makes everything appended before the call durable. It may run at the
// same time as Append.
func (j *Journal) Sync() error { return j.head.sync() }

func (h *journalHead) sync() error {
	h.syncing <- struct{}{}
	defer func() { <-h.syncing }()
	if err := h.status.refused(); err != nil {
		return err
	}
	if err := h.syncAll(); err != nil {
		return fmt.Errorf("sync journal of shard %d: %w", h.shape.shard, h.status.fail(err))
	}
	return nil
}

// syncAll syncs the sealed segments, the active segment and the directory, and then
// records the position up to which the journal is durable. The caller holds syncing.
func (h *journalHead) syncAll() error {
	h.mu.Lock()
	a, files, names, target := h.active, h.unsynced, h.newNames, syncMark{}
	if a != nil {
		target = syncMark{a.first, a.end}
	} else if last, _ := h.table.lastSealed(); last > 0 {
		target.first = last + 1
	}
	done := target == h.marked && len(files) == 0 && !names
	h.newNames = false
	h.mu.Unlock()
	if done {
		return nil
	}
	for _, s := range files {
		if err := h.files.fsync(s.file.Sync); err != nil {
			return err
		}
	}
	if a != nil {
		if err := h.files.fsync(a.file.Sync); err != nil {
			return err
		}
	}
	if names {
		if err := h.files.syncNames("."); err != nil {
			return err
		}
	}
	if err := h.files.writeMark(target); err != nil {
		return err
	}
	h.mu.Lock()
	h.marked = target
	h.unsynced = h.unsynced[len(files):]
	if a != nil {
		a.synced = max(a.synced, target.offset)
	}
	h.mu.Unlock()
	var err error
	for _, s := range files {
		err = errors.Join(err, s.file.Close())
	}
	return err
}

func (h *journalHead) closeFiles() error {
	h.mu.Lock()
	a, files := h.active, h.unsynced
	h.active, h.unsynced = nil, nil
	h.mu.Unlock()
	var err error
	for _, s := range files {
		err = errors.Join(err, s.file.Close())
	}
	if a != nil {
		err = errors.Join(err, a.file.Close())
	}
	return err
}

// lose discards the end of the unsynced data, as a crash would. The keep argument is
// the number of unsynced bytes that survive.
func (h *journalHead) lose(keep int64) {
	h.mu.Lock()
	files := h.unsynced
	if a := h.active; a != nil {
		files = append(files[:len(files):len(files)], unsyncedSegment{a.file, a.synced})
	}
	h.mu.Unlock()
	for _, s := range files {
		size, err := s.file.Size()
		if err != nil {
			continue
		}
		if size-s.synced > keep {
			_ = truncate(s.file, s.synced+keep)
			keep = 0
			continue
		}
		keep -= size - s.synced
	}
}
