package consensus

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
)

// applied returns the last log index that the state machine has applied. Raft's
// AppliedIndex can be higher, because it includes entries that are still queued for
// the state machine.
func (g *Group) applied() uint64 {
	var snapshot uint64
	_, _ = fmt.Sscan(g.raft.Stats()["last_snapshot_index"], &snapshot)
	return max(snapshot, g.machine.appliedIndex.Load())
}

// IsBehindItsStart reports whether this replica has yet to apply entries that it had when it was
// opened. Until then, its state can be older than the files that were derived from it.
func (g *Group) IsBehindItsStart() bool { return g.applied() < min(g.lastAtOpen, g.raft.LastIndex()) }

// replaying reports whether this replica must apply a long backlog or load games before it could
// serve requests.
func (g *Group) replaying() bool {
	return g.applied()+strictraft.NearEntries < g.raft.LastIndex() || g.cfg.Loading != nil && g.cfg.Loading()
}

// limitReplay waits for a core if this replica is a follower with a backlog of entries to apply.
//
// After a restart, all shards of a node have such a backlog. If they took every core, the node
// would be slow to store new entries and to vote, which is all that a quorum needs from it.
// A leader does not wait, because its callers do.
func (m *machine) limitReplay(batch []*raft.Log) (release func()) {
	r, cores := m.raft.Load(), m.cfg.Cores
	backlog := r != nil && len(batch) > 0 && r.CommitIndex() >= batch[0].Index+strictraft.NearEntries
	for backlog && cores != nil && r.State() != raft.Leader && m.stop.Err() == nil {
		select {
		case cores.replaying <- struct{}{}:
			return func() { <-cores.replaying }
		case <-time.After(wait.Tick): // the replica may have been elected or closed
		}
	}
	return func() {}
}
