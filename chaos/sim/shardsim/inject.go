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

// Timing of faults and recovery. The run fails if the cluster exceeds recoveryLimit or
// stopsWithin.
const (
	recoveryLimit = 40 * time.Second
	pollInterval  = 100 * time.Millisecond
	// restartAfter is the simulated supervisor's delay before it restarts a stopped
	// node.
	restartAfter = time.Second
	// dyingWriteLatency is the disk latency of a node that is about to be killed.
	dyingWriteLatency = 250 * time.Millisecond
	// probeLead is how long before the end of a fault the probe clients start sending
	// requests. They start early so that a frozen node has requests waiting when it
	// resumes.
	probeLead = 100 * time.Millisecond
	// stopsWithin is how soon a node must stop after a disk failure.
	stopsWithin = 5 * time.Second
)

// Injected describes a fault that was injected.
type Injected struct {
	Fault Fault
	// Node is the affected node, and Led is the number of shards that it led.
	Node string
	Led  int
	// Lost is the number of shards that lost their leader. A shard counts if its Raft
	// term increased, even if the previous leader was re-elected.
	Lost     int
	Recovery time.Duration
}

func (i Injected) String() string {
	return fmt.Sprintf("%s: %s, led %d, lost %d; recovered in %s", i.Fault, i.Node, i.Led, i.Lost, i.Recovery.Round(time.Millisecond))
}

// Inject injects a fault, holds it, heals it and waits for recovery. It returns an
// error if f is invalid or the cluster did not recover.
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
	done := Injected{Fault: f, Node: target.name}
	for shard := range c.shards() {
		if m := c.leader(shard); m == target {
			done.Led++
		}
	}
	c.wakeProbes()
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

// terms returns the highest term of each shard on any running replica.
func (c *Cluster) terms() map[uint32]uint64 {
	terms := map[uint32]uint64{}
	for _, l := range c.incarnations() {
		for shard := range c.shards() {
			terms[shard] = max(terms[shard], l.group(shard).Status().Term)
		}
	}
	return terms
}

// target returns the member that f affects. It waits briefly for the shard to have a
// leader.
func (c *Cluster) target(f Fault) *member {
	var leader *member
	for range 50 {
		if leader = c.leader(f.Shard); leader != nil {
			break
		}
		pause(pollInterval, nil)
	}
	if leader == nil {
		leader = c.members[int(f.Shard)%len(c.members)]
	}
	if f.Follower {
		return c.after(leader)
	}
	return leader
}

// apply injects a fault, holds it and heals it.
func (c *Cluster) apply(f Fault, m *member) error {
	switch f.Kind {
	case Kill, Absence:
		c.dying(f, m)
		c.die(f, m)
		m.disk.heal()
		if !f.Persisted {
			c.reportExit(m) // the host is still up and rejects packets for the dead process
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
	case MoveShard:
		return c.moveShard(f, m)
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
		heal, err := c.beginFault(f, m)
		if err != nil {
			return err
		}
		err = c.wait(f.Hold - probeLead)
		c.wakeProbes()
		pause(probeLead, nil)
		heal()
		return err
	}
}

// dying is called just before the members are killed. In the fault variant that
// f.Persisted selects, it slows their disks, so that they die with many writes
// pending. Otherwise it does nothing.
func (c *Cluster) dying(f Fault, members ...*member) {
	if !f.Persisted {
		return
	}
	for _, m := range members {
		m.disk.setLatency(dyingWriteLatency)
	}
	pause(dyingWriteLatency+time.Duration(f.KeepUnsynced)*100*time.Microsecond, nil)
}

func (c *Cluster) healDisks() {
	for _, m := range c.members {
		m.disk.heal()
	}
}

// holdAndStart waits for the given duration and then restarts m.
func (c *Cluster) holdAndStart(hold time.Duration, m *member) error {
	if err := c.wait(hold); err != nil {
		return err
	}
	if c.incarnationOf(m) != nil {
		return nil // the supervisor has already restarted it
	}
	return c.start(m)
}

// beginFault starts a lasting fault and returns the function that heals it.
func (c *Cluster) beginFault(f Fault, m *member) (heal func(), err error) {
	switch f.Kind {
	case Freeze:
		l := c.incarnationOf(m)
		if l == nil {
			return func() {}, nil
		}
		m.disk.setLatency(0) // marks the disk as bad, because its watchdog may fire when the node resumes
		l.gate.shut()
		return l.gate.open, nil
	case Partition, Mute, Deaf:
		for _, other := range c.members {
			if other != m {
				c.network.cut(m.name, other.name, f.Kind != Deaf)
				c.network.cut(other.name, m.name, f.Kind != Mute)
			}
		}
		return c.network.heal, nil
	case Bridge:
		c.bridge(m)
		return c.network.heal, nil
	case Slow:
		slow := Link{Delay: 10 * c.cfg.Between.Delay, Jitter: 20 * c.cfg.Between.Jitter}
		for _, other := range c.members {
			c.network.setLink(m.name, other.name, slow)
			c.network.setLink(other.name, m.name, slow)
		}
		return c.network.heal, nil
	case Lossy:
		poor := Link{Delay: c.cfg.Between.Delay, Jitter: 20 * c.cfg.Between.Delay, Loss: 0.1, Repeat: 0.2}
		for _, from := range c.members {
			for _, to := range c.members {
				c.network.setLink(from.name, to.name, poor)
			}
		}
		return c.network.heal, nil
	case SlowDisk:
		m.disk.setLatency(400 * time.Millisecond)
		return m.disk.heal, nil
	case RestlessDisk:
		m.disk.setRandomLatency(400*time.Millisecond, draws(f))
		return m.disk.heal, nil
	case FullDisk:
		full := m.files
		full.SetLimit(full.Total() + 16*int(f.KeepUnsynced))
		return func() { full.SetLimit(0) }, nil
	case HungDisk:
		m.disk.hang()
		return m.disk.heal, nil
	case Slander:
		c.reportExit(m)
		if f.Persisted {
			c.isolate(m, true)
		}
		return func() {
			c.clear(m)
			c.network.heal()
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
		return nil, fmt.Errorf("fault %q is not implemented", f.Kind)
	}
}

// bridge splits the cluster into two halves that cannot reach each other. One node,
// which is never m, stays connected to both halves.
func (c *Cluster) bridge(m *member) {
	n := len(c.members)
	side := func(i int) int { return ((i - m.number + n) % n) * 2 / n } // m is the first node of the first half
	middle := (m.number + n/2) % n
	for i, a := range c.members {
		for j, b := range c.members {
			if i != middle && j != middle && side(i) != side(j) {
				c.network.cut(a.name, b.name, true)
			}
		}
	}
}

// die simulates either a power loss or a process crash, depending on f.
func (c *Cluster) die(f Fault, m *member) {
	if f.Persisted || f.KeepUnsynced%2 == 0 {
		c.kill(m)
	} else {
		c.exit(m)
	}
}

// failNext makes one disk operation of the node fail. Depending on f, that is the next
// Raft log write, the next journal sync or the next sync of node.db. The returned
// function reports whether the failure has occurred.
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

// badSync fails one of the node's writes, checks that the node stops, and restarts it.
func (c *Cluster) badSync(f Fault, m *member) error {
	failed := c.failNext(f, m)
	for began := time.Now(); time.Since(began) < f.Hold; pause(pollInterval, nil) {
		if !failed() {
			continue
		}
		l := c.incarnationOf(m)
		for failed := time.Now(); l != nil && l.fatals() == nil; pause(pollInterval, nil) {
			if time.Since(failed) > stopsWithin {
				return errors.New("the node kept running after a failed write")
			}
		}
		break
	}
	m.disk.heal()
	c.die(f, m)
	return c.holdAndStart(f.Hold/2, m)
}

// snapshot kills the node while it takes a snapshot, and restarts it.
func (c *Cluster) snapshot(f Fault, m *member) error {
	l := c.incarnationOf(m)
	if l == nil {
		return nil
	}
	taken := make(chan struct{})
	go func() {
		defer close(taken)
		_ = l.group(f.Shard).Snapshot() // fails if there are no new entries
	}()
	pause(time.Duration(f.KeepUnsynced)*time.Microsecond, nil)
	c.kill(m)
	<-taken
	return c.holdAndStart(f.Hold, m)
}

// move transfers a shard's leadership twice in quick succession.
func (c *Cluster) move(f Fault, m *member) error {
	for range 2 {
		if l := c.incarnationOf(m); l != nil {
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
