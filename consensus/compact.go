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
	// minTrailing is the minimum number of entries kept after a snapshot, whatever
	// their size.
	minTrailing = 64
	// replayEntries is the number of entries that triggers a snapshot even if they are
	// small, because each one takes time to replay.
	replayEntries = 16_384
	// snapshotPause is the backoff after a failed snapshot.
	snapshotPause = 5 * time.Second
)

// compact takes a snapshot as soon as the log would be slow to replay. Raft's own
// periodic snapshots are not enough, because a node that restarts often never runs
// long enough for their timer to fire.
func (g *Group) compact(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.machine.full:
		}
		g.tuneTrailingLogs()
		err := g.raft.Snapshot().Error()
		if err == nil || errors.Is(err, raft.ErrNothingNewToSnapshot) {
			// Discard any signal from entries that this snapshot already covers. A
			// later entry signals again if needed.
			select {
			case <-g.machine.full:
			default:
			}
			continue
		}
		g.cfg.Logger.Warn("snapshot failed", "shard", g.cfg.Shard, "error", err)
		if !wait.For(ctx, snapshotPause) {
			return
		}
	}
}

// tuneTrailingLogs sets Raft's TrailingLogs so that about SnapshotBytes of entries
// remain after a snapshot. It uses the current average entry size, which grows with
// the load.
func (g *Group) tuneTrailingLogs() {
	bytes, entries := g.machine.taken.Load(), g.machine.takenEntries.Load()
	if entries == 0 {
		return
	}
	most := g.cfg.Timers.TrailingEntries
	keep := min(max(g.cfg.Timers.SnapshotBytes/max(bytes/entries, 1), minTrailing), most)
	g.transport.Settings.Lock()
	defer g.transport.Settings.Unlock()
	rc := g.raft.ReloadableConfig()
	rc.TrailingLogs = keep
	if err := g.raft.ReloadConfig(rc); err != nil {
		g.cfg.Logger.Error("failed to set the number of trailing log entries", "shard", g.cfg.Shard, "error", err)
	}
}

// Sums returns the total of all accounts per currency, and the ledger position at
// which the totals were computed.
func (g *Group) Sums() (wallet.Head, []wallet.Sum, error) { return g.machine.sums() }

// Freeze returns an immutable view of the current state, which can be read while
// entries are applied. The caller must release it.
func (g *Group) Freeze() *wallet.Frozen { return g.machine.freeze() }
