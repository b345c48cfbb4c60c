package strictraft

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Position identifies a log entry.
type Position struct{ Index, Term uint64 }

var errSnapshotInProgress = errors.New("a snapshot is in progress")

// Locate returns the log position of the state that read last saw. read must return
// the position of the last applied command, or zero if there has been none since the
// start or since a snapshot was restored. The library does not tell a state machine
// the position of a snapshot, so Locate looks it up in that case.
func Locate(r *raft.Raft, snapshots raft.SnapshotStore, read func() Position) (Position, error) {
	if at := read(); at.Index > 0 {
		return at, nil
	}
	before, err := restoredPosition(r, snapshots)
	if err != nil {
		return Position{}, err
	}
	if at := read(); at.Index > 0 {
		return at, nil
	}
	after, err := restoredPosition(r, snapshots)
	if err == nil && after != before {
		err = errSnapshotInProgress
	}
	return after, err
}

// restoredPosition fails during an installation, because the store lists a snapshot
// before the state machine restores it, and the library records it afterwards.
func restoredPosition(r *raft.Raft, snapshots raft.SnapshotStore) (Position, error) {
	recorded := number(r.Stats(), "last_snapshot_index")
	switch list, err := snapshots.List(); {
	case err != nil:
		return Position{}, fmt.Errorf("list snapshots: %w", err)
	case len(list) == 0 && recorded == 0:
		return Position{Index: 1, Term: 1}, nil // the initial configuration
	case len(list) == 0 || list[0].Index != recorded:
		return Position{}, errSnapshotInProgress
	default:
		return Position{list[0].Index, list[0].Term}, nil
	}
}
