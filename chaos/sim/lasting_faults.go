package sim

import (
	"fmt"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// slowWriteLatency is the latency of a slow disk. It is high enough that the disk
// watchdog makes a leader step down.
const slowWriteLatency = 600 * time.Millisecond

// beginFault starts a lasting fault and returns the function that heals it.
func (c *Cluster) beginFault(f Fault, target int) (heal func(), err error) {
	m := c.members[target]
	switch f.Kind {
	case Freeze:
		c.network.Down(m.Name)
		return func() { c.network.Up(m.Name) }, nil
	case Partition:
		around := c.around
		if c.cfg.Areas > 0 && f.Persisted {
			around = c.aroundArea
		}
		around(target, c.network.Cut)
		return func() { around(target, c.network.Heal) }, nil
	case Mute, Deaf:
		way := func(do func(from, to string)) {
			c.others(target, func(other string) {
				if f.Kind == Mute {
					do(m.Name, other)
				} else {
					do(other, m.Name)
				}
			})
		}
		way(c.network.Cut)
		return func() { way(c.network.Heal) }, nil
	case Bridge:
		other := c.members[c.neighbour(target)].Name
		c.both(m.Name, other, c.network.Cut)
		return func() { c.both(m.Name, other, c.network.Heal) }, nil
	case Slow:
		return c.degrade(func(p *simnet.Path) { p.Delay, p.Jitter, p.Loss = 10*p.Delay, 20*p.Jitter, p.Loss+0.02 }, target), nil
	case Lossy:
		return c.degrade(func(p *simnet.Path) { // a bandwidth limit would keep the packets in order
			*p = simnet.Path{Delay: p.Delay, Jitter: 5 * c.cfg.Between.Delay, Loss: 0.1, Repeat: 0.1, Damage: 0.02}
		}, c.everyone()...), nil
	case SlowDisk:
		m.disk.setLatency(slowWriteLatency)
		return m.disk.heal, nil
	case HungDisk:
		m.disk.setLatency(time.Hour)
		return m.disk.heal, nil
	case Skew:
		ahead := time.Hour
		if f.Persisted {
			ahead = -ahead
		}
		m.clock.bend(ahead, 0)
		return func() { m.clock.bend(0, 0) }, nil
	case Drift:
		m.clock.bend(0, 0.05)
		return func() { m.clock.bend(0, 0) }, nil
	case Storm:
		c.storm.Store(true)
		return func() { c.storm.Store(false) }, nil
	}
	return nil, fmt.Errorf("fault %q is not implemented", f.Kind)
}

// others calls the function with the name of each node except the target.
func (c *Cluster) others(target int, do func(name string)) {
	for i, m := range c.members {
		if i != target {
			do(m.Name)
		}
	}
}

// around calls the function for each link between the target node and a peer, once per
// direction.
func (c *Cluster) around(target int, do func(from, to string)) {
	c.others(target, func(other string) { c.both(c.members[target].Name, other, do) })
}

func (c *Cluster) both(a, b string, do func(from, to string)) {
	do(a, b)
	do(b, a)
}
