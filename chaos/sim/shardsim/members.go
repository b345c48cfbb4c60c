package shardsim

import (
	"context"
	"errors"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/shards/voters"
	"github.com/edgereel/edgereel/storage/memfs"
)

// Timeouts for membership changes.
const (
	refusedWithin = 10 * time.Second
	changedWithin = time.Minute
	stepTimeout   = 3 * time.Second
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
		if _, err := c.changer().Remove(context.Background(), shard, m.name); err != nil {
			return fmt.Errorf("remove the voter: %w", err)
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
		if _, err := c.changer().Add(context.Background(), shard, m.name, ""); err != nil {
			return fmt.Errorf("add the voter: %w", err)
		}
	}
	return nil
}

// changer returns a Changer that retries a membership change until the changedWithin
// timeout expires. Between attempts it checks the invariants and restarts failed
// nodes.
func (c *Cluster) changer() voters.Changer {
	began := time.Now()
	return voters.Changer{Cluster: leaderCalls{c}, Retry: func(_ context.Context, err error) error {
		if time.Since(began) >= changedWithin {
			return fmt.Errorf("not within %s: %w", changedWithin, err)
		}
		return c.wait(pollInterval)
	}}
}

// awaitRejoin waits until m is a voter again in every shard whose replica it has reset
// to empty.
func (c *Cluster) awaitRejoin(m *member) error {
	for shard := range c.shards() {
		for began := time.Now(); ; {
			st, err := replica.ReadState(c.incarnationOf(m).store, shard)
			if err != nil {
				return err
			}
			if !st.Joins {
				break
			}
			if time.Since(began) >= changedWithin {
				return fmt.Errorf("the new replica of shard %d is not a voter after %s", shard, changedWithin)
			}
			if err := c.wait(pollInterval); err != nil {
				return err
			}
		}
	}
	return nil
}

// leaderCalls implements [voters.Cluster] by calling each shard's current leader directly.
type leaderCalls struct{ c *Cluster }

func (lc leaderCalls) members(shard uint32) (*consensus.Members, error) {
	if m := lc.c.leader(shard); m != nil {
		if l := lc.c.incarnationOf(m); l != nil {
			return l.group(shard).Members(), nil
		}
	}
	return nil, errors.New("no leader")
}

func (lc leaderCalls) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	members, err := lc.members(req.GetShard())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	p, err := members.Admit(ctx, req.GetNode())
	return &edgereelv1.AddVoterResponse{Voter: p.Voter}, err
}

func (lc leaderCalls) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	members, err := lc.members(req.GetShard())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return &edgereelv1.RemoveVoterResponse{}, members.Expel(ctx, req.GetNode())
}

// rejoinCalls implements [replica.Cluster] for one simulated process.
type rejoinCalls struct{ l *incarnation }

func (r rejoinCalls) Leaders(shard uint32) []string {
	if m := r.l.c.leader(shard); m != nil && !r.l.isDead() {
		return []string{m.name}
	}
	return nil
}

func (r rejoinCalls) At(string) voters.Cluster { return leaderCalls{r.l.c} }

func (r rejoinCalls) IsMember(_ context.Context, _ string, shard uint32) (bool, error) {
	members, err := leaderCalls{r.l.c}.members(shard)
	if err != nil {
		return false, err
	}
	return members.Has(r.l.member.name)
}
