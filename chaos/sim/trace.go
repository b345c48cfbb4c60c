package sim

import "github.com/edgereel/edgereel/wallet"

// Trace returns a hash of all packets delivered so far and of each replica's chain
// head. Two runs of a seed have the same hash if their goroutines were scheduled
// identically.
func (c *Cluster) Trace() string {
	for _, m := range c.members {
		if m.Node == nil {
			continue
		}
		for shard := range c.shards() {
			if group := m.Node.Group(shard); group != nil {
				var head wallet.Head
				group.View(func(s *wallet.Shard) { head = s.Head() })
				c.trace.Head(m.Name, shard, head.Seq, head.Hash)
			}
		}
	}
	return c.trace.String()
}
