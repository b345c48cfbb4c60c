package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// checkpointTimeout bounds the wait for this replica and a peer to reach each
	// other's positions.
	checkpointTimeout = 3 * time.Second
	checkpointPoll    = 20 * time.Millisecond
)

// Checkpoint is a replica's state after a committed entry.
type Checkpoint struct {
	Index, Term uint64
	Head        wallet.Head
}

// Checkpoint returns a state that includes everything the leader had applied when the
// call began, and whose chain hash another voter has confirmed. It fails on a replica
// that is cut off, far behind or diverged. It requires Config.Compare.
func (g *Group) Checkpoint(ctx context.Context) (Checkpoint, error) {
	return g.checkpoint(ctx, func(*wallet.Shard) {})
}

// Export calls use with a checkpoint and a function that writes its snapshot. Entries
// continue to be applied meanwhile, and the snapshot is not stored locally.
func (g *Group) Export(ctx context.Context, use func(at Checkpoint, write func(io.Writer) error) error) error {
	snap := &snapshot{journal: g.cfg.Journal}
	release := func() {
		if snap.frozen != nil {
			snap.Release()
		}
	}
	defer release()
	at, err := g.checkpoint(ctx, func(s *wallet.Shard) {
		release()
		snap.frozen = s.Freeze()
	})
	if err != nil {
		return err
	}
	return use(at, snap.write)
}

// Entry reads a log entry, or returns raft.ErrLogNotFound if it has been compacted.
// Only entries up to a checkpoint are known to be committed.
func (g *Group) Entry(index uint64, into *raft.Log) error { return g.cfg.Logs.GetLog(index, into) }

// checkpoint calls capture under the write lock. The last call sees the returned state.
func (g *Group) checkpoint(ctx context.Context, capture func(*wallet.Shard)) (c Checkpoint, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkpointTimeout)
	defer cancel()
	m := g.machine
	if m.fuse.isBlown() {
		return c, m.fuse.err
	}
	if g.comparison == nil {
		return c, errors.New("this replica does not compare its state with others")
	}
	if err := g.awaitLeaderPosition(ctx); err != nil {
		return c, err
	}
	at, err := strictraft.Locate(g.raft, g.cfg.Snapshots, func() strictraft.Position {
		m.mu.Lock()
		defer m.mu.Unlock()
		c.Head = m.shard.Head()
		capture(m.shard)
		return m.position
	})
	if err != nil {
		return c, err
	}
	if c.Head.Epoch == 0 || c.Head.Cluster != g.cfg.Cluster {
		return c, errors.New("the shard is not initialized yet")
	}
	c.Index, c.Term = at.Index, at.Term
	if !g.confirmed(ctx, point{c.Head.Epoch, c.Head.Seq, c.Head.Hash}) {
		return c, fmt.Errorf("no other voter confirms the chain hash at sequence %d", c.Head.Seq)
	}
	// The journal is written after a whole batch has been applied.
	if !pollUntil(ctx, func() bool { last, _ := g.cfg.Journal.Last(); return last >= c.Head.Seq }) {
		return c, errors.New("the journal is behind the state")
	}
	return c, nil
}

// awaitLeaderPosition waits until this replica has applied what its leader has now.
func (g *Group) awaitLeaderPosition(ctx context.Context) error {
	leader := g.Leader()
	if leader == "" {
		return errors.New("no leader is known")
	}
	if leader == g.cfg.Node {
		return nil
	}
	theirs, err := g.comparison.ask(ctx, leader, compareMessage{})
	if err != nil {
		return err
	}
	if !theirs.Known || !pollUntil(ctx, func() bool { own, _ := g.machine.hashes.newest(); return !own.before(theirs.point) }) {
		return errors.New("this replica has not caught up with its leader")
	}
	return nil
}

// confirmed reports whether another voter has the same hash, or there is no other voter.
func (g *Group) confirmed(ctx context.Context, own point) bool {
	others := slices.DeleteFunc(g.Voters(), func(node string) bool { return node == g.cfg.Node })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan bool)
	for _, node := range others {
		go func() {
			results <- pollUntil(ctx, func() bool {
				theirs, err := g.comparison.ask(ctx, node, compareMessage{point: own})
				if err != nil {
					wait.For(ctx, compareEvery)
				}
				return err == nil && theirs.Known && theirs.point == own
			})
		}()
	}
	agreed := len(others) == 0
	for range others {
		if <-results {
			agreed = true
			cancel()
		}
	}
	return agreed
}

func pollUntil(ctx context.Context, done func() bool) bool {
	for !done() {
		if !wait.For(ctx, checkpointPoll) {
			return false
		}
	}
	return true
}
