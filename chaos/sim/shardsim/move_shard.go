package shardsim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage/memfs"
)

// This file takes the Raft-level steps of a shard move (PROTOCOL 43). Package sim runs the
// real mover.

// shardMove moves one replica of a shard between two hosts.
type shardMove struct {
	c        *Cluster
	shard    uint32
	from, to *member
}

// moveShard moves m's replica to the spare host and back, and interrupts one of the two moves.
func (c *Cluster) moveShard(f Fault, m *member) error {
	if err := c.Recovered(caughtUpWithin); err != nil { // the previous fault may not have waited
		return err
	}
	c.rebuilt.Store(true)
	defer c.rebuilt.Store(false)
	spare := c.hosts[len(c.members)]
	c.mu.Lock()
	spare.build = m.build
	c.mu.Unlock()
	if err := c.start(spare); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), f.Hold+2*changedWithin)
	defer cancel()
	for i, move := range []shardMove{{c, f.Shard, m, spare}, {c, f.Shard, spare, m}} {
		var err error
		if back := i == 1; back == f.Persisted {
			err = move.runInterrupted(ctx, interruptionOf(f))
		} else {
			err = move.changeMembers(ctx)
		}
		if err == nil {
			err = move.discard(ctx)
		}
		if err != nil {
			return fmt.Errorf("move from %s to %s: %w", move.from.name, move.to.name, err)
		}
	}
	return c.shut(spare)
}

// changeMembers commits the four configurations of a move. It may run beside a fault.
func (s shardMove) changeMembers(ctx context.Context) error {
	for _, step := range []func(context.Context, *consensus.Members) error{
		func(ctx context.Context, m *consensus.Members) error { return m.SetNonVoter(ctx, s.to.name, true) },
		func(ctx context.Context, m *consensus.Members) error { return m.MoveVote(ctx, s.from.name, s.to.name) },
		func(ctx context.Context, m *consensus.Members) error { return m.SetNonVoter(ctx, s.from.name, false) },
	} {
		if err := s.atLeader(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

// atLeader retries a step on the current leader until its result is committed.
func (s shardMove) atLeader(ctx context.Context, step func(context.Context, *consensus.Members) error) error {
	for {
		members, err := leaderCalls{s.c}.members(s.shard)
		if err == nil {
			limited, cancel := context.WithTimeout(ctx, stepTimeout)
			if err = step(limited, members); err == nil {
				_, _, err = members.Committed(limited)
			}
			cancel()
		}
		if err == nil || !pause(pollInterval, ctx.Done()) {
			return err
		}
	}
}

// discard gives up the old replica and cuts its host's power. The host restarts with an empty
// replica, as it would have if the shard were about to return.
func (s shardMove) discard(ctx context.Context) error {
	awaitHistory(s.c.incarnationOf(s.to).journals[s.shard])
	l := s.c.incarnationOf(s.from)
	if err := l.closeGroup(s.shard, l.group(s.shard)); err != nil {
		return err
	}
	err := s.atLeader(ctx, func(ctx context.Context, m *consensus.Members) error {
		voters, nonVoters, err := m.Committed(ctx)
		if len(voters) != len(s.c.members) || len(nonVoters) > 0 || !slices.Contains(voters, s.to.name) || slices.Contains(voters, s.from.name) {
			return errors.Join(err, fmt.Errorf("the move left the voters %v and the non-voters %v", voters, nonVoters))
		}
		return err
	})
	if err == nil {
		err = l.manager.Discard(s.shard)
	}
	if err != nil {
		return err
	}
	s.c.kill(s.from)
	// Discard does not see the simulated disk. Unused files would attract the bit flips of Rot.
	files, id := s.from.files, l.replicas[s.shard].AtStart.StoreID(s.shard)
	return errors.Join(removeAll(files, fmt.Sprint(journalFolder, "/", id)), removeAll(files, fmt.Sprint(snapshotFolder, "/", id)), s.c.start(s.from))
}

func removeAll(files *memfs.FS, dir string) error {
	names, err := files.In(dir).List()
	for _, name := range slices.Sorted(slices.Values(names)) {
		if inside, _ := files.In(dir + "/" + name).List(); len(inside) > 0 {
			err = errors.Join(err, removeAll(files, dir+"/"+name))
		} else {
			err = errors.Join(err, files.In(dir).Remove(name))
		}
	}
	return errors.Join(err, files.In(dir).SyncDir())
}

// interruption is a fault during a move.
type interruption struct {
	// change selects a configuration of the move: 0 adds the non-voter, 1 promotes it,
	// 2 demotes the old voter and 3 removes it.
	change int
	// missedBy are the replicas that do not receive that entry, and victims then fail.
	missedBy, victims roles
	// isolates cuts the victims off instead of killing them.
	isolates bool
	// after is the time from sending the entry to the fault.
	after, hold time.Duration
}

// roles is a set of a move's replicas.
type roles int64

const (
	oldReplica roles = 1 << iota
	newReplica
	otherReplicas
	leadingReplica
)

// interruptionOf reads an interruption from the bits of f.KeepUnsynced.
func interruptionOf(f Fault) interruption {
	bits := f.KeepUnsynced
	return interruption{
		change: int(bits & 3), missedBy: roles(bits >> 2 & 7),
		victims:  []roles{leadingReplica, oldReplica, newReplica, oldReplica | newReplica}[bits>>5&3],
		isolates: bits>>7&1 == 1, after: 100 * time.Millisecond >> (2 * (bits >> 8 & 3)), hold: f.Hold,
	}
}

func (s shardMove) hostsIn(set roles, leader string) []*member {
	return slices.DeleteFunc(slices.Clone(s.c.hosts), func(m *member) bool {
		role := otherReplicas
		switch m {
		case s.from:
			role = oldReplica
		case s.to:
			role = newReplica
		}
		if m.name == leader {
			role |= leadingReplica
		}
		return set&role == 0
	})
}

// runInterrupted changes the members while it injects a fault.
func (s shardMove) runInterrupted(ctx context.Context, i interruption) error {
	trap := &changeTrap{shard: s.shard, skip: i.change, missedBy: s.hostsIn(i.missedBy, ""), sentBy: make(chan string, 1)}
	s.c.network.setTrap(trap)
	defer s.c.network.setTrap(nil)
	changed := make(chan error, 1)
	go func() { changed <- s.changeMembers(ctx) }()
	select {
	case leader := <-trap.sentBy:
		pause(i.after, nil)
		err := s.fail(i, s.hostsIn(i.victims, leader))
		return errors.Join(err, <-changed)
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("configuration %d of the move was never sent", i.change), <-changed)
	}
}

// fail takes the victims down for a while. The shard must survive the loss of any one node.
func (s shardMove) fail(i interruption, victims []*member) (err error) {
	c := s.c
	if i.isolates {
		for _, m := range victims {
			for _, other := range c.hosts {
				apart := !slices.Contains(victims, other)
				c.network.cut(m.name, other.name, apart)
				c.network.cut(other.name, m.name, apart)
			}
		}
	} else {
		c.kill(victims...)
	}
	c.network.setTrap(nil)
	c.wakeProbes()
	if len(victims) == 1 {
		if err = c.within(caughtUpWithin, func() error { return c.pingLeader(s.shard) }); err != nil {
			err = fmt.Errorf("only %s is down and a majority is connected: %w", victims[0].name, err)
		}
	}
	err = errors.Join(err, c.wait(i.hold))
	c.network.heal()
	for _, m := range victims {
		err = errors.Join(err, c.holdAndStart(0, m))
	}
	return err
}
