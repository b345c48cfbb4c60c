package node

import (
	"errors"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// restartPoll is how often a pending restart checks whether the other voters have a quorum.
const restartPoll = 500 * time.Millisecond

// ErrRenews is returned by Run after the node has shut down cleanly because one of its
// replicas diverged. The caller should call New again. The restarted node keeps the
// replica if a majority of the voters agreed with its state, and replaces it
// otherwise.
var ErrRenews = errors.New("the node is restarting to recover a stopped replica")

// scheduleRestart makes Run return ErrRenews once the delay has passed and every group
// has a quorum without this node.
func (n *Node) scheduleRestart(after time.Duration) {
	n.wg.Go(func() {
		for pause := after; wait.For(n.ctx, pause); pause = restartPoll {
			if n.roster.QuorumWithoutSelf(n.health.Verdict) {
				n.restart()
				return
			}
		}
	})
}
