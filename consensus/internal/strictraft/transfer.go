package strictraft

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// The library's own transfer of leadership (v1.8.0, upstream 696) refuses every entry
// while it waits for a follower, for longer than it says: one that takes in a snapshot
// kept a shard from answering for minutes. Here only a voter that has the whole log is
// told to stand, and this leader goes on working whatever becomes of it.

// Errors of a transfer. This replica leads as before.
var (
	errBehind   = errors.New("it has not acknowledged the whole log")
	errNotTaken = errors.New("it was told to stand for election and did not take over in time")
)

// transferLook is how often a transfer looks how far it is.
const transferLook = time.Millisecond

// StandNow tells a replica to stand for election at once. The others give it their votes
// although they know a leader.
func StandNow(from string) *raft.TimeoutNowRequest {
	return &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(from)}}
}

// Transfer makes a voter lead instead of this replica, within an election timeout or not
// at all. The caller proposes nothing meanwhile.
func (t *Transport) Transfer(ctx context.Context, r *raft.Raft, from, to string) error {
	ctx, cancel := context.WithTimeout(ctx, r.ReloadableConfig().ElectionTimeout)
	defer cancel()
	id := raft.ServerID(to)
	for term := r.CurrentTerm(); t.Acknowledged(id, term) < r.LastIndex(); {
		if !wait.For(ctx, transferLook) {
			return errBehind
		}
	}
	told := make(chan error, 1)
	t.wg.Go(func() {
		told <- t.Transport.TimeoutNow(id, raft.ServerAddress(to), StandNow(from), &raft.TimeoutNowResponse{})
	})
	for r.State() == raft.Leader {
		select {
		case err := <-told:
			if err != nil {
				return fmt.Errorf("tell it to stand for election: %w", err)
			}
		default:
		}
		if !wait.For(ctx, transferLook) {
			return errNotTaken
		}
	}
	return nil
}
