package storage

import (
	"errors"
	"io"
	"os"
	"slices"
	"syscall"
)

// damagedName is the subdirectory to which corrupt files are moved.
const damagedName = "damaged"

// Damaged returns the sealed segments that have been found corrupt or unreadable and are
// not yet repaired. Repair or InstallSegment repairs them.
func (j *Journal) Damaged() []SegmentRef {
	j.mu.Lock()
	corrupt := j.corrupt
	j.mu.Unlock()
	refs := []SegmentRef{}
	for first := range j.shape.firsts(corrupt) {
		if ref, ok := j.SegmentAt(first); ok {
			refs = append(refs, ref)
		}
	}
	return refs
}

// isDataLoss reports whether err means that stored data is corrupt, unreadable,
// missing or truncated.
func isDataLoss(err error) bool {
	var damage *DamageError
	return errors.As(err, &damage) || errors.Is(err, syscall.EIO) || errors.Is(err, os.ErrNotExist) || errors.Is(err, io.EOF)
}

// markCorrupt marks the sealed segment that contains seq as corrupt if err indicates
// data loss. It returns err, or a *MissingError if the segment is written off.
func (j *Journal) markCorrupt(seq uint64, err error) error {
	if isDataLoss(err) && seq <= j.Boundary().Seq { // the file was deleted during the read
		return j.missingError(seq)
	}
	if !isDataLoss(err) || j.locationOf(seq) == nowhere {
		return err
	}
	span, news := j.shape.rangeOf(seq), false
	j.mu.Lock()
	switch {
	case j.shape.number(seq) >= j.sealedCountLocked():
	case j.doubted != nil: // a running reset may have removed the file
		j.doubted[span.First] = true
	case !j.corrupt.Contains(seq):
		j.corrupt, news = j.corrupt.With(span), true
	}
	j.mu.Unlock()
	if news {
		j.wakeRepair()
	}
	if j.WrittenOff().Contains(seq) {
		return j.missingError(seq)
	}
	if news {
		j.cfg.Logger.Error("journal segment is corrupt or unreadable", "shard", j.cfg.Shard, "file", segmentName(span.First), "error", err)
		if s, _ := j.segmentOf(seq); j.cfg.OnDamage != nil {
			j.cfg.OnDamage(s.ref)
		}
	}
	return err
}

func (j *Journal) markRepaired(ref SegmentRef) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.corrupt = j.corrupt.Without(ref.span())
}

// SegmentAt returns the sealed segment that starts at sequence number first, if its
// reference is known.
func (j *Journal) SegmentAt(first uint64) (SegmentRef, bool) {
	s, ok := j.sealedAt(first)
	return s.ref, ok
}

// sealedAt is like SegmentAt, but includes the chain hashes.
func (j *Journal) sealedAt(first uint64) (sealedSegment, bool) {
	if s, err := j.segmentOf(first); err == nil && s.known() && s.ref.First == first {
		return s, true
	}
	return sealedSegment{}, false
}

func (j *Journal) isCorrupt(first uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.corrupt.Contains(first)
}

// setAside truncates the journal before the corrupt segment that starts at sequence
// number bad, and moves that segment to the damaged directory. Later synced segments
// move to the staging directory, where ResetTo finds them, so only the corrupt segment
// has to be fetched from a peer. Every step is idempotent, because after a crash the
// next OpenJournal repeats the work, unless the journal's new end has already been
// recorded.
func (l *loading) setAside(bad uint64, cause error) error {
	j := l.j
	j.note(0, "journal is damaged and is truncated before this segment; the snapshot, the log and the other voters restore the rest", "shard", j.cfg.Shard, "file", segmentName(bad), "error", cause)
	for _, s := range l.unsynced { // these will be recorded as durable below
		if err := j.fsync(s.file.Sync); err != nil {
			return err
		}
	}
	l.close()
	l.active, l.changed = nil, true
	n := min(int(j.shape.number(bad)-l.indexed), len(l.sealed))
	l.sealed = l.sealed[:n]
	l.unsynced = nil
	j.mu.Lock()
	j.corrupt = j.corrupt.upTo(bad - 1)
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
