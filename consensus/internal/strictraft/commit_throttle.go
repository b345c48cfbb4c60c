package strictraft

import "github.com/hashicorp/raft"

// The library (v1.8.0) queues all newly committed entries for the state machine from
// its main loop, which also handles votes. A restarted replica with a long backlog
// therefore cannot vote until it has applied nearly all of it. If only one other voter
// is alive, the shard has no leader for that long.
//
// So each request advances the commit index only as far as the state machine's queue
// has capacity. Later requests and heartbeats advance it further.

// queuedBatches limits the batches of committed entries that wait for the state
// machine. It is only half the capacity of hashicorp/raft's queue, to leave room for
// batches that the main loop is still adding for the previous request.
const queuedBatches = 64

// portions holds the state for advancing a follower's commit index in steps that fit
// into the state machine's queue. The receive goroutine owns it.
type portions struct {
	// room is a lower bound on the free capacity of the queue, in batches.
	room uint64
	// rest is a request without entries that carries the leader's real commit index.
	// It is nil unless the commit index of the last request had to be lowered.
	rest *raft.AppendEntriesRequest
}

// portion lowers a request's commit index to what fits into the FSM queue.
func (t *Transport) portion(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	if req.LeaderCommitIndex == 0 {
		return req
	}
	r, p := t.raft.Load(), &t.portions
	p.rest = nil
	applied := r.AppliedIndex()
	if req.LeaderCommitIndex <= applied {
		return req
	}
	batches := (req.LeaderCommitIndex - applied + MessageEntries - 1) / MessageEntries
	if batches > p.room {
		p.room = queuedBatches - min(number(r.Stats(), "fsm_pending"), queuedBatches)
	}
	if batches <= p.room {
		p.room -= batches
		return req
	}
	rest, held := *req, *req // copy, because a simulated network shares req with the leader
	if n := len(req.Entries); n > 0 {
		rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = req.Entries[n-1].Index, req.Entries[n-1].Term, nil
	}
	held.LeaderCommitIndex = applied + p.room*MessageEntries
	p.room, p.rest = 0, &rest
	return &held
}

// next returns a request that advances the commit index one more step toward the
// leader's. It returns nil if portion has not held the index back.
func (t *Transport) next() *raft.AppendEntriesRequest {
	if t.portions.rest == nil {
		return nil
	}
	return t.portion(t.portions.rest)
}
