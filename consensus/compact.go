package consensus

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// minTrailing entries stay in the log whatever they weigh.
	minTrailing = 64
	// replayEntries are worth a snapshot however thin they are: each takes its time to replay.
	replayEntries = 16_384
	// snapshotPause is how long a snapshot that failed is not tried again.
	snapshotPause = 5 * time.Second
)

// compact takes a snapshot as soon as the log has become long to replay. Raft takes its own
// by a timer, which a node that restarts often never reaches.
func (g *Group) compact(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.machine.full:
		}
		g.trail()
		err := g.raft.Snapshot().Error()
		if err == nil || errors.Is(err, raft.ErrNothingNewToSnapshot) {
			// Entries that the snapshot holds have asked again. A later one asks anew.
			select {
			case <-g.machine.full:
			default:
			}
			continue
		}
		g.cfg.Logger.Warn("no snapshot taken", "shard", g.cfg.Shard, "error", err)
		if !wait.For(ctx, snapshotPause) {
			return
		}
	}
}

// trail has as many entries stay in the log as weigh what triggers a snapshot,
// by the present weight of one: entries are as fat as the load.
func (g *Group) trail() {
	bytes, entries := g.machine.taken.Load(), g.machine.takenEntries.Load()
	if entries == 0 {
		return
	}
	most := g.cfg.Timers.TrailingEntries
	keep := min(max(g.cfg.Timers.SnapshotBytes/max(bytes/entries, 1), minTrailing), most)
	g.reloading.Lock()
	defer g.reloading.Unlock()
	rc := g.raft.ReloadableConfig()
	rc.TrailingLogs = keep
	if err := g.raft.ReloadConfig(rc); err != nil {
		g.cfg.Logger.Error("trailing entries stay", "shard", g.cfg.Shard, "error", err)
	}
}

// Sums adds up all accounts per currency, and tells where the shard stood then.
func (g *Group) Sums() (wallet.Head, []wallet.Sum, error) { return g.machine.sums() }

// Freeze gives the present state, to be read beside what is applied and then released.
func (g *Group) Freeze() *wallet.Frozen { return g.machine.freeze() }
