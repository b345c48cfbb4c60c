package scenario

import (
	"maps"
	"slices"
)

// regionsPerArea is also the number of voters of a shard in an area.
const regionsPerArea = 3

// AreaOf returns a region's area, or "".
func (t Target) AreaOf(region string) string {
	for area, regions := range t.Areas {
		if slices.Contains(regions, region) {
			return area
		}
	}
	return ""
}

// areaRegions returns the regions of all areas, in the order of the areas' names.
func (t Target) areaRegions() (regions []string) {
	for _, area := range slices.Sorted(maps.Keys(t.Areas)) {
		regions = append(regions, t.Areas[area]...)
	}
	return regions
}

// areas checks the target's areas.
func (c *checker) areas() {
	t := c.Target
	if len(t.Areas) == 0 {
		return
	}
	for _, area := range slices.Sorted(maps.Keys(t.Areas)) {
		if n := len(t.Areas[area]); n != regionsPerArea {
			c.bad(0, "target.areas: %s has %d regions, and needs %d", area, n, regionsPerArea)
		}
	}
	if !slices.Equal(t.Regions, t.areaRegions()) || c.nodes("") != len(t.Regions) || t.Spread {
		c.bad(0, "target: areas define the whole layout; remove regions, nodes and spread")
	}
	if t.Shards < len(t.Regions) {
		c.bad(0, "target.shards %d is too few for areas; set at least one for each of the %d regions", t.Shards, len(t.Regions))
	}
}

// areaLosses checks the steps that lose an area.
func (c *checker) areaLosses() {
	for _, step := range c.Method {
		switch area, disks := step.Select.Area, step.With["disks"]; {
		case step.Fault != "lose_area":
		case area == "" || step.Select != Selector{Area: area} || disks != "2" && disks != "3":
			c.bad(step.line, "fault lose_area takes one whole area, such as select: area=us, and 2 or 3 disks")
		case len(c.Target.Areas) < 3 && area == c.Target.AreaOf(c.Target.Regions[0]):
			c.bad(step.line, "area %s has the whole registry, so it cannot be restored alone; lose another area, or have three", area)
		case !c.BlastRadius.AwaitReturn || c.Load.OwnClients:
			c.bad(step.line, "fault lose_area needs blast_radius.await_return, and cannot be used with load.own_clients")
		}
	}
}

// areaIn returns the only area that a selector can match, or "".
func (c *checker) areaIn(s Selector) string {
	for _, m := range c.Target.Members() {
		if m.Area == s.Area || m.Region == s.Region || m.Node == s.Node {
			return m.Area
		}
	}
	return ""
}

// threatens reports whether a fault can take a vote from the shards of an area. A fault on the links
// between two areas takes none.
func (c *checker) threatens(i Injection, area string) bool {
	here, there := c.areaIn(i.Whom), c.areaIn(i.Peer)
	return (here == "" || here == area) && (!i.Fault.Link || i.Fault.Players || there == "" || there == area)
}
