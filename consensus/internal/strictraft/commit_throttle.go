package strictraft

import "github.com/hashicorp/raft"

// The library (v1.8.0) queues all newly committed entries for the state machine from
// its main loop, which also handles votes. A restarted replica with a long backlog
// therefore cannot vote until it has applied nearly all of it. If only one other voter
// is alive, the shard has no leader for that long.
//
// So each request advances the commit index only as far as the state machine's queue
// has capacity. Later requests and heartbeats advance it further.

// queuedBatches is half the capacity of the library's FSM queue, because the main loop
// may still be queueing the batches from the previous request.
const queuedBatches = 64

// portions is the state of commit throttling. The receive goroutine owns it.
type portions struct {
	// room is a lower bound on the free capacity of the queue, in batches.
	room uint64
	// rest is a request that commits the deferred entries, or nil if there are none.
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

// next returns a request that commits more of the deferred entries, or nil if there
// are none.
func (t *Transport) next() *raft.AppendEntriesRequest {
	if t.portions.rest == nil {
		return nil
	}
	return t.portion(t.portions.rest)
}
