package sim

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// restartAfter is the simulated supervisor's delay before it restarts a stopped node.
const restartAfter = time.Second

// limit is how long a recovery may take.
func (c *Cluster) limit() time.Duration { return recoveryLimit + 5*c.cfg.Heartbeat }

// hold waits for d and meanwhile restarts nodes that stop because of a disk fault.
func (c *Cluster) hold(ctx context.Context, d time.Duration) error {
	for end := time.Now().Add(d); ctx.Err() == nil; {
		left := time.Until(end)
		if left <= 0 {
			return nil
		}
		wait.For(ctx, min(left, time.Second))
		if err := c.supervise(ctx); err != nil {
			return err
		}
	}
	return nil
}

// supervise heals and restarts the nodes that stopped because of a disk fault. A node
// that stopped for any other reason stays down, so that [Cluster.Running] reports it.
func (c *Cluster) supervise(ctx context.Context) error {
	for i, m := range c.members {
		if m.Node == nil || m.Node.Err() == nil || !m.disk.isHarmed() {
			continue
		}
		c.stopped++
		m.disk.heal()
		c.Kill(0, i)
		wait.For(ctx, restartAfter)
		if err := c.Start(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

// Recovered waits until all nodes are running, they agree on each shard's leader, and
// every replica has caught up. A replica has caught up once it reaches the sequence
// number that its shard had when Recovered was called.
func (c *Cluster) Recovered(ctx context.Context, limit time.Duration) error {
	goal := map[uint32]uint64{}
	for _, status := range c.Statuses() {
		for _, s := range status.GetShards() {
			goal[s.GetShard()] = max(goal[s.GetShard()], s.GetShardSeq())
		}
	}
	return c.until(ctx, limit, func() error {
		for _, status := range c.Statuses() {
			for _, s := range status.GetShards() {
				switch {
				case s.GetLeader() == "" || c.Leader(s.GetShard()) < 0 || c.members[c.Leader(s.GetShard())].Name != s.GetLeader():
					return fmt.Errorf("%s names %q as the leader of shard %d", status.GetNode(), s.GetLeader(), s.GetShard())
				case s.GetShardSeq() < goal[s.GetShard()]:
					return fmt.Errorf("%s is at sequence %d of shard %d, others were at %d", status.GetNode(), s.GetShardSeq(), s.GetShard(), goal[s.GetShard()])
				}
			}
		}
		return nil
	})
}

// Level waits until all replicas of each shard are at the same sequence. There must be
// no concurrent writes.
func (c *Cluster) Level(ctx context.Context, limit time.Duration) error {
	return c.until(ctx, limit, func() error {
		at := map[uint32]uint64{}
		for _, status := range c.Statuses() {
			for _, s := range status.GetShards() {
				if seq, ok := at[s.GetShard()]; ok && seq != s.GetShardSeq() {
					return fmt.Errorf("shard %d is at %d on %s, elsewhere at %d", s.GetShard(), s.GetShardSeq(), status.GetNode(), seq)
				}
				at[s.GetShard()] = s.GetShardSeq()
			}
		}
		return nil
	})
}

// until polls the given condition until it returns nil or limit expires. It fails at
// once if a node is down.
func (c *Cluster) until(ctx context.Context, limit time.Duration, holds func() error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := c.supervise(ctx)
		if err == nil {
			err = c.Running()
		}
		if err != nil {
			return err
		}
		if err = holds(); err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("not within %s: %w", limit, err)
		}
		wait.For(ctx, look)
	}
}

// Running returns an error if a node is down or has had a fatal error.
func (c *Cluster) Running() error {
	i := slices.IndexFunc(c.members, func(m *Member) bool { return m.Node == nil || m.Node.Err() != nil })
	switch {
	case i < 0:
		return nil
	case c.members[i].Node == nil:
		return fmt.Errorf("%s is down", c.members[i].Name)
	}
	return fmt.Errorf("%s stopped by itself: %w", c.members[i].Name, c.members[i].Node.Err())
}
