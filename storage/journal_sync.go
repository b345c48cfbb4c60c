package storage

import (
	"errors"
	"fmt"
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
	file   File
	first  uint64
	size   int64
	synced int64 // bytes that were synced before it was sealed
}

// syncBehind syncs sealed segments in the background.
func (j *Journal) syncBehind() {
	for {
		select {
		case <-j.behind:
			if j.Sync() != nil {
				return // closed, or failed and already reported
			}
		case <-j.lifetime.Done():
			return
		}
	}
}

// keepUp applies backpressure by syncing if too many segments are unsynced.
func (j *Journal) keepUp() error {
	j.mu.Lock()
	behind := len(j.unsynced)
	j.mu.Unlock()
	if behind < maxBehind {
		return nil
	}
	return j.Sync()
}

// Sync makes everything appended before the call durable. It may run at the
// same time as Append.
func (j *Journal) Sync() error {
	j.syncing <- struct{}{}
	defer func() { <-j.syncing }()
	if err := j.refused(); err != nil {
		return err
	}
	if err := j.syncAll(); err != nil {
		return fmt.Errorf("sync journal of shard %d: %w", j.cfg.Shard, j.fail(err))
	}
	return nil
}

// syncAll syncs the sealed segments, the active segment and the directory, and then
// records the position up to which the journal is durable. The caller holds the
// j.syncing lock.
func (j *Journal) syncAll() error {
	j.mu.Lock()
	a, files, names, target := j.active, j.unsynced, j.newNames, syncMark{}
	if a != nil {
		target = syncMark{a.first, a.end}
	} else if last, _ := j.lastSealedLocked(); last > 0 {
		target.first = last + 1
	}
	done := target == j.marked && len(files) == 0 && !names
	j.newNames = false
	j.mu.Unlock()
	if done {
		return nil
	}
	for _, s := range files {
		if err := j.fsync(s.file.Sync); err != nil {
			return err
		}
	}
	if a != nil {
		if err := j.fsync(a.file.Sync); err != nil {
			return err
		}
	}
	if names {
		if err := j.syncNames("."); err != nil {
			return err
		}
	}
	if err := j.writeMark(target); err != nil {
		return err
	}
	j.mu.Lock()
	j.marked = target
	j.unsynced = j.unsynced[len(files):]
	if a != nil {
		a.synced = max(a.synced, target.offset)
	}
	j.mu.Unlock()
	var err error
	for _, s := range files {
		err = errors.Join(err, s.file.Close())
	}
	return err
}

// Close syncs and releases the files. It is idempotent.
func (j *Journal) Close() error {
	err := j.Sync()
	if errors.Is(err, ErrClosed) {
		return nil
	}
	if rerr := j.release(-1); err == nil {
		err = rerr
	}
	return err
}

// Abandon simulates a crash by closing the journal without syncing. keepUnsynced is
// the number of bytes that survive from the start of the unsynced data. If it is
// negative, all data survives. Later operations on the journal fail. The directory can
// be reopened immediately.
func (j *Journal) Abandon(keepUnsynced int64) {
	j.mu.Lock()
	dead := j.closed
	j.closed = true
	j.mu.Unlock()
	if dead {
		return
	}
	close(j.abandoned)
	_ = j.release(keepUnsynced)
}

func (j *Journal) release(keepUnsynced int64) error {
	j.installing <- struct{}{}
	j.turn <- struct{}{}
	j.syncing <- struct{}{}
	j.mu.Lock()
	j.closed = true
	j.mu.Unlock()
	if keepUnsynced >= 0 {
		j.lose(keepUnsynced)
	}
	err := j.closeFiles()
	<-j.syncing
	<-j.turn
	<-j.installing
	j.quit()
	j.worker.Wait()
	return err
}

func (j *Journal) closeFiles() error {
	j.mu.Lock()
	a, files := j.active, j.unsynced
	j.active, j.unsynced = nil, nil
	j.mu.Unlock()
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
func (j *Journal) lose(keep int64) {
	j.mu.Lock()
	files := j.unsynced
	if a := j.active; a != nil {
		files = append(files[:len(files):len(files)], unsyncedSegment{a.file, a.first, a.end, a.synced})
	}
	j.mu.Unlock()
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
