package strictraft

import (
	"time"

	"github.com/hashicorp/raft"
)

// The library (v1.8.0, upstream 695) handles heartbeats on a fast path that races with
// its main loop, which owns the term, the vote and the leader. A heartbeat could raise
// the term while the loop was appending entries, so that two replicas stored different
// entries with the same index and term. A late heartbeat could restore a candidate's
// dead leader or lower the stored term. The fast path is therefore disabled, and
// heartbeats reach Raft only through the main loop. This also prevents writes to a
// closed store after shutdown (upstream 717).
//
// However, the main loop blocks on the disk and on snapshots, and that must not cost a
// healthy leader its lease. A heartbeat from the current leader in the current term
// changes no state, so it is acknowledged here and forwarded when the loop is free.

// heartbeat records a heartbeat that was acknowledged outside the main loop.
type heartbeat struct {
	leader string
	term   uint64
	at     time.Time
}

// SetHeartbeatHandler ignores the handler with which hashicorp/raft would process
// heartbeats outside its main loop, because that handler races with the loop.
func (t *Transport) SetHeartbeatHandler(fast func(raft.RPC)) {
	if BesideLoop {
		t.Transport.SetHeartbeatHandler(fast)
	}
}

// beat handles a heartbeat on a goroutine of the underlying transport.
func (t *Transport) beat(rpc raft.RPC) {
	if request, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
		if response := t.acknowledgeHeartbeat(request); response != nil {
			rpc.Respond(response, nil)
			return
		}
	}
	if t.admit(rpc) {
		t.pass(rpc)
	}
}

// acknowledgeHeartbeat responds to a heartbeat that changes no state, and queues it for
// the main loop. It returns nil for any other heartbeat, and never blocks.
func (t *Transport) acknowledgeHeartbeat(request *raft.AppendEntriesRequest) *raft.AppendEntriesResponse {
	rpc := unanswered(request)
	if !t.admit(rpc) || !follows(t.raft.Load(), request) {
		return nil
	}
	t.heard.Store(&heartbeat{string(request.ID), request.Term, time.Now()})
	select {
	case t.beats <- rpc:
	default: // an equivalent heartbeat is already queued
	}
	return &raft.AppendEntriesResponse{RPCHeader: t.header, Term: request.Term, LastLog: t.raft.Load().LastIndex(), Success: true}
}

// tell forwards an already acknowledged heartbeat to Raft's main loop. If the loop
// stays busy until the leader has been silent for a full timeout, tell drops the
// heartbeat, because Raft would mistake it for fresh contact. tell returns false if
// the transport is closed.
func (t *Transport) tell(rpc raft.RPC) bool {
	for {
		left := t.raft.Load().ReloadableConfig().HeartbeatTimeout - time.Since(t.heard.Load().at)
		if left <= 0 {
			return true
		}
		silent := time.NewTimer(left)
		select {
		case t.rpcs <- rpc:
			silent.Stop()
			return true
		case <-silent.C:
		case <-t.ctx.Done():
			silent.Stop()
			return false
		}
	}
}

// follows reports whether r is a follower and request comes from its current leader in
// its current term.
func follows(r *raft.Raft, request *raft.AppendEntriesRequest) bool {
	_, leader := r.LeaderWithID()
	return leader != "" && string(leader) == string(request.ID) && r.State() == raft.Follower && r.CurrentTerm() == request.Term
}

// Contact returns the time of the last contact with leader in term.
func (t *Transport) Contact(leader string, term uint64) time.Time {
	last := t.raft.Load().LastContact()
	if h := t.heard.Load(); h != nil && h.leader == leader && h.term == term && h.at.After(last) {
		return h.at
	}
	return last
}
