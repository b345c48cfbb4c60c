package strictraft

import (
	"io"
	"math"

	"github.com/hashicorp/raft"
)

// The library compacts the log without regard to its followers. If a snapshot takes longer to
// send than the log is kept, the follower needs another one when it is done, and never catches
// up. So the leader keeps the entries after a snapshot while it is sent, and for as long as the
// follower then gains on the log.

// catchUp is a follower's way from a snapshot to the end of the log.
type catchUp struct {
	term, snapshotIndex uint64
	sending             bool
	// maxLag is twice the shortest lag since the snapshot. Beyond it, the follower is not gaining.
	maxLag uint64
	// outdated was acknowledged before the transfer, perhaps by a replica that has been replaced since.
	outdated acknowledgement
}

// InstallSnapshot sends a snapshot.
func (t *Transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if err := t.await(id, args.Term); err != nil {
		return err
	}
	t.mu.Lock()
	c := catchUp{args.Term, args.LastLogIndex, true, math.MaxUint64, t.acked[id]}
	t.mu.Unlock()
	t.setCatchUp(id, c)
	err := t.Transport.InstallSnapshot(id, target, args, resp, whileWanted{data, t, id, args.Term})
	t.note(id, false, err)
	c.sending, c.maxLag = false, 0
	if err == nil && resp.Success {
		c.maxLag = math.MaxUint64
		t.acknowledge(id, acknowledgement{args.Term, args.LastLogIndex})
		if t.Guard != nil {
			t.Guard.recordProgress(string(id), resp.Term, logPosition{args.LastLogTerm, args.LastLogIndex})
		}
	}
	t.setCatchUp(id, c)
	return err //nolint:wrapcheck // the library's own error goes back to it
}

func (t *Transport) setCatchUp(id raft.ServerID, c catchUp) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c.term >= t.catchUps[id].term {
		t.catchUps[id] = c
	}
}

// Compactable returns the last index that no follower needs after its snapshot. last is the
// end of the log.
func (t *Transport) Compactable(last uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	limit := last
	for id, c := range t.catchUps {
		has := min(c.snapshotIndex, last)
		if a := t.acked[id]; a != c.outdated {
			has = min(max(has, a.index), last)
		}
		if t.checkLeads(c.term) != nil || last-has > c.maxLag {
			delete(t.catchUps, id)
			continue
		}
		if !c.sending {
			c.maxLag = min(c.maxLag, 2*(last-has))
			t.catchUps[id] = c
		}
		limit = min(limit, has-1) // a request names the term of the entry before it
	}
	return limit
}

// whileWanted reads a snapshot until this replica stops leading or the follower is removed.
type whileWanted struct {
	data      io.Reader
	transport *Transport
	id        raft.ServerID
	term      uint64
}

func (w whileWanted) Read(b []byte) (int, error) {
	if err := w.transport.checkLeads(w.term); err != nil {
		return 0, err
	}
	if !w.transport.member(w.id) {
		return 0, errRemoved
	}
	return w.data.Read(b) //nolint:wrapcheck // the store's own error
}
