package shardsim

import (
	"errors"
	"fmt"
	"iter"

	"github.com/edgereel/edgereel/wallet"
)

// incarnations yields each running member together with its current simulated process.
func (c *Cluster) incarnations() iter.Seq2[*member, *incarnation] {
	return func(yield func(*member, *incarnation) bool) {
		for _, m := range c.hosts {
			if l := c.incarnationOf(m); l != nil && !yield(m, l) {
				return
			}
		}
	}
}

// head returns the latest ledger position and chain hash of this node's replica of a
// shard.
func (l *incarnation) head(shard uint32) (head wallet.Head) {
	l.group(shard).View(func(s *wallet.Shard) { head = s.Head() })
	return head
}

// after returns the member after m, wrapping around at the end.
func (c *Cluster) after(m *member) *member { return c.members[(m.number+1)%len(c.members)] }

// leader returns the shard's leader, or nil. If two members claim to lead, it returns
// the one with the higher term.
func (c *Cluster) leader(shard uint32) (found *member) {
	var term uint64
	for m, l := range c.incarnations() {
		if l.group(shard).Leader() != m.name {
			continue
		}
		if st := l.group(shard).Status(); st.Term > term {
			found, term = m, st.Term
		}
	}
	return found
}

// look checks that a replica's accounts sum to zero. It also records the replica's
// chain hash. If a hash was already recorded for that ledger position, the two must be
// equal.
func (c *Cluster) look(l *incarnation, shard uint32) {
	var head wallet.Head
	var sums []wallet.Sum
	var err error
	group := l.group(shard)
	if group == nil || l.member.corruptShard.Load() == shard {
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
	at := position{head.Epoch, head.Seq}
	before, seen := c.observed[shard][at]
	if seen && before.hash != head.Hash {
		c.wrong = append(c.wrong, fmt.Sprintf("shard %d at %d: %s holds %s, %s held %s", shard, head.Seq, l.member.name, head.Hash, before.node, before.hash))
	}
	c.observed[shard][at] = observedHead{head.Hash, l.member.name}
}

// addViolation records an invariant violation.
func (c *Cluster) addViolation(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wrong = append(c.wrong, fmt.Sprintf(format, args...))
}

// checkReplicas checks the account sums and the chain hash of every running replica.
func (c *Cluster) checkReplicas() {
	for _, l := range c.incarnations() {
		for shard := range c.shards() {
			c.look(l, shard)
		}
	}
}

// Close stops all nodes and waits for the requests and messages in progress.
func (c *Cluster) Close() error {
	var errs []error
	for m, l := range c.incarnations() {
		l.gate.open()
		m.disk.heal()
		c.mu.Lock()
		m.incarnation = nil
		c.mu.Unlock()
		errs = append(errs, l.close())
		close(l.dead)
	}
	c.calls.Wait()
	c.network.carried.Wait()
	return errors.Join(errs...)
}
