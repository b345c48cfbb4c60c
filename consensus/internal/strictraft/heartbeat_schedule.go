package strictraft

import (
	"cmp"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// The library pauses for a random tenth to a fifth of the timeout between a response
// and the next heartbeat, separately for each group and follower. Each heartbeat would
// wake the process and take a packet. So the pause is moved here, where it ends on a
// tick that all groups share, still after at most a fifth of the timeout. The library
// creates every heartbeat and sees its response.

// batcher is a transport that can send the heartbeats of several groups together. See
// package raftnet for the methods.
type batcher interface {
	BatchHeartbeat(target raft.ServerAddress, due time.Time, wanted func() bool, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (bool, error)
	AcceptBatchedHeartbeats(acknowledge func(*raft.AppendEntriesRequest) *raft.AppendEntriesResponse)
}

// nextHeartbeat is when a follower's next heartbeat in a term is due.
type nextHeartbeat struct {
	term uint64
	due  time.Time
	// steadySince is since when every heartbeat has succeeded in a batch, or zero.
	steadySince time.Time
}

// sendHeartbeat sends a heartbeat when it is due, and waits for the response. The first
// heartbeat of a term is due immediately.
func (t *Transport) sendHeartbeat(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	t.mu.Lock()
	next := t.nextHeartbeats[id]
	t.mu.Unlock()
	var sent bool
	var err error
	if next.term == args.Term {
		leads := func() bool { return t.checkLeads(next.term) == nil }
		if b, ok := t.Transport.(batcher); ok {
			sent, err = b.BatchHeartbeat(target, next.due, leads, args, resp)
		}
		if !sent && (!t.sleepUntil(next.due) || !leads()) {
			// A deposed leader's heartbeat would only delay the election. The library
			// is about to stop sending them, and would log an error as a network failure.
			*resp = raft.AppendEntriesResponse{}
			return nil
		}
	}
	if !sent {
		err = t.Transport.AppendEntries(id, target, args, resp)
	}
	t.note(id, true, err)
	t.scheduleHeartbeat(id, args.Term, sent, err)
	if err != nil {
		return err //nolint:wrapcheck // the library's own error goes back to it
	}
	return t.answered(id, args, resp, 0)
}

// sleepUntil returns false if the transport stops first.
func (t *Transport) sleepUntil(due time.Time) bool {
	select {
	case <-time.After(time.Until(due)):
		return true
	case <-t.stopped:
		return false
	}
}

// scheduleHeartbeat records the result of a heartbeat. After an error, the library's
// backoff decides when the next one leaves.
func (t *Transport) scheduleHeartbeat(id raft.ServerID, term uint64, batched bool, err error) {
	r := t.raft.Load()
	if r == nil || t.checkLeads(term) != nil {
		return
	}
	next := nextHeartbeat{term: term}
	if err == nil {
		next.due = wait.LastTickWithin(t.longestPause(t.endPause(r)))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if batched && err == nil {
		next.steadySince = cmp.Or(t.nextHeartbeats[id].steadySince, time.Now())
	}
	t.nextHeartbeats[id] = next
}

// longestPause returns the longest time from a response to the next heartbeat. The lease must
// cover this pause and a round trip with its retransmissions (PROTOCOL 21).
func (t *Transport) longestPause(timeout time.Duration) time.Duration {
	return min(timeout/5, cmp.Or(t.lease, timeout)/4)
}

// endPause ends the library's pause between heartbeats, and returns the heartbeat timeout.
// A leader ends the pause whenever the timeout is shortened, so the timeout is raised by a
// nanosecond and lowered again. If the main loop is busy, the pause just runs out.
func (t *Transport) endPause(r *raft.Raft) time.Duration {
	t.Settings.Lock()
	defer t.Settings.Unlock()
	usual := r.ReloadableConfig()
	raised := usual
	raised.HeartbeatTimeout++
	raised.ElectionTimeout++
	_, _ = r.ReloadConfig(raised), r.ReloadConfig(usual) // both are valid
	return usual.HeartbeatTimeout
}
