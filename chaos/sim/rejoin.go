package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/memfs"
)

// Times of changes of members.
const (
	refusedWithin = 15 * time.Second
	changedWithin = time.Minute
)

// folder is a copy of all that a node keeps.
type folder struct {
	dir  string
	logs *memfs.FS
}

// copyFolder copies the files of a node that is down.
func (m *Member) copyFolder(name string) (*folder, error) {
	f := &folder{dir: filepath.Join(filepath.Dir(m.config.Data), name), logs: m.logs.Clone()}
	if err := errors.Join(os.RemoveAll(f.dir), os.CopyFS(f.dir, os.DirFS(m.config.Data))); err != nil {
		return nil, fmt.Errorf("copy the folder of %s: %w", m.Name, err)
	}
	return f, nil
}

// replaceFolder gives a node that is down other files, or with nil none.
func (m *Member) replaceFolder(f *folder) error {
	err := os.RemoveAll(m.config.Data)
	m.logs = memfs.New()
	if f != nil && err == nil {
		m.logs, err = f.logs, os.Rename(f.dir, m.config.Data)
	}
	if err != nil {
		return fmt.Errorf("replace the folder of %s: %w", m.Name, err)
	}
	return nil
}

// oldFolder starts a node on files that lost what it promised, sees to it that
// it is refused, and brings it back as a new member.
func (c *Cluster) oldFolder(ctx context.Context, f Fault, target int) error {
	m := c.members[target]
	if err := c.Stop(ctx, target); err != nil {
		return err
	}
	old, err := m.copyFolder("old")
	if err != nil {
		return err
	}
	if err := c.Start(ctx, target); err != nil {
		return err
	}
	// Long enough for the others to see it acknowledge something new.
	wait.For(ctx, f.Hold+15*time.Second)
	c.Kill(f.KeepUnsynced, target)
	if f.Persisted {
		old = nil
	}
	if err := m.replaceFolder(old); err != nil {
		return err
	}
	if err := c.refused(ctx, target, old == nil); err != nil {
		return err
	}
	return c.rejoin(ctx, target)
}

// refused starts a node that lost something and waits until it stops by itself.
// One that came later and finds no files waits to be added again instead.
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
			if m.Node.Group(shard).TakesPart() {
				return fmt.Errorf("it takes part in shard %d with files that lost what it promised", shard)
			}
		}
	}
	if m.joined && empty {
		return nil
	}
	return fmt.Errorf("it was not refused within %s", refusedWithin)
}

// rejoin does what operators do: the node that is down is taken out of every
// group, gets an empty folder, and is added again. Group 0 is the registry.
func (c *Cluster) rejoin(ctx context.Context, target int) error {
	m := c.members[target]
	groups := []uint32{0}
	for shard := range c.shards() {
		groups = append(groups, shard)
	}
	for _, group := range groups {
		if err := c.change(ctx, target, func(ctx context.Context, at *Member) (bool, error) {
			_, err := at.Node.RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: group, Node: m.Name})
			return true, err
		}); err != nil {
			return fmt.Errorf("take it out of group %d: %w", group, err)
		}
	}
	if err := m.replaceFolder(nil); err != nil {
		return err
	}
	m.joined, m.config.Registry.Join, m.config.Shards = true, true, slices.Clone(m.config.Shards)
	for i := range m.config.Shards {
		m.config.Shards[i].Join = true
	}
	if err := c.Start(ctx, target); err != nil {
		return err
	}
	for _, group := range groups {
		if err := c.change(ctx, target, func(ctx context.Context, at *Member) (bool, error) {
			answer, err := at.Node.AddVoter(ctx, &edgereelv1.AddVoterRequest{Shard: group, Node: m.Name})
			return answer.GetVoter(), err
		}); err != nil {
			return fmt.Errorf("add it to group %d: %w", group, err)
		}
	}
	return nil
}

// change repeats a step of a change of members, asked of another node.
func (c *Cluster) change(ctx context.Context, target int, step func(context.Context, *Member) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, changedWithin)
	defer cancel()
	at := c.members[(target+1)%len(c.members)]
	for {
		done, err := step(ctx, at)
		if done && err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("not within %s: %w", changedWithin, err)
		}
		wait.For(ctx, 4*look)
	}
}

// rewind copies all files while nobody writes them, lets Hold pass, and puts
// the copies back.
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
	var kept []*folder
	if err := restart(func(m *Member) error {
		f, err := m.copyFolder("earlier")
		kept = append(kept, f)
		return err
	}); err != nil {
		return fmt.Errorf("keep the files: %w", err)
	}
	wait.For(ctx, f.Hold)
	return restart(func(m *Member) error {
		next := kept[0]
		kept = kept[1:]
		return m.replaceFolder(next)
	})
}
