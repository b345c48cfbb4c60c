package consensus

import (
	"context"
	"fmt"
	"sync"

	"github.com/edgereel/edgereel/internal/wait"
)

// ConfirmHead returns this replica's newest sequence once a quorum of the voters has the
// same chain hash there. The records up to it are then known not to have diverged. It
// waits for slower voters until ctx is done. The group must have a Config.Compare.
func (g *Group) ConfirmHead(ctx context.Context) (uint64, error) {
	head, _ := g.machine.hashes.newest()
	voters := g.Voters()
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	votes := make(chan bool, len(voters))
	for _, voter := range voters {
		calls.Go(func() { votes <- voter == g.cfg.Node || g.comparison.confirms(ctx, voter, head) })
	}
	agree := 0
	for range voters {
		if <-votes {
			agree++
		}
		if 2*agree > len(voters) {
			return head.Seq, nil
		}
	}
	return 0, fmt.Errorf("only %d of %d voters confirm this replica's hash at sequence %d", agree, len(voters), head.Seq)
}

// confirms waits until a voter has reached a position, and reports whether it has the same hash.
func (c *comparison) confirms(ctx context.Context, voter string, at point) bool {
	for pause := compareEvery / 20; ; pause = min(2*pause, compareEvery) {
		// Stopped makes the query passive, and lets the voter look in its journal.
		if response, err := c.ask(ctx, voter, compareMessage{point: at, Stopped: true}); err == nil && response.Known {
			return response.point == at
		}
		if !wait.For(ctx, pause) {
			return false
		}
	}
}
