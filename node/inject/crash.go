//go:build faults

package inject

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/consensus"
)

// crash simulates a power failure by discarding unsynced writes and killing the
// process. Killing alone would lose nothing, because the kernel would still flush the
// data. The journals are therefore truncated to their synced length. The Raft log
// syncs every commit, so it only needs to stop accepting new commits.
func (s *Set) crash() {
	s.disk.hang(true)
	s.mu.Lock()
	journals := s.journals
	s.mu.Unlock()
	for _, j := range journals {
		j.Abandon(0)
	}
	s.cfg.Die()
}

var errNotOpen = errors.New("the node is not open yet")

// moveTime is the timeout of a leadership transfer.
const moveTime = 5 * time.Second

func giveAway(g *consensus.Group) error {
	ctx, cancel := context.WithTimeout(context.Background(), moveTime)
	defer cancel()
	return g.GiveAway(ctx)
}

// eachGroup calls the given function in the background for every shard on this node,
// and logs failures. The caller must hold mu.
func (s *Set) eachGroup(what string, do func(*consensus.Group) error) error {
	if s.node == nil {
		return errNotOpen
	}
	for _, id := range s.shards {
		group := s.node.Group(id)
		if group == nil {
			return fmt.Errorf("shard %d: %w", id, errNotOpen)
		}
		go func() {
			if err := do(group); err != nil {
				s.cfg.Logger.Warn("fault injection failed", "shard", id, "wanted", what, "error", err)
			}
		}()
	}
	return nil
}
