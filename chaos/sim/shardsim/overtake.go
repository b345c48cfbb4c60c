package shardsim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// draws returns a random number generator seeded from the fault's parameters.
func draws(f Fault) *rand.Rand {
	return rand.New(rand.NewPCG(uint64(f.KeepUnsynced), uint64(f.Hold))) //nolint:gosec // not security-sensitive
}

// overtake reorders messages during elections. It provokes the elections with
// leadership transfers and with false reports that the leader has exited. If
// f.Persisted is set, it also freezes, isolates or kills leaders and slows the disks.
// Slowing a replica down makes it more likely that a message arrives while the replica
// is in the middle of other work.
func (c *Cluster) overtake(f Fault) error {
	rng := draws(f)
	defer c.network.heal()
	if f.Persisted {
		for _, m := range c.members {
			m.disk.setRandomLatency(20*time.Millisecond, rand.New(rand.NewPCG(rng.Uint64(), 0))) //nolint:gosec // not security-sensitive
		}
		defer c.healDisks()
	}
	for left := f.Hold; left > 0; {
		if f.Persisted && rng.IntN(2) == 0 {
			took := between(rng, 200*time.Millisecond, 1500*time.Millisecond)
			c.network.delay(drawDelayRules(rng))
			if err := c.trouble(f.Shard, rng, took); err != nil {
				return err
			}
			left -= took
			continue
		}
		c.network.delay(drawDelayRules(rng))
		leader, next := c.leader(f.Shard), between(rng, 200*time.Millisecond, 1500*time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), next)
		var moved chan struct{}
		switch l := c.incarnationOf(leader); {
		case l == nil:
		case rng.IntN(2) == 0:
			c.reportExit(leader)
			c.clear(leader)
		default:
			moved = make(chan struct{})
			go func() {
				defer close(moved)
				_ = l.group(f.Shard).GiveAway(ctx) // the transfer may fail
			}()
		}
		err := c.wait(next)
		cancel()
		if moved != nil {
			<-moved
		}
		if err != nil {
			return err
		}
		left -= next
	}
	return nil
}

// trouble injects one random fault. It freezes the leader one or three times, isolates
// it, kills it, or kills its successor.
func (c *Cluster) trouble(shard uint32, rng *rand.Rand, within time.Duration) error {
	leader := c.leader(shard)
	l := c.incarnationOf(leader)
	if l == nil {
		return c.wait(within)
	}
	switch rng.IntN(5) {
	case 0:
		for range 1 + 2*rng.IntN(2) {
			l.gate.shut()
			pause(between(rng, 200*time.Millisecond, 400*time.Millisecond), nil)
			l.gate.open()
			pause(between(rng, time.Millisecond, 100*time.Millisecond), nil)
		}
		return nil
	case 1:
		c.isolate(leader, true)
		defer c.isolate(leader, false)
		return c.wait(within)
	case 2:
		c.kill(leader)
		c.reportExit(leader)
		return c.holdAndStart(within, leader)
	default:
		c.reportExit(leader)
		c.clear(leader)
		next := leader
		for began := time.Now(); next == leader && time.Since(began) < within; pause(time.Millisecond, nil) {
			next = cmp.Or(c.leader(shard), next)
		}
		pause(between(rng, 0, 100*time.Millisecond), nil)
		c.kill(next)
		// Heal the network and the disks, so that the remaining nodes can elect a
		// leader while the killed node is down.
		c.network.heal()
		c.healDisks()
		return c.holdAndStart(c.cfg.elections()+time.Second, next)
	}
}

// busy starves a node of CPU time, or all nodes if f.Persisted is set. Some stalls
// exceed the election timeout.
func (c *Cluster) busy(f Fault, m *member) error {
	nodes := []*member{m}
	if f.Persisted {
		nodes = c.members
	}
	return c.stallRandomly(draws(f), nodes, 320*time.Millisecond, f.Hold)
}

// stallRandomly repeatedly freezes each node for a random time. The last two arguments
// are the maximum length of one freeze and the total time to run.
func (c *Cluster) stallRandomly(rng *rand.Rand, nodes []*member, most, hold time.Duration) error {
	ended := make(chan struct{})
	stopped := make(chan struct{}, len(nodes))
	for _, m := range nodes {
		l, turns := c.incarnationOf(m), rand.New(rand.NewPCG(rng.Uint64(), 0)) //nolint:gosec // not security-sensitive
		go func() {
			defer func() { stopped <- struct{}{} }()
			for l != nil && pause(between(turns, time.Millisecond, 200*time.Millisecond), ended) {
				l.gate.shut()
				pause(between(turns, time.Millisecond, most>>(4-turns.IntN(5))), ended)
				l.gate.open()
			}
		}()
	}
	err := c.wait(hold)
	close(ended)
	for range nodes {
		<-stopped
	}
	return err
}

// tail isolates the leader and makes it append entries that it cannot replicate. The
// new leader then takes a snapshot that ends within the index range of those entries.
func (c *Cluster) tail(f Fault, old *member) error {
	l := c.incarnationOf(old)
	if l == nil {
		return nil
	}
	c.isolate(old, true)
	defer c.network.heal()
	c.load(old, f.Shard, 12, 10*time.Millisecond)
	next := c.successor(f.Shard, old)
	if next == nil {
		return nil // an earlier fault prevents an election
	}
	c.compactLogs(f.Shard, old)
	// The old leader should have to catch up from a snapshot. However, the new leader
	// may have read the missing entries before its log was compacted, and could still
	// send them. Transfer leadership to another node, which can send only its
	// snapshot.
	if n := c.incarnationOf(next); n != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_ = n.group(f.Shard).GiveAway(ctx) // the transfer may fail
		cancel()
	}
	return c.wait(f.Hold / 4)
}

// compactLogs compacts the shard's log up to about the current index, on every node
// except the given member. Each node takes two snapshots, because compaction keeps all
// entries after the second-newest snapshot.
func (c *Cluster) compactLogs(shard uint32, but *member) {
	for range 2 {
		_ = c.pingLeader(shard) // commits one more entry
		l := c.incarnationOf(c.leader(shard))
		if l == nil {
			return
		}
		here := l.group(shard).Status().AppliedIndex
		for _, m := range c.members {
			l := c.incarnationOf(m)
			if m == but || l == nil {
				continue
			}
			for began := time.Now(); l.group(shard).Status().AppliedIndex < here && time.Since(began) < time.Second; {
				pause(time.Millisecond, nil)
			}
			_ = l.group(shard).Snapshot() // fails if there are no new entries
		}
	}
}

// successor waits until a different node has taken over from the old leader, and
// returns that node. It returns nil on timeout.
func (c *Cluster) successor(shard uint32, old *member) *member {
	for began := time.Now(); time.Since(began) < recoveryLimit; pause(pollInterval/20, nil) {
		if m := c.leader(shard); m != nil && m != old {
			return m
		}
	}
	return nil
}

// installDuration is how long the Install fault delays a snapshot.
const installDuration = 25 * time.Second

// install makes the shard's preferred leader (its home node) fall behind, and delays
// the snapshot that it needs to catch up. Meanwhile the current leader tries to
// transfer leadership back to the home node. If f.Persisted is set, install also
// requests such transfers explicitly.
func (c *Cluster) install(f Fault) error {
	home := c.members[int(f.Shard-1)%len(c.members)]
	c.kill(home)
	next := c.successor(f.Shard, home)
	if err := c.wait(f.Hold); err != nil {
		return err
	}
	// Write enough entries that the killed node can catch up only from a snapshot.
	c.load(next, f.Shard, 2*int(min(c.cfg.Timers.TrailingEntries, 100)), loadEvery)
	c.compactLogs(f.Shard, home)
	var slow delayRules
	slow[snapshot] = late{share: 1, least: installDuration, most: installDuration + time.Second}
	c.network.delay(slow)
	err := c.whileInstalling(f, home, next)
	c.network.heal()
	if err != nil {
		return err
	}
	// Healing the network does not speed up a snapshot that is already in transit, so
	// keep checking until it has arrived.
	return c.checkAvailable(f.Shard, c.network.lateFor())
}

// whileInstalling restarts the preferred leader (home) and checks that the shard stays
// available while that node waits for a snapshot from the current leader (next).
func (c *Cluster) whileInstalling(f Fault, home, next *member) error {
	if err := c.holdAndStart(0, home); err != nil {
		return err
	}
	if l := c.incarnationOf(next); l != nil && f.Persisted {
		c.until(func() bool { return c.network.sends(snapshot) })
		// Request the transfer twice. The Raft library queues the first request for a
		// busy follower and would block on the second (hashicorp/raft#696).
		for range 2 {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			_ = l.group(f.Shard).GiveTo(ctx, home.name) // expected to be rejected
			cancel()
		}
		if err := c.checkAvailable(f.Shard, 2*maxUnavailable); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		_ = l.group(f.Shard).GiveAway(ctx) // the transfer may fail
		cancel()
		return c.checkAvailable(f.Shard, installDuration-2*maxUnavailable)
	}
	return c.checkAvailable(f.Shard, installDuration)
}

// maxUnavailable is how long a shard with a healthy quorum may reject all requests.
const maxUnavailable = 3 * time.Second

// checkAvailable polls a shard for the given duration. It fails if the shard is
// unavailable for longer than maxUnavailable.
func (c *Cluster) checkAvailable(shard uint32, span time.Duration) error {
	last := time.Now()
	for began := last; time.Since(began) < span; {
		err := c.pingLeader(shard)
		if err == nil {
			last = time.Now()
		} else if time.Since(last) > maxUnavailable {
			return fmt.Errorf("a majority is connected, but for %s %w", maxUnavailable, err)
		}
		if err := c.wait(pollInterval); err != nil {
			return err
		}
	}
	return nil
}
