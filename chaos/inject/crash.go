//go:build faults

package inject

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage/journal"
)

// crash simulates a power failure by discarding unsynced writes and killing the
// process. Killing alone would lose nothing, because the kernel would still flush the
// data. The journals are therefore truncated to their synced length. The Raft log
// syncs every commit, so it only needs to stop accepting new commits.
func (s *Set) crash() {
	s.disk.hang(true)
	s.mu.Lock()
	journals, running := s.journals, s.node
	s.mu.Unlock()
	if running != nil { // shards may have moved since the start
		journals = map[uint32]*journal.Journal{}
		for _, id := range running.Shards() {
			if j := running.Journal(id); j != nil {
				journals[id] = j
			}
		}
	}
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
	for _, id := range s.node.Shards() {
		group := s.node.Group(id)
		if group == nil {
			continue // it has just moved away
		}
		go func() {
			if err := do(group); err != nil {
				s.cfg.Logger.Warn("fault injection failed", "shard", id, "wanted", what, "error", err)
			}
		}()
	}
	return nil
}
