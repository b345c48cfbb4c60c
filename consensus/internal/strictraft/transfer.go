package strictraft

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// The library's leadership transfer (v1.8.0, upstream 696) rejects all new entries
// while it waits for the target, and can exceed its own timeout. A target that is
// installing a snapshot can block the shard for minutes. Transfer instead sends
// TimeoutNow only to a voter that has the whole log, and the leader keeps working if
// that fails.

// Errors from Transfer. This replica is still the leader after them.
var (
	errBehind   = errors.New("it has not acknowledged the whole log")
	errNotTaken = errors.New("it was asked to start an election but did not take over in time")
)

// transferLook is the polling interval during a transfer.
const transferLook = time.Millisecond

// StandNow returns a request that makes a replica start an election immediately. The
// other voters may vote for it even though they have a leader.
func StandNow(from string) *raft.TimeoutNowRequest {
	return &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(from)}}
}

// ReserveLog keeps a transfer and a membership change apart. An entry that is appended after
// TimeoutNow makes the target lose its election, so that nobody leads for an election timeout.
// If ctx ends first, ok is false and release does nothing.
func (t *Transport) ReserveLog(ctx context.Context) (release func(), ok bool) {
	select {
	case t.reserved <- struct{}{}:
		return func() { <-t.reserved }, true
	case <-ctx.Done():
		return func() {}, false
	}
}

// Transfer transfers leadership to a voter, or fails after one election timeout. The
// caller must not propose entries meanwhile.
func (t *Transport) Transfer(ctx context.Context, r *raft.Raft, from, to string) error {
	ctx, cancel := context.WithTimeout(ctx, r.ReloadableConfig().ElectionTimeout)
	defer cancel()
	// A change that hangs, for example on a stalled disk, must not prevent the transfer.
	briefly, stop := context.WithTimeout(ctx, r.ReloadableConfig().ElectionTimeout/2)
	defer stop()
	release, _ := t.ReserveLog(briefly)
	defer release()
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
				return fmt.Errorf("ask it to start an election: %w", err)
			}
		default:
		}
		if !wait.For(ctx, transferLook) {
			return errNotTaken
		}
	}
	return nil
}
