package journal

import (
	"slices"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// setAside truncates the journal before the corrupt segment that starts at sequence
// number bad, and moves that segment to the damaged directory. Later synced segments
// move to the staging directory, where Restore finds them, so only the corrupt segment
// has to be fetched from a peer. Every step is idempotent, because after a crash the
// next Open repeats the work, unless the journal's new end has already been
// recorded.
func (l *loading) setAside(bad uint64, cause error) error {
	l.status.note(0, "journal is damaged and is truncated before this segment; the snapshot, the log and the other voters restore the rest", "shard", l.shape.shard, "file", segmentName(bad), "error", cause)
	for _, s := range l.unsynced { // these will be recorded as durable below
		if err := l.files.fsync(s.file.Sync); err != nil {
			return err
		}
	}
	l.close()
	l.active, l.changed = nil, true
	n := min(int(l.shape.number(bad)-l.indexed), len(l.sealed))
	l.sealed = l.sealed[:n]
	l.unsynced = nil
	l.table.forgetCorruptFrom(bad)
	firsts, err := l.files.listSegments()
	if err != nil {
		return err
	}
	for _, name := range []string{stagedName, disk.DamagedName} {
		if _, err := l.files.Subdirectory(name, true); err != nil {
			return err
		}
	}
	for _, first := range slices.Backward(firsts) {
		if first < bad {
			break
		}
		switch {
		case first == bad:
			err = l.files.Rename(segmentName(first), disk.DamagedName+"/"+segmentName(first))
		case first >= l.mark.first:
			// This segment is not known to be fully synced. Delete it instead of
			// staging it, because Restore assumes that staged segments are durable.
			// The Raft log still has its unsynced records.
			err = l.files.Remove(segmentName(first))
		default:
			err = l.files.Rename(segmentName(first), stagedSegment(first))
		}
		if err != nil {
			return err
		}
	}
	for _, name := range []string{stagedName, disk.DamagedName, "."} {
		if err := l.files.syncNames(name); err != nil {
			return err
		}
	}
	l.mark = syncMark{first: bad}
	return l.files.writeMark(l.mark)
}

// guessMark estimates up to where the journal is durable, for use when the stored
// position (the sync mark) is unreadable. Append never gets more than maxBehind
// segments ahead of the last sync, so all but the newest 2*maxBehind segments are
// safely assumed to be durable.
func guessMark(firsts []uint64) syncMark {
	if n := len(firsts) - 2*maxBehind; n > 0 {
		return syncMark{first: firsts[n]}
	}
	return syncMark{}
}
