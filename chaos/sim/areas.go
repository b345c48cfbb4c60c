package sim

import (
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// placeInAreas gives a plan's nodes their areas, and each area a brand.
func placeInAreas(p *provision.Plan, areas []string) {
	var operators []config.Operator
	for _, area := range areas {
		operators = append(operators, config.Operator{ID: brandIn(area), Jurisdiction: "test", Area: area})
	}
	for i, n := range p.Nodes {
		if area, _ := continents.Locate(n.Region); area < len(areas) {
			p.Nodes[i].Area = areas[area]
		}
		p.Nodes[i].Config.Operators = operators
	}
	p.SlotsPerShard = provision.SlotsPerShard(p.Shards)
	p.PlaceInAreas(p.AllVoters())
}

// brandIn returns the name of an area's brand.
func brandIn(area string) string {
	if area == continents.Areas[0] {
		return operatorName
	}
	return operatorName + "-" + area
}

// lastArea returns the area of the brands that a run creates, or "" if the cluster has none.
func (c *Cluster) lastArea() string {
	if c.cfg.Areas == 0 {
		return ""
	}
	return continents.Areas[c.cfg.Areas-1]
}

// groupSize returns the number of voters of each Raft group.
func (c *Cluster) groupSize() int { return len(c.cfg.Regions) / max(c.cfg.Areas, 1) }

// neighbour returns the member that follows another one among the voters of its shards.
func (c *Cluster) neighbour(i int) int {
	if c.cfg.Areas == 0 {
		return (i + 1) % len(c.members)
	}
	area, index := continents.Locate(c.members[i].Region)
	return area*c.groupSize() + (index+1)%c.groupSize()
}

// aroundArea is like [Cluster.around], for the links between a member's area and all others.
func (c *Cluster) aroundArea(target int, do func(from, to string)) {
	inside := func(m *Member) bool {
		area, _ := continents.Locate(m.Region)
		own, _ := continents.Locate(c.members[target].Region)
		return area == own
	}
	for _, a := range c.members {
		for _, b := range c.members {
			if inside(a) != inside(b) {
				do(a.Name, b.Name)
			}
		}
	}
}

// shardsOf returns the shards of which a running member has a replica.
func (c *Cluster) shardsOf(i int) (held []uint32) {
	for shard := range c.shards() {
		if c.members[i].Node.Group(shard) != nil {
			held = append(held, shard)
		}
	}
	return held
}
