package shardsim

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// Each fault in this file forces a specific order of messages that random delays
// rarely produce.

// always returns a rule that gives every message a delay in the range [least, most].
func always(least, most time.Duration) late { return late{share: 1, least: least, most: most} }

// load submits operations to a node at a fixed interval without waiting for the
// responses.
func (c *Cluster) load(m *member, shard uint32, operations int, every time.Duration) {
	for i := range operations {
		// The leader processes one operation per wallet at a time, so use distinct
		// wallet IDs to get many operations in flight. Avoid the zero ID, because an
		// operation without a wallet blocks all others.
		id := wallet.ID{15: byte(i%200 + 1)}
		c.calls.Go(func() { _, _ = c.submit(m, shard, consensus.Propose(id, &wallet.Read{Wallet: id}), time.Second) })
		pause(every, nil)
	}
}

// beat repeatedly delivers a heartbeat just as the term changes.
func (c *Cluster) beat(f Fault, leader *member) error {
	for rng, left := draws(f), f.Hold; left > 0; left -= time.Second {
		leader = cmp.Or(c.leader(f.Shard), leader)
		if f.Persisted {
			c.returning(f.Shard, leader, between(rng, 10*time.Millisecond, 60*time.Millisecond))
		} else {
			c.overtaken(f.Shard, leader)
		}
		if err := c.wait(time.Second); err != nil {
			return err
		}
	}
	return nil
}

// overtaken makes a leader learn of its successor only through a heartbeat, which
// arrives just as the leader finishes evaluating a request.
func (c *Cluster) overtaken(shard uint32, leader *member) {
	l := c.incarnationOf(leader)
	if l == nil {
		return
	}
	var slow delayRules
	for _, s := range []messageType{vote, preVote, entries} {
		slow[s] = always(200*time.Millisecond, 400*time.Millisecond)
	}
	slow[answer] = always(60*time.Millisecond, 100*time.Millisecond)
	c.network.delay(slow, leader.name)
	defer c.network.heal()
	term, id := l.group(shard).Status().Term, wallet.ID{15: 1}
	c.calls.Go(func() {
		_, _ = c.submit(leader, shard, consensus.Task{Wallet: id, Prepare: func(ctx context.Context, _ func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
			for began := time.Now(); l.group(shard).Status().Term == term && time.Since(began) < maxEvaluationTime; {
				pause(100*time.Microsecond, ctx.Done())
			}
			return &wallet.Read{Wallet: id}, nil, nil
		}}, time.Second)
	})
	c.sendTimeoutNow(shard, leader, c.after(leader))
	pause(maxEvaluationTime, nil)
}

// sendTimeoutNow sends a TimeoutNow RPC in the leader's name, which makes the receiver
// start an election. This simulates a late message from a leadership transfer that the
// leader has abandoned.
func (c *Cluster) sendTimeoutNow(shard uint32, leader, next *member) {
	if p := c.network.port(address{shard, leader.name}); p != nil {
		from := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.name), Addr: []byte(leader.name)}
		_ = p.TimeoutNow(raft.ServerID(next.name), raft.ServerAddress(next.name), &raft.TimeoutNowRequest{RPCHeader: from}, &raft.TimeoutNowResponse{})
	}
}

// returning makes the leader's heartbeats reach a candidate while the candidate is
// writing its new term to disk. It freezes the leader and resumes it once an election
// has begun. To control when the election begins, it keeps the followers isolated
// until all of them have timed out on the leader.
func (c *Cluster) returning(shard uint32, leader *member, after time.Duration) {
	l := c.incarnationOf(leader)
	if l == nil {
		return
	}
	l.gate.shut()
	defer l.gate.open()
	for _, m := range c.members {
		if m != leader {
			m.disk.setLatency(termWriteLatency)
			c.isolate(m, true)
		}
	}
	defer c.healDisks()
	c.until(func() bool { return !c.followed(shard, leader) })
	c.network.heal()
	c.network.delay(delayRules{})
	c.until(func() bool { return c.network.sends(preVote) })
	pause(after, nil)
	l.gate.open()
	pause(termWriteLatency, nil)
}

// termWriteLatency makes the write of a term slow enough for a message to arrive
// meanwhile.
const termWriteLatency = 200 * time.Millisecond

// until waits for the given condition to become true, for at most the duration of two
// elections.
func (c *Cluster) until(come func() bool) {
	for began := time.Now(); time.Since(began) < c.cfg.elections() && !come(); {
		pause(time.Millisecond, nil)
	}
}

// followed reports whether at least one follower still believes that the shard has a
// leader.
func (c *Cluster) followed(shard uint32, leader *member) bool {
	for _, m := range c.members {
		if l := c.incarnationOf(m); m != leader && l != nil && l.group(shard).Leader() != "" {
			return true
		}
	}
	return false
}

// refuseEntries repeatedly drops the leader's messages to a follower for longer than
// the RPC timeout, while new entries keep arriving.
func (c *Cluster) refuseEntries(f Fault, leader *member) error {
	defer c.network.heal()
	for rng, left := draws(f), f.Hold; left > 0; left -= exchangeTimeout {
		leader = cmp.Or(c.leader(f.Shard), leader)
		c.network.cut(leader.name, c.after(leader).name, true)
		c.load(leader, f.Shard, int((exchangeTimeout+probeLead)/loadEvery), loadEvery)
		c.network.heal()
		if err := c.wait(between(rng, 500*time.Millisecond, time.Second)); err != nil {
			return err
		}
	}
	return nil
}

// silent deposes a leader while one of its RPCs is waiting for a follower. When the
// RPC resumes, the old leader's log holds the new leader's entries.
func (c *Cluster) silent(f Fault, leader *member) error {
	defer c.network.heal()
	away, next := c.after(leader), c.after(c.after(leader))
	c.network.cut(leader.name, away.name, true)
	c.load(leader, f.Shard, int(f.Hold/(2*loadEvery)), 2*loadEvery)
	c.sendTimeoutNow(f.Shard, leader, next)
	return c.wait(exchangeTimeout)
}

// loadEvery is the interval at which faults submit operations when they need a steady
// stream of Raft log entries.
const loadEvery = 5 * time.Millisecond

// orphan kills a leader just after its snapshot reaches a lagging voter. Heartbeats to
// that voter are delayed, so it already considers the leader lost when the snapshot
// arrives. The remaining nodes must elect a new leader.
func (c *Cluster) orphan(f Fault, leader *member) error {
	away := c.after(leader)
	c.kill(away)
	if err := c.wait(f.Hold / 4); err != nil {
		return err
	}
	// Write enough entries that the stopped voter needs a snapshot.
	c.load(c.leader(f.Shard), f.Shard, 2*int(min(c.cfg.Timers.TrailingEntries, 100)), loadEvery)
	c.compactLogs(f.Shard, away)
	leader = cmp.Or(c.leader(f.Shard), leader)
	rng, timeout := draws(f), c.cfg.Timers.Heartbeat
	var slow delayRules
	slow[snapshot] = always(2*timeout, 3*timeout)
	c.network.delay(slow, away.name)
	defer c.network.heal()
	if err := c.holdAndStart(0, away); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < time.Second && !c.network.sends(snapshot); {
		pause(time.Millisecond, nil)
	}
	slow[heartbeat], slow[entries] = always(4*timeout, 5*timeout), always(4*timeout, 5*timeout)
	c.network.delay(slow, away.name)
	pause(3*timeout+between(rng, 0, timeout/2), nil)
	c.kill(leader)
	c.network.heal()
	c.network.cut(leader.name, away.name, true) // drop the leader's messages that are still in transit
	return c.holdAndStart(c.cfg.elections()+3*time.Second, leader)
}

// quit repeatedly closes the current leader while it is replicating several entries.
// It does not transfer leadership first. A real node shuts down like this if no other
// voter can take over.
func (c *Cluster) quit(f Fault) error {
	for left := f.Hold; left > 0; left -= time.Second {
		m := c.target(f)
		heal, err := c.beginFault(Fault{Kind: Slow}, m)
		if err != nil {
			return err
		}
		c.wakeProbes()
		pause(2*probeLead, nil)
		err = c.shut(m)
		heal()
		if err == nil {
			err = c.holdAndStart(probeLead, m)
		}
		if err == nil {
			err = c.wait(c.cfg.elections())
		}
		if err != nil {
			return err
		}
	}
	return nil
}
