package strictraft

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// tail are entries that raft believes in and the log does not have.
//
// A deposed leader's log may end behind the snapshot that the next one sends, in entries
// that were never committed. The library (v1.8.0, kin of upstream 697) removes the whole
// log once the snapshot is installed and still counts its old end. It then looks for
// those entries before it takes new ones in, does not find them, refuses, and gets the
// same snapshot again, for ever.
//
// Until the first new entry replaces them, the log answers for them: the snapshot's last
// entry has its term, and those behind it are of no term, so that they differ from all
// that a leader sends. Such a replica wins no election by them: the snapshot's entries
// are committed, and whoever has them has a later term than this tail.
type tail struct {
	snapshot, last logPosition
}

// installed takes note of a snapshot that raft has installed, and of where it believes
// its log to end.
func (l *Log) installed(snapshot, last logPosition) {
	if last.index < snapshot.index {
		l.tail.Store(nil)
		return
	}
	l.tail.Store(&tail{snapshot, last})
}

// StoreLogs adds entries. Raft adds none but in the place of the tail, or behind it.
func (l *Log) StoreLogs(logs []*raft.Log) error {
	err := l.store(logs)
	if err == nil {
		l.tail.Store(nil)
	}
	return err
}

// behindSnapshot lets raft take in a call that goes on right behind its newest snapshot.
//
// The library looks for a call's previous entry in the log alone. It does not find the
// snapshot's last one where the log begins behind it, and compares that of a removed tail
// where one ended there; it then refuses all that comes, for ever. What a snapshot has is
// committed, and such a call needs no previous entry.
func (t *Transport) behindSnapshot(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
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
	first := *req // a simulated network gives the leader's own
	first.PrevLogEntry, first.PrevLogTerm = 0, 0
	return &first
}

// lastEntry is where raft believes its log to end.
func lastEntry(r *raft.Raft) logPosition {
	stats := r.Stats()
	return logPosition{number(stats, "last_log_term"), number(stats, "last_log_index")}
}

// GetLog reads an entry, of the tail too.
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

// CutTail removes the end of a log that the newest snapshot contradicts. A crash between a
// snapshot's arrival and the removal of the log it replaces leaves both. The next start took
// them for one: it refused every entry behind the snapshot, and said that it had the
// snapshot when that was sent again, for ever.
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

// LogEnd gives the last entry of a stopped replica's log, and before it the last one that
// the newest snapshot does not contradict. What a snapshot has is committed: where the log
// has an older entry in the place of its last one, nothing from there on ever was.
func LogEnd(logs raft.LogStore, snaps raft.SnapshotStore) (end, last uint64, err error) {
	list, err := snaps.List()
	if err != nil {
		return 0, 0, fmt.Errorf("list snapshots: %w", err)
	}
	first, err := logs.FirstIndex()
	if err != nil {
		return 0, 0, fmt.Errorf("find the log's begin: %w", err)
	}
	if last, err = logs.LastIndex(); err != nil {
		return 0, 0, fmt.Errorf("find the log's end: %w", err)
	}
	if len(list) == 0 || list[0].Index < first || list[0].Index > last {
		return last, last, nil
	}
	var entry raft.Log
	if err := logs.GetLog(list[0].Index, &entry); err != nil {
		return 0, 0, fmt.Errorf("read entry %d: %w", list[0].Index, err)
	}
	if entry.Term >= list[0].Term { // a later one is of a log that was recovered without this snapshot
		return last, last, nil
	}
	return list[0].Index - 1, last, nil
}
