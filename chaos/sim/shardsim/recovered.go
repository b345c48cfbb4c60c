package shardsim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// wait waits for d. Meanwhile it checks the replicas and restarts nodes that have
// stopped.
func (c *Cluster) wait(d time.Duration) error {
	for began := time.Now(); ; {
		left := d - time.Since(began)
		if left <= 0 {
			return nil
		}
		pause(min(left, 10*pollInterval), nil)
		c.checkReplicas()
		if err := c.supervise(); err != nil {
			return err
		}
	}
}

// supervise restarts the nodes that reported a fatal disk error. Any other fatal error
// is a violation.
func (c *Cluster) supervise() error {
	for m, l := range c.incarnations() {
		if l.fatals() == nil {
			continue
		}
		err := l.fatals()
		if !errors.Is(err, errDisk) && !errors.Is(err, storage.ErrClosed) && !(m.disk.isBad() && strings.Contains(err.Error(), "disk has not answered")) {
			return fmt.Errorf("%s stopped by itself: %w", m.name, err)
		}
		c.count(&c.stopped)
		m.disk.heal()
		c.kill(m)
		pause(restartAfter, nil)
		if err := c.start(m); err != nil {
			return err
		}
	}
	return nil
}

// Recovered waits until all nodes are running, every shard has a responsive leader,
// and every replica has caught up. A replica has caught up once it reaches the
// sequence number that its shard had when Recovered was called.
func (c *Cluster) Recovered(limit time.Duration) error {
	goal := map[uint32]uint64{}
	for _, l := range c.incarnations() {
		for shard := range c.shards() {
			goal[shard] = max(goal[shard], l.head(shard).Seq)
		}
	}
	return c.within(limit, func() error { return c.whole(goal) })
}

// within polls the given condition until it returns nil or limit expires. Meanwhile it
// restarts nodes that stop because of a disk fault.
func (c *Cluster) within(limit time.Duration, holds func() error) (err error) {
	for began := time.Now(); time.Since(began) < limit; pause(pollInterval, nil) {
		if err = c.supervise(); err != nil {
			return err
		}
		if err = holds(); err == nil {
			return nil
		}
	}
	return fmt.Errorf("not within %s: %w", limit, err)
}

func (c *Cluster) whole(goal map[uint32]uint64) error {
	for _, m := range c.members {
		l := c.incarnationOf(m)
		if l == nil {
			return fmt.Errorf("%s is down", m.name)
		}
		for shard := range c.shards() {
			if seq := l.head(shard).Seq; seq < goal[shard] {
				return fmt.Errorf("%s is at sequence %d of shard %d, others were at %d", m.name, seq, shard, goal[shard])
			}
		}
	}
	for shard := range c.shards() {
		if err := c.pingLeader(shard); err != nil {
			return err
		}
	}
	return nil
}

// pingLeader sends a read to the shard's leader and returns nil if the leader serves
// it.
func (c *Cluster) pingLeader(shard uint32) error {
	m := c.leader(shard)
	if m == nil {
		return fmt.Errorf("shard %d has no leader", shard)
	}
	_, err := c.submit(m, shard, consensus.Propose(wallet.ID{}, &wallet.Read{}), time.Second)
	if refusal := (*wallet.Refusal)(nil); err != nil && !errors.As(err, &refusal) {
		return fmt.Errorf("the leader of shard %d does not respond: %w", shard, err)
	}
	return nil
}

// Level waits until all replicas of each shard have the same sequence number and the
// same shard time (the ledger's replicated clock). The times are compared too, because
// a read can advance the time without changing the sequence number. There must be no
// concurrent writes.
func (c *Cluster) Level(limit time.Duration) error {
	return c.within(limit, c.level)
}

func (c *Cluster) level() error {
	for shard := range c.shards() {
		var heads []wallet.Head
		for _, m := range c.members {
			l := c.incarnationOf(m)
			if l == nil {
				return fmt.Errorf("%s is down", m.name)
			}
			heads = append(heads, l.head(shard))
		}
		for _, head := range heads {
			if head.Seq != heads[0].Seq || head.TimeMS != heads[0].TimeMS {
				return fmt.Errorf("the replicas of shard %d are at %+v", shard, heads)
			}
		}
	}
	return nil
}
