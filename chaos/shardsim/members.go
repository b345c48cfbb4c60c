package shardsim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage/memfs"
)

// Timeouts for membership changes.
const (
	refusedWithin = 10 * time.Second
	changedWithin = time.Minute
)

// oldFolder starts a node on files that lack acknowledged writes, checks that the
// cluster rejects it, and adds it again as a new member.
func (c *Cluster) oldFolder(f Fault, m *member) error {
	if err := c.stop(m); err != nil {
		return err
	}
	old := m.files.Clone()
	if err := c.start(m); err != nil {
		return err
	}
	if err := c.wait(f.Hold + 5*time.Second); err != nil {
		return err
	}
	c.rebuilt.Store(true)
	defer c.rebuilt.Store(false)
	c.kill(m)
	m.files = memfs.New()
	if !f.Persisted {
		m.files = old
	}
	if err := c.refused(m, f.Persisted); err != nil {
		return err
	}
	return c.replace(m)
}

// refused starts a node that has lost data and waits until it reports a fatal error.
func (c *Cluster) refused(m *member, empty bool) error {
	if err := c.start(m); err != nil {
		return err
	}
	l := c.incarnationOf(m)
	defer c.kill(m)
	for began := time.Now(); time.Since(began) < refusedWithin; pause(pollInterval, nil) {
		if err := l.fatals(); err != nil {
			return nil
		}
		for shard := range c.shards() {
			if l.group(shard).TakesPart() {
				return fmt.Errorf("the node participates in shard %d although it has lost acknowledged writes", shard)
			}
		}
	}
	if m.joins && empty {
		return nil // the node stays passive until it is added
	}
	return fmt.Errorf("not refused within %s", refusedWithin)
}

// replace removes a stopped node from all shards, deletes its files and adds it again.
func (c *Cluster) replace(m *member) error {
	for shard := range c.shards() {
		if err := c.change(shard, func(ctx context.Context, members *consensus.Members) (bool, error) {
			return true, members.Expel(ctx, m.name)
		}); err != nil {
			return fmt.Errorf("expel it: %w", err)
		}
	}
	return c.admit(m)
}

// admit starts a stopped node with no files and adds it to all shards.
func (c *Cluster) admit(m *member) error {
	m.files, m.joins = memfs.New(), true
	if err := c.start(m); err != nil {
		return err
	}
	for shard := range c.shards() {
		if err := c.change(shard, func(ctx context.Context, members *consensus.Members) (bool, error) {
			p, err := members.Admit(ctx, m.name)
			return p.Voter, err
		}); err != nil {
			return fmt.Errorf("admit it: %w", err)
		}
	}
	return nil
}

// change retries a step of a membership change on the current leader until it
// completes.
func (c *Cluster) change(shard uint32, step func(context.Context, *consensus.Members) (bool, error)) error {
	err := errors.New("no leader")
	for began := time.Now(); time.Since(began) < changedWithin; {
		if err := c.wait(pollInterval); err != nil {
			return err
		}
		m := c.leader(shard)
		if m == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		var done bool
		done, err = step(ctx, c.incarnationOf(m).group(shard).Members())
		cancel()
		if done && err == nil {
			return nil
		}
	}
	return fmt.Errorf("not within %s: %w", changedWithin, err)
}
