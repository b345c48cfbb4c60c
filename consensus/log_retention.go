package consensus

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// spanningLog retains the log back to the second-newest snapshot. If the newest
// snapshot is corrupt, the replica can then start from the previous one and replay the
// log.
type spanningLog struct {
	raft.LogStore
	snaps raft.SnapshotStore
	// compactable further limits a deletion, given the end of the log, to what no follower needs.
	compactable func(end uint64) uint64
}

// spanning wraps logs in a spanningLog.
func spanning(logs raft.LogStore, snaps raft.SnapshotStore, compactable func(uint64) uint64) raft.LogStore {
	return &spanningLog{LogStore: logs, snaps: snaps, compactable: compactable}
}

// IsMonotonic forwards to the underlying log.
func (l *spanningLog) IsMonotonic() bool {
	below, ok := l.LogStore.(raft.MonotonicLogStore)
	return ok && below.IsMonotonic()
}

// DeleteRange limits a deletion from the front so that the entries after the
// second-newest snapshot remain. Deletions of the whole log or of its end are passed
// through.
func (l *spanningLog) DeleteRange(first, last uint64) error {
	begin, err := l.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the first log index: %w", err)
	}
	end, err := l.LastIndex()
	if err != nil {
		return fmt.Errorf("read the last log index: %w", err)
	}
	if first > begin || last >= end {
		return l.LogStore.DeleteRange(first, last) //nolint:wrapcheck // the store's own error
	}
	list, err := l.snaps.List()
	if err != nil {
		return fmt.Errorf("list snapshots: %w", err)
	}
	before := uint64(0)
	if len(list) > 1 {
		before = list[1].Index
	}
	if last = min(last, before, l.compactable(end)); last < begin {
		return nil
	}
	return l.LogStore.DeleteRange(first, last) //nolint:wrapcheck // the store's own error
}
