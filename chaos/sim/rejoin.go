package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/voters"
	"github.com/edgereel/edgereel/storage/memfs"
)

// Timeouts for membership changes.
const (
	refusedWithin = 15 * time.Second
	changedWithin = 3 * time.Minute // includes catching up over a slow link
)

// diskCopy is a copy of all of a node's files.
type diskCopy struct {
	dir  string
	logs *memfs.FS
}

// copyDisk copies the files of a node that is not writing.
func (m *Member) copyDisk(name string) (*diskCopy, error) {
	f := &diskCopy{dir: filepath.Join(filepath.Dir(m.config.Data), name), logs: m.logs.Clone()}
	if err := errors.Join(os.RemoveAll(f.dir), os.CopyFS(f.dir, os.DirFS(m.config.Data))); err != nil {
		return nil, fmt.Errorf("copy the data directory of %s: %w", m.Name, err)
	}
	return f, nil
}

// replaceDisk replaces the files of a stopped node with f, or deletes them if f is
// nil.
func (m *Member) replaceDisk(f *diskCopy) error {
	err := os.RemoveAll(m.config.Data)
	m.logs = memfs.New()
	if f != nil && err == nil {
		m.logs, err = f.logs, os.Rename(f.dir, m.config.Data)
	}
	if err != nil {
		return fmt.Errorf("replace the data directory of %s: %w", m.Name, err)
	}
	return nil
}

// oldFolder starts a node on files that lack acknowledged writes, checks that the
// cluster rejects it, and adds it again as a new member.
func (c *Cluster) oldFolder(ctx context.Context, f Fault, target int) error {
	m, groups := c.members[target], c.groupsOf(target)
	if err := c.Stop(ctx, target); err != nil {
		return err
	}
	old, err := m.copyDisk("old")
	if err != nil {
		return err
	}
	if err := c.Start(ctx, target); err != nil {
		return err
	}
	// Wait until the peers have seen the node acknowledge entries that the old copy
	// lacks. Only then can they detect that the copy is stale.
	wait.For(ctx, f.Hold+15*time.Second)
	c.Kill(f.KeepUnsynced, target)
	if f.Persisted {
		old = nil
	}
	if err := m.replaceDisk(old); err != nil {
		return err
	}
	if err := c.refused(ctx, target, old == nil); err != nil {
		return err
	}
	return c.rejoin(ctx, target, groups)
}

// refused starts a node that has lost data and waits until it stops itself. The
// exception is a node that was not a founding member and has no files. Such a node
// does not stop, but waits to be added to the cluster.
func (c *Cluster) refused(ctx context.Context, target int, empty bool) error {
	m := c.members[target]
	if err := c.Start(ctx, target); err != nil {
		return err
	}
	defer c.Kill(0, target)
	for began := time.Now(); time.Since(began) < refusedWithin; wait.For(ctx, look) {
		if m.Node.Err() != nil {
			return nil
		}
		for shard := range c.shards() {
			if g := m.Node.Group(shard); g != nil && g.TakesPart() {
				return fmt.Errorf("the node participates in shard %d although it has lost acknowledged writes", shard)
			}
		}
	}
	if m.joined && empty {
		return nil
	}
	return fmt.Errorf("it was not refused within %s", refusedWithin)
}

// groupsOf returns the groups in which a running member votes, beginning with the registry.
func (c *Cluster) groupsOf(i int) []uint32 {
	if c.votesInRegistry(i) {
		return slices.Insert(c.shardsOf(i), 0, voters.Registry)
	}
	return c.shardsOf(i)
}

// rejoin adds a stopped node back to the cluster as an administrator would. It removes
// the node from the Raft groups in which it votes, empties its data directory, and adds it
// to them again.
func (c *Cluster) rejoin(ctx context.Context, target int, groups []uint32) error {
	m, former := c.members[target], groups
	if c.cfg.Areas > 0 && !slices.Contains(groups, voters.Registry) {
		former = append(slices.Clone(groups), voters.Registry) // the cluster adds it as a non-voter again
	}
	for _, group := range former {
		if _, err := c.changer(target).Remove(ctx, group, m.Name); err != nil {
			return fmt.Errorf("remove the node from group %d: %w", group, err)
		}
	}
	if err := m.replaceDisk(nil); err != nil {
		return err
	}
	m.joined, m.config.Registry.Join, m.config.Shards = true, true, slices.Clone(m.config.Shards)
	for i := range m.config.Shards {
		m.config.Shards[i].Join = slices.Contains(groups, m.config.Shards[i].ID)
	}
	if err := c.Start(ctx, target); err != nil {
		return err
	}
	for _, group := range groups {
		if _, err := c.changer(target).Add(ctx, group, m.Name, ""); err != nil {
			return fmt.Errorf("add it to group %d: %w", group, err)
		}
	}
	return nil
}

// changer returns a Changer that sends membership changes through a peer of the target
// node. It retries until the changedWithin timeout expires.
func (c *Cluster) changer(target int) voters.Changer {
	began, at := time.Now(), c.members[c.neighbour(target)]
	return voters.Changer{Cluster: at.Node, Retry: func(ctx context.Context, err error) error {
		if time.Since(began) >= changedWithin || !wait.For(ctx, 4*look) {
			return fmt.Errorf("not within %s: %w", changedWithin, err)
		}
		return nil
	}}
}

// rewind copies the files of all nodes while they are down, runs the cluster for
// f.Hold, and then restores the copies.
func (c *Cluster) rewind(ctx context.Context, f Fault) error {
	restart := func(swap func(m *Member) error) error {
		c.Kill(0, c.everyone()...)
		for _, m := range c.members {
			if err := swap(m); err != nil {
				return err
			}
		}
		for i := range c.members {
			if err := c.Start(ctx, i); err != nil {
				return err
			}
		}
		return c.Recovered(ctx, c.limit())
	}
	var kept []*diskCopy
	if err := restart(func(m *Member) error {
		f, err := m.copyDisk("earlier")
		kept = append(kept, f)
		return err
	}); err != nil {
		return fmt.Errorf("keep the files: %w", err)
	}
	wait.For(ctx, f.Hold)
	return restart(func(m *Member) error {
		next := kept[0]
		kept = kept[1:]
		return m.replaceDisk(next)
	})
}
