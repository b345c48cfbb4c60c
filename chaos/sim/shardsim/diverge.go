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

// detectionLimit is how soon a replica must detect that it has diverged.
const detectionLimit = time.Second

// corruptingLog is a Raft log that alters entries before storing them, to make a
// replica diverge. It does so only while member.corruptShard equals the log's shard.
type corruptingLog struct {
	storage.GroupLog
	member *member
	shard  uint32
}

func (b corruptingLog) StoreLog(log *raft.Log) error { return b.StoreLogs([]*raft.Log{log}) }

func (b corruptingLog) StoreLogs(logs []*raft.Log) error {
	if b.member.corruptShard.Load() == b.shard {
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

// differ corrupts a follower's replica of one shard, waits until the replica detects
// that it has diverged, and replaces it.
//
// The corrupt replica must not be a leader, because it would serve wrong results until
// it detected the divergence. differ therefore picks a node that is neither the
// current nor the preferred leader of the shard. It leaves the node's other shards
// intact, because the node may lead them.
func (c *Cluster) differ(f Fault, leader *member) error {
	if err := c.Recovered(caughtUpWithin); err != nil {
		return err
	}
	leader = cmp.Or(c.leader(f.Shard), leader)
	home := c.homeOf(f.Shard)(c.founders())
	m := c.members[slices.IndexFunc(c.members, func(m *member) bool { return m != leader && m.name != home })]
	c.rebuilt.Store(true)
	defer c.rebuilt.Store(false)
	m.corruptShard.Store(f.Shard)
	err := c.awaitDetection(f.Shard, m)
	var found consensus.Difference
	l := c.incarnationOf(m)
	automatic := err == nil && f.Persisted && errors.As(l.fatals(), &found)
	if automatic {
		err = l.manager.RecordDifference(l.replicas[f.Shard], &found)
	}
	c.kill(m)
	m.corruptShard.Store(0)
	if err != nil {
		return err
	}
	if !automatic {
		return c.replace(m)
	}
	m.mayReplace = true
	defer func() { m.mayReplace = false }()
	if err := c.start(m); err != nil {
		return err
	}
	return c.awaitRejoin(m)
}

// awaitDetection waits until m's replica has detected that it has diverged.
func (c *Cluster) awaitDetection(shard uint32, m *member) error {
	l := c.incarnationOf(m)
	var since time.Time
	for began := time.Now(); time.Since(began) < recoveryLimit; pause(leaderPollInterval, nil) {
		var found consensus.Difference
		switch {
		case errors.As(l.fatals(), &found) && !found.Decided():
			return fmt.Errorf("%s cannot determine which replica is correct: %w", m.name, found)
		case errors.As(l.fatals(), &found):
			return nil
		case l.fatals() != nil:
			return fmt.Errorf("%s stopped by itself: %w", m.name, l.fatals())
		case since.IsZero() && c.differs(l, shard):
			since = time.Now()
		case !since.IsZero() && time.Since(since) > detectionLimit:
			return fmt.Errorf("%s diverged more than %s ago, and nobody is told", m.name, detectionLimit)
		}
	}
	return nil // nothing was written
}

// differs reports whether this node's latest chain hash for the shard differs from the
// hash that another replica had at that ledger position.
func (c *Cluster) differs(l *incarnation, shard uint32) bool {
	head := l.head(shard)
	c.mu.Lock()
	defer c.mu.Unlock()
	seen, known := c.observed[shard][position{head.Epoch, head.Seq}]
	return known && seen.hash != head.Hash
}
