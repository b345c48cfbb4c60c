package shardsim

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// The faults below make one course of events each, which single calls have to take in an
// order that is rare by chance.

// always makes every call of a sort late, by a time that is drawn between two.
func always(least, most time.Duration) late { return late{share: 1, least: least, most: most} }

// load gives a node some operations, one after the other, and does not wait for answers.
func (c *Cluster) load(m *member, shard uint32, operations int, every time.Duration) {
	for i := range operations {
		// One operation of a wallet is in flight at a time, and one of no wallet goes alone.
		id := wallet.ID{15: byte(i%200 + 1)}
		c.calls.Go(func() { _, _ = c.submit(m, shard, consensus.Propose(id, &wallet.Read{Wallet: id}), time.Second) })
		pause(every, nil)
	}
}

// beat lets a heartbeat come at the one moment at which a term changes.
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

// overtaken lets a leader hear of the next one by its heartbeats alone, at the end of an
// evaluation.
func (c *Cluster) overtaken(shard uint32, leader *member) {
	l := c.lifeOf(leader)
	if l == nil {
		return
	}
	var slow lateness
	for _, s := range []sort{vote, preVote, entries} {
		slow[s] = always(200*time.Millisecond, 400*time.Millisecond)
	}
	slow[answer] = always(60*time.Millisecond, 100*time.Millisecond)
	c.wires.delay(slow, leader.name)
	defer c.wires.heal()
	term, id := l.group(shard).Status().Term, wallet.ID{15: 1}
	c.calls.Go(func() {
		_, _ = c.submit(leader, shard, consensus.Task{Wallet: id, Prepare: func(ctx context.Context, _ func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
			for began := time.Now(); l.group(shard).Status().Term == term && time.Since(began) < thinkingTakes; {
				pause(100*time.Microsecond, ctx.Done())
			}
			return &wallet.Read{Wallet: id}, nil, nil
		}}, time.Second)
	})
	c.standNow(shard, leader, c.after(leader))
	pause(thinkingTakes, nil)
}

// standNow brings a voter a leader's call to stand for election, of a move that the leader
// has given up long ago.
func (c *Cluster) standNow(shard uint32, leader, next *member) {
	if p := c.wires.port(address{shard, leader.name}); p != nil {
		from := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.name), Addr: []byte(leader.name)}
		_ = p.TimeoutNow(raft.ServerID(next.name), raft.ServerAddress(next.name), &raft.TimeoutNowRequest{RPCHeader: from}, &raft.TimeoutNowResponse{})
	}
}

// returning freezes a leader until another voter writes the term in which it stands, and a
// little longer: the heartbeats that were held up come then. The voters have lost each
// other too for a while, so that they cannot agree who stands.
func (c *Cluster) returning(shard uint32, leader *member, after time.Duration) {
	l := c.lifeOf(leader)
	if l == nil {
		return
	}
	l.gate.shut()
	defer l.gate.open()
	for _, m := range c.members {
		if m != leader {
			m.disk.behave(termTakes)
			c.isolate(m, true)
		}
	}
	defer c.healDisks()
	c.until(func() bool { return !c.followed(shard, leader) })
	c.wires.heal()
	c.wires.delay(lateness{})
	c.until(func() bool { return c.wires.sends(preVote) })
	pause(after, nil)
	l.gate.open()
	pause(termTakes, nil)
}

// termTakes is what the write of a term takes where something is to happen meanwhile.
const termTakes = 200 * time.Millisecond

// until waits for a moment, not for longer than elections take.
func (c *Cluster) until(come func() bool) {
	for began := time.Now(); time.Since(began) < c.cfg.elections() && !come(); {
		pause(time.Millisecond, nil)
	}
}

// followed says that another replica still takes a member for the leader.
func (c *Cluster) followed(shard uint32, leader *member) bool {
	for _, m := range c.members {
		if l := c.lifeOf(m); m != leader && l != nil && l.group(shard).Leader() != "" {
			return true
		}
	}
	return false
}

// refuseEntries lets what a leader sends to a follower be lost for longer than anybody
// waits for an answer, several times, while there are always more entries.
func (c *Cluster) refuseEntries(f Fault, leader *member) error {
	defer c.wires.heal()
	for rng, left := draws(f), f.Hold; left > 0; left -= exchangeTimeout {
		leader = cmp.Or(c.leader(f.Shard), leader)
		c.wires.cut(leader.name, c.after(leader).name, true)
		c.load(leader, f.Shard, int((exchangeTimeout+eve)/loadEvery), loadEvery)
		c.wires.heal()
		if err := c.wait(between(rng, 500*time.Millisecond, time.Second)); err != nil {
			return err
		}
	}
	return nil
}

// silent lets a leader lose its office while a call of it waits for a follower. The next
// leader's entries are in its log when that call goes on.
func (c *Cluster) silent(f Fault, leader *member) error {
	defer c.wires.heal()
	away, next := c.after(leader), c.after(c.after(leader))
	c.wires.cut(leader.name, away.name, true)
	c.load(leader, f.Shard, int(f.Hold/(2*loadEvery)), 2*loadEvery)
	c.standNow(f.Shard, leader, next)
	return c.wait(exchangeTimeout)
}

// loadEvery is the time between two operations where entries are to follow each other
// closely.
const loadEvery = 5 * time.Millisecond

// orphan kills a leader right after its snapshot has come to a voter that was away, and
// that has given the leader up by then: no heartbeat came in the meantime. The others go
// on alone.
func (c *Cluster) orphan(f Fault, leader *member) error {
	away := c.after(leader)
	c.kill(away)
	if err := c.wait(f.Hold / 4); err != nil {
		return err
	}
	// So much that the log which is kept does not reach back to it.
	c.load(c.leader(f.Shard), f.Shard, 2*int(min(c.cfg.Timers.TrailingEntries, 100)), loadEvery)
	c.cutLogs(f.Shard, away)
	leader = cmp.Or(c.leader(f.Shard), leader)
	rng, timeout := draws(f), c.cfg.Timers.Heartbeat
	var slow lateness
	slow[snapshot] = always(2*timeout, 3*timeout)
	c.wires.delay(slow, away.name)
	defer c.wires.heal()
	if err := c.holdAndStart(0, away); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < time.Second && !c.wires.sends(snapshot); {
		pause(time.Millisecond, nil)
	}
	slow[heartbeat], slow[entries] = always(4*timeout, 5*timeout), always(4*timeout, 5*timeout)
	c.wires.delay(slow, away.name)
	pause(3*timeout+between(rng, 0, timeout/2), nil)
	c.kill(leader)
	c.wires.heal()
	c.wires.cut(leader.name, away.name, true) // what it said last is lost
	return c.holdAndStart(c.cfg.elections()+3*time.Second, leader)
}

// quit closes leaders in order while several entries are on their way to a majority, as
// a stop does that found nobody to take over.
func (c *Cluster) quit(f Fault) error {
	for left := f.Hold; left > 0; left -= time.Second {
		m := c.target(f)
		heal, err := c.harm(Fault{Kind: Slow}, m)
		if err != nil {
			return err
		}
		c.stir()
		pause(2*eve, nil)
		err = c.shut(m)
		heal()
		if err == nil {
			err = c.holdAndStart(eve, m)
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
