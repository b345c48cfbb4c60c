package shardsim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// draws is the randomness of one fault.
func draws(f Fault) *rand.Rand {
	return rand.New(rand.NewPCG(uint64(f.KeepUnsynced), uint64(f.Hold))) //nolint:gosec // a fault, no secret
}

// overtake lets single calls overtake each other, and gives voters reasons to stand
// for election meanwhile: leadership that is given away, a leader whose process is
// said to have ended, and with Persisted one that is in trouble. Processors and disks
// take their time then too, so that calls come between two steps of one replica.
func (c *Cluster) overtake(f Fault) error {
	rng := draws(f)
	defer c.wires.heal()
	if f.Persisted {
		for _, m := range c.members {
			m.disk.restless(20*time.Millisecond, rand.New(rand.NewPCG(rng.Uint64(), 0))) //nolint:gosec // a disk, no secret
		}
		defer c.healDisks()
	}
	for left := f.Hold; left > 0; {
		if f.Persisted && rng.IntN(2) == 0 {
			took := between(rng, 200*time.Millisecond, 1500*time.Millisecond)
			c.wires.delay(drawLateness(rng))
			if err := c.trouble(f.Shard, rng, took); err != nil {
				return err
			}
			left -= took
			continue
		}
		c.wires.delay(drawLateness(rng))
		leader, next := c.leader(f.Shard), between(rng, 200*time.Millisecond, 1500*time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), next)
		var moved chan struct{}
		switch l := c.lifeOf(leader); {
		case l == nil:
		case rng.IntN(2) == 0:
			c.tell(leader)
			c.clear(leader)
		default:
			moved = make(chan struct{})
			go func() {
				defer close(moved)
				_ = l.group(f.Shard).GiveAway(ctx) // it may well not come to pass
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

// trouble freezes a leader once or thrice, cuts it off, kills it, or kills the one that
// takes over from it, within some time.
func (c *Cluster) trouble(shard uint32, rng *rand.Rand, within time.Duration) error {
	leader := c.leader(shard)
	l := c.lifeOf(leader)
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
		c.tell(leader)
		return c.holdAndStart(within, leader)
	default:
		c.tell(leader)
		c.clear(leader)
		next := leader
		for began := time.Now(); next == leader && time.Since(began) < within; pause(time.Millisecond, nil) {
			next = cmp.Or(c.leader(shard), next)
		}
		pause(between(rng, 0, 100*time.Millisecond), nil)
		c.kill(next)
		// The others have all it takes now, and must do without it.
		c.wires.heal()
		c.healDisks()
		return c.holdAndStart(c.cfg.elections()+time.Second, next)
	}
}

// busy gives a node, or with Persisted all of them, the processor in turns, and keeps
// it for longer than an election now and then.
func (c *Cluster) busy(f Fault, m *member) error {
	nodes := []*member{m}
	if f.Persisted {
		nodes = c.members
	}
	return c.takeTurns(draws(f), nodes, 320*time.Millisecond, f.Hold)
}

// takeTurns gives nodes the processor in turns for a while, and keeps it from each for as
// long as most.
func (c *Cluster) takeTurns(rng *rand.Rand, nodes []*member, most, hold time.Duration) error {
	ended := make(chan struct{})
	stopped := make(chan struct{}, len(nodes))
	for _, m := range nodes {
		l, turns := c.lifeOf(m), rand.New(rand.NewPCG(rng.Uint64(), 0)) //nolint:gosec // a processor, no secret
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

// tail leaves a deposed leader with entries that nobody else has, and the next one
// with a snapshot that ends among their places.
func (c *Cluster) tail(f Fault, old *member) error {
	l := c.lifeOf(old)
	if l == nil {
		return nil
	}
	c.isolate(old, true)
	defer c.wires.heal()
	c.load(old, f.Shard, 12, 10*time.Millisecond)
	next := c.successor(f.Shard, old)
	if next == nil {
		return nil // one more fault was there before
	}
	c.cutLogs(f.Shard, old)
	// A leader may have read what the old one needs before it cut its log; the one after
	// it has nothing but its snapshot.
	if n := c.lifeOf(next); n != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_ = n.group(f.Shard).GiveAway(ctx) // the others may be no better off
		cancel()
	}
	return c.wait(f.Hold / 4)
}

// cutLogs lets all nodes but one take snapshots until their logs begin about here. A log
// reaches back to the snapshot before the newest one.
func (c *Cluster) cutLogs(shard uint32, but *member) {
	for range 2 {
		_ = c.answers(shard) // one entry more
		l := c.lifeOf(c.leader(shard))
		if l == nil {
			return
		}
		here := l.group(shard).Status().AppliedIndex
		for _, m := range c.members {
			l := c.lifeOf(m)
			if m == but || l == nil {
				continue
			}
			for began := time.Now(); l.group(shard).Status().AppliedIndex < here && time.Since(began) < time.Second; {
				pause(time.Millisecond, nil)
			}
			_ = l.group(shard).Snapshot() // there may be nothing new
		}
	}
}

// successor waits for another leader.
func (c *Cluster) successor(shard uint32, old *member) *member {
	for began := time.Now(); time.Since(began) < recoveryLimit; pause(lookEvery/20, nil) {
		if m := c.leader(shard); m != nil && m != old {
			return m
		}
	}
	return nil
}

// installTakes is how long a snapshot is on its way where that matters.
const installTakes = 25 * time.Second

// install lets a voter take in a snapshot for long, and leadership be moved meanwhile:
// by hand, and by itself where the voter is the shard's home.
func (c *Cluster) install(f Fault) error {
	home := c.members[int(f.Shard-1)%len(c.members)]
	c.kill(home)
	next := c.successor(f.Shard, home)
	if err := c.wait(f.Hold); err != nil {
		return err
	}
	// So much that the log which is kept does not reach back to it.
	c.load(next, f.Shard, 2*int(min(c.cfg.Timers.TrailingEntries, 100)), loadEvery)
	c.cutLogs(f.Shard, home)
	var slow lateness
	slow[snapshot] = late{share: 1, least: installTakes, most: installTakes + time.Second}
	c.wires.delay(slow)
	err := c.whileInstalling(f, home, next)
	c.wires.heal()
	if err != nil {
		return err
	}
	// A snapshot that set out just before the heal stays late, so the fault lasts until it is there.
	return c.goesOn(f.Shard, c.wires.lateFor())
}

// whileInstalling starts the home node, and sees that the shard goes on under next.
func (c *Cluster) whileInstalling(f Fault, home, next *member) error {
	if err := c.holdAndStart(0, home); err != nil {
		return err
	}
	if l := c.lifeOf(next); l != nil && f.Persisted {
		c.until(func() bool { return c.wires.sends(snapshot) })
		// The library keeps one order for a busy follower, and waits with the second (upstream 696).
		for range 2 {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			_ = l.group(f.Shard).GiveTo(ctx, home.name) // it is to be refused
			cancel()
		}
		if err := c.goesOn(f.Shard, 2*standsStill); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		_ = l.group(f.Shard).GiveAway(ctx) // the others may be no better off
		cancel()
		return c.goesOn(f.Shard, installTakes-2*standsStill)
	}
	return c.goesOn(f.Shard, installTakes)
}

// standsStill is how long a shard may refuse everything although a majority is well.
const standsStill = 3 * time.Second

// goesOn asks a shard all the time.
func (c *Cluster) goesOn(shard uint32, span time.Duration) error {
	last := time.Now()
	for began := last; time.Since(began) < span; {
		err := c.answers(shard)
		if err == nil {
			last = time.Now()
		} else if time.Since(last) > standsStill {
			return fmt.Errorf("a majority is connected, but for %s %w", standsStill, err)
		}
		if err := c.wait(lookEvery); err != nil {
			return err
		}
	}
	return nil
}
