package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"syscall"
)

// damagedName is the subdirectory to which corrupt files are moved.
const damagedName = "damaged"

// Verify recomputes the digest of every sealed segment, local or archived, oldest
// first. It continues past corrupt or unreadable segments and returns all errors
// joined. Use it to check the segments that OpenJournal skipped because of
// VerifySegments. next is called before each segment and may block to limit the rate.
// Verify stops if next returns an error.
func (j *Journal) Verify(ctx context.Context, next func(context.Context) error) error {
	var found error
	for _, ref := range j.Sealed() {
		if errors.Is(found, ErrArchived) && j.isArchived(ref.First) {
			continue // the archive is unavailable
		}
		err := next(ctx)
		if err == nil {
			err = j.refused()
		}
		if err != nil {
			return errors.Join(found, fmt.Errorf("verify journal of shard %d: %w", j.cfg.Shard, err))
		}
		if err := j.VerifySegment(ref); err != nil {
			found = errors.Join(found, err)
		}
	}
	return found
}

// VerifySegment recomputes the digest of one sealed segment. If a segment that was
// marked as damaged verifies, the earlier error was transient and the mark is cleared.
func (j *Journal) VerifySegment(ref SegmentRef) error {
	var s sealedSegment
	f, err := j.openSegment(ref.First)
	if err == nil {
		s, err = j.readSealed(f, ref.Bytes, ref.First, true)
		_ = f.Close() // nothing was written
	}
	if err == nil && s.ref != ref {
		err = j.damage(ref.First, ref.First, -1, errors.New("segment digest has changed since the journal was opened"))
	}
	if err == nil {
		j.markRepaired(ref)
		return nil
	}
	if now, ok := j.sealedAt(ref.First); !ok || now.ref != ref {
		return nil // the segment was replaced concurrently
	}
	return fmt.Errorf("verify journal of shard %d: %w", j.cfg.Shard, j.markCorrupt(ref.First, err))
}

// Damaged returns the sealed segments that have been found corrupt or unreadable since
// the journal was opened and are not yet repaired. Use InstallSegment to repair one.
func (j *Journal) Damaged() []SegmentRef {
	j.mu.Lock()
	defer j.mu.Unlock()
	refs := make([]SegmentRef, 0, len(j.corrupt))
	for first := range j.corrupt {
		refs = append(refs, j.sealed[j.shape.number(first)].ref)
	}
	slices.SortFunc(refs, func(a, b SegmentRef) int { return int(int64(a.First - b.First)) })
	return refs
}

// isDataLoss reports whether err means that stored data is corrupt, unreadable,
// missing or truncated.
func isDataLoss(err error) bool {
	var damage *DamageError
	return errors.As(err, &damage) || errors.Is(err, syscall.EIO) || errors.Is(err, os.ErrNotExist) || errors.Is(err, io.EOF)
}

// markCorrupt marks the sealed segment that contains seq as corrupt if err indicates
// data loss. It returns err.
func (j *Journal) markCorrupt(seq uint64, err error) error {
	if !isDataLoss(err) {
		return err
	}
	j.mu.Lock()
	i := j.shape.number(seq)
	sealed := i < uint64(len(j.sealed))
	var ref SegmentRef
	if sealed {
		ref = j.sealed[i].ref
	}
	switch {
	case sealed && j.doubted != nil: // a running reset may have removed the file
		j.doubted[ref.First], sealed = true, false
	case sealed:
		sealed = !j.corrupt[ref.First]
		j.corrupt[ref.First] = true
	}
	j.mu.Unlock()
	if sealed {
		j.cfg.Logger.Error("journal segment is corrupt or unreadable", "shard", j.cfg.Shard, "file", segmentName(ref.First), "error", err)
		if j.cfg.OnDamage != nil {
			j.cfg.OnDamage(ref)
		}
	}
	return err
}

// SegmentAt returns the sealed segment that starts at sequence number first.
func (j *Journal) SegmentAt(first uint64) (SegmentRef, bool) {
	s, ok := j.sealedAt(first)
	return s.ref, ok
}

// sealedAt is like SegmentAt, but includes the chain hashes.
func (j *Journal) sealedAt(first uint64) (sealedSegment, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	i := j.shape.number(first)
	if first == 0 || i >= uint64(len(j.sealed)) || j.sealed[i].ref.First != first {
		return sealedSegment{}, false
	}
	return j.sealed[i], true
}

func (j *Journal) isCorrupt(first uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.corrupt[first]
}

// setAside truncates the journal before the corrupt segment that starts at sequence
// number bad, and moves that segment to the damaged directory. Later synced segments
// move to the staging directory, where ResetTo finds them, so only the corrupt segment
// has to be fetched from a peer. Every step is idempotent, because after a crash the
// next OpenJournal repeats the work, unless the journal's new end has already been
// recorded.
func (l *loading) setAside(bad uint64, cause error) error {
	j := l.j
	j.note(0, "journal is damaged and stays truncated before this segment until a peer supplies it", "shard", j.cfg.Shard, "file", segmentName(bad), "error", cause)
	for _, s := range l.unsynced { // these will be recorded as durable below
		if err := j.fsync(s.file.Sync); err != nil {
			return err
		}
	}
	l.close()
	l.active, l.changed = nil, true
	n := min(int(j.shape.number(bad)), len(l.sealed))
	l.sealed = l.sealed[:n]
	l.unsynced = nil
	j.mu.Lock()
	maps.DeleteFunc(j.corrupt, func(first uint64, _ bool) bool { return first >= bad })
	j.mu.Unlock()
	firsts, err := j.listSegments()
	if err != nil {
		return err
	}
	for _, name := range []string{stagedName, damagedName} {
		if _, err := j.files.Folder(name, true); err != nil {
			return err
		}
	}
	for _, first := range slices.Backward(firsts) {
		if first < bad {
			break
		}
		switch {
		case first == bad:
			err = j.files.Rename(segmentName(first), damagedName+"/"+segmentName(first))
		case first >= l.mark.first:
			// This segment is not known to be fully synced. Delete it instead of
			// staging it, because ResetTo assumes that staged segments are durable.
			// The Raft log still has its unsynced records.
			err = j.files.Remove(segmentName(first))
		default:
			err = j.files.Rename(segmentName(first), stagedSegment(first))
		}
		if err != nil {
			return err
		}
	}
	for _, name := range []string{stagedName, damagedName, "."} {
		if err := j.syncNames(name); err != nil {
			return err
		}
	}
	l.mark = syncMark{first: bad}
	return j.writeMark(l.mark)
}

// guessMark estimates up to where the journal is durable, for use when the stored
// position (the sync mark) is unreadable. Append never gets more than maxBehind
// segments ahead of the last sync, so all but the newest 2*maxBehind segments are
// safely assumed to be durable.
func (j *Journal) guessMark(firsts []uint64) syncMark {
	if n := len(firsts) - 2*maxBehind; n > 0 {
		return syncMark{first: firsts[n]}
	}
	return syncMark{}
}
