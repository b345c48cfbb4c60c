package consensus

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
)

// applied returns the last log index that the state machine has applied. Raft's
// AppliedIndex can be higher, because it includes entries that are still queued for
// the state machine.
func (g *Group) applied() uint64 {
	var snapshot uint64
	_, _ = fmt.Sscan(g.raft.Stats()["last_snapshot_index"], &snapshot)
	return max(snapshot, g.machine.appliedIndex.Load())
}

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
func (m *machine) limitReplay() (release func()) {
	r, cores := m.raft.Load(), m.cfg.Cores
	if r == nil || cores == nil || r.State() == raft.Leader || r.CommitIndex() <= m.appliedIndex.Load()+strictraft.NearEntries {
		return func() {}
	}
	select {
	case cores.replaying <- struct{}{}:
		return func() { <-cores.replaying }
	case <-m.stop.Done(): // Close must not depend on another shard
		return func() {}
	}
}
