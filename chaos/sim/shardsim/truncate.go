package shardsim

import "time"

// truncate tests that a node syncs overwritten Raft log entries before it acknowledges
// them. A buggy node might skip the sync, because it had already synced the old
// entries at those indexes.
//
// The fault deposes the leader and slows its disk while its log is being overwritten.
// It isolates the other followers, so that every commit needs the old leader's
// acknowledgement. All nodes then lose power. The new leader restarts last, so an
// acknowledged entry survives only if it is on the old leader's disk.
func (c *Cluster) truncate(f Fault, old *member) error {
	c.isolate(old, true)
	var next *member
	for began := time.Now(); time.Since(began) < recoveryLimit; pause(pollInterval/10, nil) {
		if m := c.leader(f.Shard); m != nil && m != old {
			next = m
			break
		}
	}
	c.isolate(old, false)
	for _, m := range c.members {
		if next != nil && m != old && m != next {
			c.isolate(m, true) // a majority now needs the old leader
		}
	}
	c.slowFrom(f.Shard, old, next)
	pause(80*time.Millisecond+time.Duration(f.KeepUnsynced)*100*time.Microsecond, nil)
	c.kill(c.members...)
	c.network.heal()
	c.healDisks()
	for _, m := range c.members {
		if m != next {
			if err := c.start(m); err != nil {
				return err
			}
		}
	}
	if next == nil {
		return nil
	}
	return c.holdAndStart(f.Hold, next)
}

// slowFrom waits until the old leader learns the new term, and then slows its disk.
// The delay thus hits the writes that truncate its Raft log and store the new leader's
// entries.
func (c *Cluster) slowFrom(shard uint32, old, next *member) {
	for began := time.Now(); next != nil && time.Since(began) < time.Second; pause(time.Millisecond, nil) {
		a, b := c.incarnationOf(old), c.incarnationOf(next)
		if a == nil || b == nil || a.group(shard).Status().Term >= b.group(shard).Status().Term {
			break
		}
	}
	old.disk.setLatency(4 * dyingWriteLatency)
}

// isolate disconnects a node from all others, or reconnects it if cut is false.
func (c *Cluster) isolate(m *member, cut bool) {
	for _, other := range c.members {
		if other != m {
			c.network.cut(m.name, other.name, cut)
			c.network.cut(other.name, m.name, cut)
		}
	}
}
