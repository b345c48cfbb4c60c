package node

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// registrySnapshotPause is the shortest time between two snapshots of a changing registry.
const registrySnapshotPause = 5 * time.Second

// snapshotRegistry takes a snapshot after each change of the registry, in a cluster with areas and
// until ctx is done. A restarted replica applies its log only when a leader says what is committed.
// In an area that is cut off, it therefore serves from its last snapshot (PROTOCOL 60).
func (n *Node) snapshotRegistry(ctx context.Context) {
	for stored := uint64(0); ; {
		state, changed := n.registry.Changed()
		if p := state.Placement(); p == nil || p.Areas == nil || state.Seq() == stored {
			select {
			case <-changed:
				continue
			case <-ctx.Done():
				return
			}
		}
		if err := n.registryLog.Snapshot(); err == nil {
			stored = state.Seq()
		} else {
			n.log.Debug("could not take a snapshot of the registry; retrying", "error", err)
		}
		if !wait.For(ctx, registrySnapshotPause) {
			return
		}
	}
}
