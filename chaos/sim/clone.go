package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

// The situations in which a Clone starts.
const (
	cloneOfEveryVoter = iota
	cloneAtOnlyPeer
	cloneAtCutOffPeer
	cloneOfStopped
	cloneOfIsolated
	cloneSituations
)

const (
	cloneAge          = 5 * time.Second
	cloneRestartAfter = 5 * time.Second
)

// clone runs second processes with voters' identities on other hosts.
func (c *Cluster) clone(ctx context.Context, f Fault, target int) (err error) {
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return err
	}
	situation, m := max(f.KeepUnsynced, 0)%cloneSituations, c.members[target]
	originals := []*Member{m}
	if situation == cloneOfEveryVoter {
		originals = c.members
	}
	var clones []*Member
	defer func() { c.kill(0, clones...) }()
	if f.Persisted {
		if clones, err = c.snapshotHosts(ctx, originals); err != nil {
			return err
		}
		wait.For(ctx, cloneAge)
	}
	c.setCloneLinks(situation, target, c.network.Cut)
	if situation == cloneOfStopped {
		err = c.Stop(ctx, target)
	}
	if err == nil && !f.Persisted {
		clones, err = c.snapshotHosts(ctx, originals)
	}
	if err != nil {
		return err
	}
	voted, err := c.superviseClones(ctx, clones, f.Hold, situation == cloneOfEveryVoter)
	c.setCloneLinks(situation, target, c.network.Heal)
	switch {
	case err != nil:
		return err
	case voted && (f.Persisted || situation < cloneOfStopped):
		return errors.New("the copy participates, although it is outdated or its original is connected")
	case voted:
		return c.moveBack(ctx, target, clones[0])
	case situation == cloneOfStopped:
		return c.Start(ctx, target)
	}
	return nil
}

func cloneHost(m *Member) string { return "copy-of-" + m.Name }

// setCloneLinks cuts or heals the links of a situation. While the original has a quorum, the copy
// reaches only voters that reach the original. It could form a second quorum with any other.
func (c *Cluster) setCloneLinks(situation int64, target int, set func(from, to string)) {
	m, peer := c.members[target], (target+1)%len(c.members)
	switch situation {
	case cloneOfIsolated:
		c.around(target, set)
		return
	case cloneAtOnlyPeer:
		c.aroundExcept(target, peer, set)
	case cloneAtCutOffPeer:
		c.aroundExcept(peer, target, set)
	default:
		return
	}
	c.others(peer, func(other string) { c.both(cloneHost(m), other, set) })
}

// aroundExcept is like around, but leaves out the link to one peer.
func (c *Cluster) aroundExcept(target, peer int, do func(from, to string)) {
	c.others(target, func(other string) {
		if other != c.members[peer].Name {
			c.both(c.members[target].Name, other, do)
		}
	})
}

// snapshotHosts copies the disks and settings of members, which may be running, to new hosts.
func (c *Cluster) snapshotHosts(ctx context.Context, originals []*Member) (clones []*Member, _ error) {
	wait.For(ctx, 137*time.Nanosecond) // no node's timer fires at this odd time, so the files are at rest
	for _, m := range originals {
		files, err := m.copyDisk("clone")
		if err != nil {
			return nil, err
		}
		clone := &Member{Name: cloneHost(m), Region: m.Region, config: m.config, logs: files.logs, crashes: m.crashes}
		clone.config.Data = files.dir
		c.addHost(clone.Name, clone.Region)
		c.network.SetForwarder(clone.Name, simnet.Forwarding)
		clones = append(clones, clone)
	}
	return clones, nil
}

// superviseClones starts the copies again whenever they exit, and reports whether one has
// participated in a shard. If mustExit is set, each must report that its node runs elsewhere.
func (c *Cluster) superviseClones(ctx context.Context, clones []*Member, hold time.Duration, mustExit bool) (voted bool, _ error) {
	due, exits := make([]time.Time, len(clones)), make([]error, len(clones))
	waiting := func() bool { return mustExit && slices.Contains(exits, nil) }
	for began := time.Now(); (time.Since(began) < hold || waiting()) && wait.For(ctx, look); {
		if waiting() && time.Since(began) > refusedWithin {
			return voted, fmt.Errorf("a copy did not exit within %s", refusedWithin)
		}
		for i, m := range clones {
			var err error
			if m.Node != nil {
				voted, err = voted || c.participates(m), m.Node.Err()
			} else if time.Now().After(due[i]) {
				err = c.start(ctx, m, true)
			}
			if err == nil {
				continue
			}
			if mustExit && !errors.Is(err, transport.ErrRunsElsewhere) {
				return voted, fmt.Errorf("%s exited for the wrong reason: %w", m.Name, err)
			}
			c.kill(0, m)
			due[i], exits[i] = time.Now().Add(cloneRestartAfter), err
		}
	}
	return voted, nil
}

func (c *Cluster) participates(m *Member) bool {
	for shard := range c.shards() {
		if g := m.Node.Group(shard); g != nil && g.TakesPart() {
			return true
		}
	}
	return false
}

// moveBack ends a fault in which the cluster took an up-to-date copy for the moved node. The
// original must then stop, and the node returns with the copy's disk.
func (c *Cluster) moveBack(ctx context.Context, target int, clone *Member) error {
	m := c.members[target]
	wait.For(ctx, cloneAge) // the copy acknowledges entries that the original lacks
	c.kill(0, clone)
	for began := time.Now(); m.Node != nil && m.Node.Err() == nil; {
		if time.Since(began) > refusedWithin || !wait.For(ctx, look) {
			return errors.New("the original keeps running, although its copy has voted")
		}
	}
	c.Kill(0, target)
	if err := c.refused(ctx, target, false); err != nil {
		return err
	}
	if err := m.replaceDisk(&diskCopy{dir: clone.config.Data, logs: clone.logs}); err != nil {
		return err
	}
	return c.Start(ctx, target)
}
