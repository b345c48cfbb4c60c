package strictraft

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// tail is a range of entries that the library believes to exist although they were
// deleted.
//
// A deposed leader's log may have uncommitted entries beyond the snapshot that the new
// leader sends. The library (v1.8.0, related to upstream 697) deletes the whole log
// when it installs the snapshot, but keeps the old last index. It then fails to read
// those entries, rejects new ones, and is sent the same snapshot forever.
//
// Until a new entry is stored, GetLog returns placeholders for the range. The
// snapshot's last entry has its real term. Later entries have term 0, so they conflict
// with anything that a leader sends. The replica cannot win an election with this
// tail, because the snapshot's entries are committed and every voter that has them has
// a later term.
type tail struct {
	snapshot, last logPosition
}

// installed records the position of an installed snapshot and the position at which
// hashicorp/raft believes the Raft log ends.
func (l *Log) installed(snapshot, last logPosition) {
	if last.index < snapshot.index {
		l.tail.Store(nil)
		return
	}
	l.tail.Store(&tail{snapshot, last})
}

// StoreLogs stores entries. It also stops GetLog from returning placeholders for
// deleted entries (see tail), because the new entries always replace or follow those.
func (l *Log) StoreLogs(logs []*raft.Log) error {
	err := l.store(logs)
	if err == nil {
		l.tail.Store(nil)
	}
	return err
}

// afterSnapshot makes hashicorp/raft accept a request whose entries directly follow
// its newest snapshot.
//
// The library checks the entry that precedes a request's entries, but looks for it
// only in the log. If that entry is the snapshot's last, the library may not find it,
// or may use the term of a deleted entry at that index. It then rejects all requests
// forever. Skipping the check is safe, because a snapshot holds only committed
// entries, which match every leader's log.
func (t *Transport) afterSnapshot(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	r, before := t.raft.Load(), logPosition{req.PrevLogTerm, req.PrevLogEntry}
	if before.index == 0 || before.index > r.AppliedIndex() {
		return req
	}
	if before.index < r.LastIndex() {
		if entry := (raft.Log{}); t.logs.GetLog(before.index, &entry) == nil {
			return req
		}
	} else if log, own := t.logs.(*Log); !own || log.tail.Load() == nil {
		return req
	}
	if stats := r.Stats(); before != (logPosition{number(stats, "last_snapshot_term"), number(stats, "last_snapshot_index")}) {
		return req
	}
	first := *req // copy, because a simulated network shares req with the leader
	first.PrevLogEntry, first.PrevLogTerm = 0, 0
	return &first
}

// lastEntry returns the position at which hashicorp/raft believes the Raft log ends.
func lastEntry(r *raft.Raft) logPosition {
	stats := r.Stats()
	return logPosition{number(stats, "last_log_term"), number(stats, "last_log_index")}
}

// GetLog reads an entry. It returns a placeholder for an entry that was deleted by a
// snapshot installation but that Raft still believes to exist (see tail).
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	err := l.LogStore.GetLog(index, entry)
	t := l.tail.Load()
	if err == nil || t == nil || index < t.snapshot.index || index > t.last.index {
		return err //nolint:wrapcheck // the store's own error
	}
	*entry = raft.Log{Index: index}
	if index == t.snapshot.index {
		entry.Term = t.snapshot.term
	}
	return nil
}

// CutTail deletes the end of a log that conflicts with the newest snapshot. A crash
// after a snapshot is stored but before the old log is deleted leaves both on disk.
// Without this repair, the replica would forever reject the entries after the snapshot
// while reporting that it already has the snapshot.
func CutTail(logs raft.LogStore, snaps raft.SnapshotStore) error {
	end, last, err := LogEnd(logs, snaps)
	if err != nil || end == last {
		return err
	}
	if err := logs.DeleteRange(end+1, last); err != nil {
		return fmt.Errorf("remove entries %d to %d: %w", end+1, last, err)
	}
	return nil
}

// LogEnd inspects a stopped replica's log. last is its last index, and end is the last
// index that does not conflict with the newest snapshot. A snapshot holds only
// committed entries, so if the log has an older term at the snapshot's index, nothing
// from that index on was committed.
func LogEnd(logs raft.LogStore, snaps raft.SnapshotStore) (end, last uint64, err error) {
	list, err := snaps.List()
	if err != nil {
		return 0, 0, fmt.Errorf("list snapshots: %w", err)
	}
	first, err := logs.FirstIndex()
	if err != nil {
		return 0, 0, fmt.Errorf("read the first log index: %w", err)
	}
	if last, err = logs.LastIndex(); err != nil {
		return 0, 0, fmt.Errorf("read the last log index: %w", err)
	}
	if len(list) == 0 || list[0].Index < first || list[0].Index > last {
		return last, last, nil
	}
	var entry raft.Log
	if err := logs.GetLog(list[0].Index, &entry); err != nil {
		return 0, 0, fmt.Errorf("read entry %d: %w", list[0].Index, err)
	}
	if entry.Term >= list[0].Term { // a later term means that the log was recovered without this snapshot
		return last, last, nil
	}
	return list[0].Index - 1, last, nil
}
