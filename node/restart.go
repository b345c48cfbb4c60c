package node

import (
	"errors"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// restartPoll is how often a pending restart checks whether the other voters have a quorum.
const restartPoll = 500 * time.Millisecond

// ErrRenews is what Run returns when the node has stopped as planned because a replica
// stopped for a difference. The caller opens the node again, which takes a fresh copy
// or, where the replica was found right, goes on with it.
var ErrRenews = errors.New("the node starts again to bring a stopped replica back")

// scheduleRestart ends Run once a time has passed and no group needs this node.
func (n *Node) scheduleRestart(after time.Duration) {
	n.wg.Go(func() {
		for pause := after; wait.For(n.ctx, pause); pause = restartPoll {
			if n.roster.QuorumWithoutSelf() {
				n.restart()
				return
			}
		}
	})
}
