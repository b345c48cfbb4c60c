package peers

import (
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// Timers returns the Raft timeouts to start with. Those that are not configured are
// derived from the stored round-trip time. [Timing] adjusts them later.
func Timers(cfg *config.Config, store *storage.Store) consensus.Timers {
	r := cfg.Raft
	t := consensus.Timers{
		Heartbeat: r.Heartbeat(), Election: r.Election(), Lease: r.Lease(), Commit: r.Commit(),
		SnapshotEntries: r.SnapshotEntries, SnapshotEvery: r.SnapshotCheck(), TrailingEntries: r.TrailingEntries,
	}
	if t.Commit == 0 {
		t.Commit = idleCommit
	}
	return t.Fit(startingRoundTrip(store.Mark, cfg.Emulation.Delays), 0, acrossRegions(cfg))
}

// RegistryTimers is Timers for the registry. Its followers serve reads, and wait only a second for
// the latest commit, so no setting may delay that.
func RegistryTimers(cfg *config.Config, store *storage.Store) consensus.Timers {
	t := Timers(cfg, store)
	t.Heartbeat = max(t.Heartbeat, RegistryHeartbeat)
	t.Election = max(t.Election, t.Heartbeat)
	t.Commit = min(t.Commit, idleCommit)
	return t
}

// RegistryHeartbeat is the registry's minimum heartbeat timeout. No ordinary spin waits
// for the registry, so it can fail over more slowly than a shard.
const RegistryHeartbeat = 300 * time.Millisecond

// idleCommit is how soon an idle leader sends its commit index to the followers. The
// delay does not slow down requests. The leader responds from its own state, and a
// follower that becomes leader catches up by committing an entry before it serves.
const idleCommit = 500 * time.Millisecond

// acrossRegions reports whether this node shares a shard with a voter in another
// region. For a voter that was founded without shards, the registry counts instead.
func acrossRegions(cfg *config.Config) bool {
	groups := cfg.Votes()
	if len(groups) == 0 && cfg.HasRole(config.RoleVoter) {
		groups = []config.Shard{{Voters: cfg.Registry.Voters}}
	}
	for _, s := range groups {
		for _, v := range s.Voters {
			if p, ok := cfg.Peer(v); ok && p.Region != cfg.Region {
				return true
			}
		}
	}
	return false
}
