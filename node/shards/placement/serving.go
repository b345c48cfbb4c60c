package placement

import "slices"

// Serving returns the shards that can have wallets. Unlike a shard that is still being
// created, they exist for good.
func (p *Placement) Serving() []Shard {
	return slices.DeleteFunc(slices.Clone(p.Shards), func(s Shard) bool { return s.Creating })
}

// ServingIDs returns the IDs of [Placement.Serving].
func (p *Placement) ServingIDs() []uint32 { return (&Placement{Shards: p.Serving()}).ShardIDs() }

// InService reports whether a node's open replica should be complete. It is false while the
// replica is being copied or created, and once it has moved away.
func (p *Placement) InService(shard uint32, node string) bool {
	s := p.Group(shard)
	return s != nil && !s.Creating && (!p.Recorded() || slices.Contains(s.Voters, node))
}

// MovingAway reports whether the current move takes a shard from a node.
func (p *Placement) MovingAway(shard uint32, node string) bool {
	return p.Plan.Running() && p.Plan.Moves[p.Plan.Done].Shard == shard && p.Plan.Moves[p.Plan.Done].From == node
}
