package shardsim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
)

// Times of recovery. A cluster that is not whole again by then is a violation.
const (
	recoveryLimit = 40 * time.Second
	lookEvery     = 100 * time.Millisecond
	// restartAfter is how long a supervisor takes to start a node again that
	// stopped by itself.
	restartAfter = time.Second
	// dyingTakes is what a write takes on a disk whose node is about to die.
	dyingTakes = 250 * time.Millisecond
	// eve is how long before the end of a fault the witnesses are woken: what
	// they ask a frozen node then is answered as soon as it thaws.
	eve = 100 * time.Millisecond
	// stopsWithin is how soon a node must stop whose disk failed.
	stopsWithin = 5 * time.Second
)

// Injected is a fault that was made.
type Injected struct {
	Fault Fault
	// Node is who it hit; Led is how many shards that node led.
	Node string
	Led  int
	// Lost is how many of the shards had another leader, or the same one of a
	// later term, in the end.
	Lost     int
	At       time.Time
	Recovery time.Duration
}

func (i Injected) String() string {
	return fmt.Sprintf("%s: %s, led %d, lost %d; recovered in %s", i.Fault, i.Node, i.Led, i.Lost, i.Recovery.Round(time.Millisecond))
}

// Inject makes a fault, holds it, heals it and waits for the recovery. An error
// means that the cluster did not come back.
func (c *Cluster) Inject(f Fault) (Injected, error) {
	f, err := f.Resolve(stackName, c.cfg.Shards)
	if err != nil {
		return Injected{Fault: f}, err
	}
	if err := c.wait(f.Pause); err != nil {
		return Injected{Fault: f}, err
	}
	target := c.target(f)
	terms := c.terms()
	done := Injected{Fault: f, Node: target.name, At: time.Now()}
	for shard := range c.shards() {
		if m := c.leader(shard); m == target {
			done.Led++
		}
	}
	c.stir()
	if err := c.apply(f, target); err != nil {
		return done, fmt.Errorf("%s of %s: %w", f.Kind, done.Node, err)
	}
	healed := time.Now()
	if !f.Rush {
		if err := c.Recovered(caughtUpWithin); err != nil {
			return done, fmt.Errorf("after the %s of %s: %w", f.Kind, done.Node, err)
		}
		done.Recovery = time.Since(healed)
	}
	for shard, term := range c.terms() {
		if term > terms[shard] {
			done.Lost++
		}
	}
	return done, nil
}

// terms are the latest terms any replica knows.
func (c *Cluster) terms() map[uint32]uint64 {
	terms := map[uint32]uint64{}
	for _, l := range c.lives() {
		for shard := range c.shards() {
			terms[shard] = max(terms[shard], l.group(shard).Status().Term)
		}
	}
	return terms
}

// target waits a little for a leader.
func (c *Cluster) target(f Fault) *member {
	var leader *member
	for range 50 {
		if leader = c.leader(f.Shard); leader != nil {
			break
		}
		pause(lookEvery, nil)
	}
	if leader == nil {
		leader = c.members[int(f.Shard)%len(c.members)]
	}
	if f.Follower {
		return c.after(leader)
	}
	return leader
}

// apply makes a fault, holds it and heals it.
func (c *Cluster) apply(f Fault, m *member) error {
	switch f.Kind {
	case Kill, Absence:
		c.dying(f, m)
		c.die(f, m)
		m.disk.heal()
		if !f.Persisted {
			c.tell(m) // only the process ended: its host says so
		}
		return c.holdAndStart(f.Hold, m)
	case Blackout:
		c.dying(f, c.members...)
		c.kill(c.members...)
		c.healDisks()
		pause(f.Hold/2, nil)
		for _, m := range c.members {
			if err := c.holdAndStart(f.Hold/6, m); err != nil {
				return err
			}
		}
		return nil
	case Stop:
		if err := c.stop(m); err != nil {
			return err
		}
		return c.holdAndStart(f.Hold, m)
	case Quit:
		return c.quit(f)
	case BadSync:
		return c.badSync(f, m)
	case Snapshot:
		return c.snapshot(f, m)
	case Truncate:
		return c.truncate(f, m)
	case OldFolder:
		return c.oldFolder(f, m)
	case Move:
		return c.move(f, m)
	case Overtake:
		return c.overtake(f)
	case Busy:
		return c.busy(f, m)
	case Tail:
		return c.tail(f, m)
	case Orphan:
		return c.orphan(f, m)
	case Beat:
		return c.beat(f, m)
	case Refuse:
		return c.refuseEntries(f, m)
	case Silent:
		return c.silent(f, m)
	case Install:
		return c.install(f)
	case Return:
		return c.comeBack(f)
	case Differ:
		return c.differ(f, m)
	case Rot:
		return c.rot(f, m)
	default:
		heal, err := c.harm(f, m)
		if err != nil {
			return err
		}
		err = c.wait(f.Hold - eve)
		c.stir()
		pause(eve, nil)
		heal()
		return err
	}
}

// dying makes the disks slow for a moment before their nodes die, so that much
// of what was handed to them is not on them.
func (c *Cluster) dying(f Fault, members ...*member) {
	if !f.Persisted {
		return
	}
	for _, m := range members {
		m.disk.behave(dyingTakes)
	}
	pause(dyingTakes+time.Duration(f.KeepUnsynced)*100*time.Microsecond, nil)
}

func (c *Cluster) healDisks() {
	for _, m := range c.members {
		m.disk.heal()
	}
}

// holdAndStart starts nodes again.
func (c *Cluster) holdAndStart(hold time.Duration, m *member) error {
	if err := c.wait(hold); err != nil {
		return err
	}
	if c.lifeOf(m) != nil {
		return nil // the supervisor was faster
	}
	return c.start(m)
}

// harm makes a fault that lasts and returns what ends it.
func (c *Cluster) harm(f Fault, m *member) (heal func(), err error) {
	switch f.Kind {
	case Freeze:
		l := c.lifeOf(m)
		if l == nil {
			return func() {}, nil
		}
		m.disk.behave(0) // the watchdog may find its disk slow when it thaws
		l.gate.shut()
		return l.gate.open, nil
	case Partition, Mute, Deaf:
		for _, other := range c.members {
			if other != m {
				c.wires.cut(m.name, other.name, f.Kind != Deaf)
				c.wires.cut(other.name, m.name, f.Kind != Mute)
			}
		}
		return c.wires.heal, nil
	case Bridge:
		c.bridge(m)
		return c.wires.heal, nil
	case Slow:
		slow := Link{Delay: 10 * c.cfg.Between.Delay, Jitter: 20 * c.cfg.Between.Jitter}
		for _, other := range c.members {
			c.wires.setLink(m.name, other.name, slow)
			c.wires.setLink(other.name, m.name, slow)
		}
		return c.wires.heal, nil
	case Lossy:
		poor := Link{Delay: c.cfg.Between.Delay, Jitter: 20 * c.cfg.Between.Delay, Loss: 0.1, Repeat: 0.2}
		for _, from := range c.members {
			for _, to := range c.members {
				c.wires.setLink(from.name, to.name, poor)
			}
		}
		return c.wires.heal, nil
	case SlowDisk:
		m.disk.behave(400 * time.Millisecond)
		return m.disk.heal, nil
	case RestlessDisk:
		m.disk.restless(400*time.Millisecond, draws(f))
		return m.disk.heal, nil
	case FullDisk:
		full := m.files
		full.SetLimit(full.Total() + 16*int(f.KeepUnsynced))
		return func() { full.SetLimit(0) }, nil
	case HungDisk:
		m.disk.hang()
		return m.disk.heal, nil
	case Slander:
		c.tell(m)
		if f.Persisted {
			c.isolate(m, true)
		}
		return func() {
			c.clear(m)
			c.wires.heal()
		}, nil
	case Skew, Drift:
		ahead, drift := time.Hour, 0.0
		if f.Persisted {
			ahead = -time.Hour
		}
		if f.Kind == Drift {
			ahead, drift = 0, 0.05
		}
		c.bend(m, ahead, drift)
		return func() { c.bend(m, 0, 0) }, nil
	default:
		return nil, fmt.Errorf("there is no fault %q", f.Kind)
	}
}

// bridge leaves one node that all others reach; those of either half do not
// reach the other half. The target is not the bridge.
func (c *Cluster) bridge(m *member) {
	n := len(c.members)
	side := func(i int) int { return ((i - m.number + n) % n) * 2 / n } // the target is the first of the first half
	middle := (m.number + n/2) % n
	for i, a := range c.members {
		for j, b := range c.members {
			if i != middle && j != middle && side(i) != side(j) {
				c.wires.cut(a.name, b.name, true)
			}
		}
	}
}

// die takes the power from a node, or ends its process alone.
func (c *Cluster) die(f Fault, m *member) {
	if f.Persisted || f.KeepUnsynced%2 == 0 {
		c.kill(m)
	} else {
		c.exit(m)
	}
}

// failNext fails the next write of a node's log, or the next sync of one of its other
// files. failed says that it has happened.
func (c *Cluster) failNext(f Fault, m *member) (failed func() bool) {
	of := []string{"", journalFolder, nodeFileName}[f.KeepUnsynced%3]
	if of == "" {
		m.disk.failNext(f.Persisted)
		return m.disk.failed
	}
	var done atomic.Bool
	m.files.SetFault(func(what, name string) (fail, persisted bool) {
		fail = what == "sync" && strings.HasPrefix(name, of) && done.CompareAndSwap(false, true)
		return fail, f.Persisted
	})
	return done.Load
}

// badSync fails a write of the node and sees to it that the node stops.
func (c *Cluster) badSync(f Fault, m *member) error {
	failed := c.failNext(f, m)
	for began := time.Now(); time.Since(began) < f.Hold; pause(lookEvery, nil) {
		if !failed() {
			continue
		}
		l := c.lifeOf(m)
		for failed := time.Now(); l != nil && l.fatals() == nil; pause(lookEvery, nil) {
			if time.Since(failed) > stopsWithin {
				return errors.New("the node goes on after a failed write")
			}
		}
		break
	}
	m.disk.heal()
	c.die(f, m)
	return c.holdAndStart(f.Hold/2, m)
}

// snapshot takes one on the node and kills it at some moment of that.
func (c *Cluster) snapshot(f Fault, m *member) error {
	l := c.lifeOf(m)
	if l == nil {
		return nil
	}
	taken := make(chan struct{})
	go func() {
		defer close(taken)
		_ = l.group(f.Shard).Snapshot() // there may be nothing new
	}()
	pause(time.Duration(f.KeepUnsynced)*time.Microsecond, nil)
	c.kill(m)
	<-taken
	return c.holdAndStart(f.Hold, m)
}

// move gives the leadership of a shard away, and soon again.
func (c *Cluster) move(f Fault, m *member) error {
	for range 2 {
		if l := c.lifeOf(m); l != nil {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			err := l.group(f.Shard).GiveAway(ctx)
			cancel()
			if err != nil {
				return err
			}
		}
		if err := c.wait(f.Hold / 4); err != nil {
			return err
		}
		m = cmp.Or(c.leader(f.Shard), m)
	}
	return nil
}
