package shardsim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// toldWithin is how soon a replica must have found out that it differs.
const toldWithin = time.Second

// bent is a shard's log that keeps other entries than it is given, while its node bends
// them.
type bent struct {
	storage.GroupLog
	member *member
	shard  uint32
}

func (b bent) StoreLog(log *raft.Log) error { return b.StoreLogs([]*raft.Log{log}) }

func (b bent) StoreLogs(logs []*raft.Log) error {
	if b.member.bends.Load() == b.shard {
		logs = slices.Clone(logs)
		for i, log := range logs {
			if entry, err := wallet.DecodeEntry(log.Data); err == nil && log.Type == raft.LogCommand {
				entry.Salt[0]++
				other := *log
				other.Data = entry.Encode()
				logs[i] = &other
			}
		}
	}
	return b.GroupLog.StoreLogs(logs)
}

// differ bends the entries of a follower that is not the shard's home, which might be
// given leadership. In its other shards, which it may lead, the node keeps what it is given:
// a leader would answer for a past that the others do not have until it is found out.
func (c *Cluster) differ(f Fault, leader *member) error {
	if err := c.Recovered(caughtUpWithin); err != nil {
		return err
	}
	leader = cmp.Or(c.leader(f.Shard), leader)
	home := c.homeOf(f.Shard)(c.founders())
	m := c.members[slices.IndexFunc(c.members, func(m *member) bool { return m != leader && m.name != home })]
	c.rebuilt.Store(true)
	defer c.rebuilt.Store(false)
	m.bends.Store(f.Shard)
	err := c.told(f.Shard, m)
	c.kill(m)
	m.bends.Store(0)
	if err != nil {
		return err
	}
	return c.replace(m)
}

// told waits until a replica has found out that it holds another past than the others.
func (c *Cluster) told(shard uint32, m *member) error {
	l := c.lifeOf(m)
	var since time.Time
	for began := time.Now(); time.Since(began) < recoveryLimit; pause(officeLook, nil) {
		var found consensus.Difference
		switch {
		case errors.As(l.fatals(), &found) && !found.Decided():
			return fmt.Errorf("%s does not know who is right: %w", m.name, found)
		case errors.As(l.fatals(), &found):
			return nil
		case l.fatals() != nil:
			return fmt.Errorf("%s stopped by itself: %w", m.name, l.fatals())
		case since.IsZero() && c.differs(l, shard):
			since = time.Now()
		case !since.IsZero() && time.Since(since) > toldWithin:
			return fmt.Errorf("%s has held another past than the others for %s, and nobody is told", m.name, toldWithin)
		}
	}
	return nil // nothing was written
}

// differs says that a replica stands where another one had another hash.
func (c *Cluster) differs(l *life, shard uint32) bool {
	head := l.head(shard)
	c.mu.Lock()
	defer c.mu.Unlock()
	seen, known := c.marks[shard][place{head.Epoch, head.Seq}]
	return known && seen.hash != head.Hash
}
