package peers

import (
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// Timers are the configured ones, and where there are none those that the round trips
// of the last runs ask for; the heartbeat follows the present ones later.
func Timers(cfg *config.Config, store *storage.Store) consensus.Timers {
	r := cfg.Raft
	t := consensus.Timers{
		Heartbeat: r.Heartbeat(), Election: r.Election(), Lease: r.Lease(), Commit: r.Commit(),
		SnapshotEntries: r.SnapshotEntries, SnapshotEvery: r.SnapshotCheck(), TrailingEntries: r.TrailingEntries,
	}
	if t.Commit == 0 {
		t.Commit = idleCommit
	}
	trips := readRoundTrips(store.Mark).orEmulated(cfg.Emulation.Delays)
	return t.Fit(trips.last, trips.lease(), acrossRegions(cfg))
}

// idleCommit is how soon followers hear of the last commit where no further
// entry tells them. Nothing waits for it: leaders answer from their own
// state, and a new one commits an entry first.
const idleCommit = 500 * time.Millisecond

// acrossRegions tells whether voters of this node's shards are in several regions.
func acrossRegions(cfg *config.Config) bool {
	for _, s := range cfg.Votes() {
		for _, v := range s.Voters {
			if p, ok := cfg.Peer(v); ok && p.Region != cfg.Region {
				return true
			}
		}
	}
	return false
}
