package shardsim

import (
	"errors"
	"fmt"
	"iter"

	"github.com/edgereel/edgereel/wallet"
)

// lives yields the members that run, each with its life.
func (c *Cluster) lives() iter.Seq2[*member, *life] {
	return func(yield func(*member, *life) bool) {
		for _, m := range c.members {
			if l := c.lifeOf(m); l != nil && !yield(m, l) {
				return
			}
		}
	}
}

// head is where a replica stands.
func (l *life) head(shard uint32) (head wallet.Head) {
	l.group(shard).View(func(s *wallet.Shard) { head = s.Head() })
	return head
}

// after is the member that follows m in the circle of all.
func (c *Cluster) after(m *member) *member { return c.members[(m.number+1)%len(c.members)] }

// leader is the member that leads a shard, nil while nobody does. Of two that
// believe so, the one of the later term does.
func (c *Cluster) leader(shard uint32) (found *member) {
	var term uint64
	for m, l := range c.lives() {
		if !l.group(shard).Leads() {
			continue
		}
		if st := l.group(shard).Status(); st.Term > term {
			found, term = m, st.Term
		}
	}
	return found
}

// look notes where a replica stands and that its books balance.
func (c *Cluster) look(l *life, shard uint32) {
	var head wallet.Head
	var sums []wallet.Sum
	var err error
	group := l.group(shard)
	if group == nil || l.member.bends.Load() == shard {
		return
	}
	group.View(func(s *wallet.Shard) {
		head = s.Head()
		sums, err = s.Sums()
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.looked++
	if err != nil {
		c.wrong = append(c.wrong, fmt.Sprintf("%s: sums of shard %d at %d: %v", l.member.name, shard, head.Seq, err))
	}
	for _, sum := range sums {
		if sum.SumMinor != 0 {
			c.wrong = append(c.wrong, fmt.Sprintf("%s: accounts in %s of shard %d sum to %d at %d", l.member.name, sum.Currency, shard, sum.SumMinor, head.Seq))
		}
	}
	at := place{head.Epoch, head.Seq}
	before, seen := c.marks[shard][at]
	if seen && before.hash != head.Hash {
		c.wrong = append(c.wrong, fmt.Sprintf("shard %d at %d: %s holds %s, %s held %s", shard, head.Seq, l.member.name, head.Hash, before.node, before.hash))
	}
	c.marks[shard][at] = mark{head.Hash, l.member.name}
}

// accuse keeps what may not happen.
func (c *Cluster) accuse(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wrong = append(c.wrong, fmt.Sprintf(format, args...))
}

// lookAll looks at every replica.
func (c *Cluster) lookAll() {
	for _, l := range c.lives() {
		for shard := range c.shards() {
			c.look(l, shard)
		}
	}
}

// Close ends every node and waits for what is on its way.
func (c *Cluster) Close() error {
	var errs []error
	for m, l := range c.lives() {
		l.gate.open()
		m.disk.heal()
		c.mu.Lock()
		m.life = nil
		c.mu.Unlock()
		errs = append(errs, l.close())
		close(l.dead)
	}
	c.calls.Wait()
	c.wires.carried.Wait()
	return errors.Join(errs...)
}
