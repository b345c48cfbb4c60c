package placement

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/config"
)

// MinAreaRegions is the fewest regions in which a shard survives the loss of one.
const MinAreaRegions = 3

// Areas maps regions to their areas. An area is a set of regions that are near each other, and a
// shard's voters are all in the area of its home (PROTOCOL 60). A region need not have one.
type Areas map[string]string

// AreasOf returns the areas of the given nodes, or nil if they have none.
func AreasOf(nodes []config.Peer) (areas Areas) {
	for _, n := range nodes {
		areas = areas.with(n.Region, n.Area)
	}
	return areas
}

// with returns areas in which a region that had none has the given one. It does not modify a.
func (a Areas) with(region, area string) Areas {
	if area == "" || a[region] != "" {
		return a
	}
	next := Areas{region: area}
	maps.Copy(next, a)
	return next
}

// Names returns the names of the areas in order.
func (a Areas) Names() []string { return slices.Compact(slices.Sorted(maps.Values(a))) }

// AreaOf returns a host's area, or "".
func (p *Placement) AreaOf(node string) string { return p.Areas[p.RegionOf(node)] }

// ShardsIn returns the IDs of the serving shards whose home is in an area, in order.
func (p *Placement) ShardsIn(area string) (ids []uint32) {
	for _, s := range p.Serving() {
		if p.Areas[s.Home] == area {
			ids = append(ids, s.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// allows reports whether a group may have a voter in a region.
func (p *Placement) allows(g Shard, region string) bool {
	return p.Areas[g.Home] == "" || p.Areas[g.Home] == p.Areas[region]
}

// hostsFor returns the placement as the planner sees it when it chooses a group's voters. For a
// shard, the hosts of other areas count as drained. For the registry, each area counts as one
// region, if it can then survive the loss of one. The hosts in outside cannot vote in the registry.
func (p *Placement) hostsFor(g Shard, outside []string) *Placement {
	seen := *p
	seen.Hosts = slices.Clone(p.Hosts)
	byArea := g.ID == 0 && p.hasThreeSites(outside)
	for i, h := range p.Hosts {
		seen.Hosts[i].Drained = h.Drained || !p.allows(g, h.Region)
		if area := p.Areas[h.Region]; byArea && area != "" {
			seen.Hosts[i].Region = "area " + area
		}
	}
	return &seen
}

// hasThreeSites reports whether the usable hosts are in three areas, or in two and a region without one.
func (p *Placement) hasThreeSites(outside []string) bool {
	sites := map[string]bool{}
	for _, node := range p.usableHosts() {
		if !slices.Contains(outside, node) {
			sites[p.AreaOf(node)] = true
		}
	}
	return len(sites) >= 3
}

// addAreas gives regions their areas. A region keeps its area for good, because its shards may
// hold a brand's player directory.
func (p *Placement) addAreas(added Areas) error {
	for _, region := range slices.Sorted(maps.Keys(added)) {
		switch area := added[region]; {
		case !config.ValidArea(area):
			return fmt.Errorf("%.64q is not a valid name for an area: use letters, digits, - and _", area)
		case !slices.ContainsFunc(p.Hosts, func(h Host) bool { return h.Region == region }):
			return fmt.Errorf("region %.64q has no voter: add one with `edgereel cluster invite --empty`", region)
		case cmp.Or(p.Areas[region], area) != area:
			return fmt.Errorf("region %s is in area %s, and a region never changes its area", region, p.Areas[region])
		default:
			p.Areas = p.Areas.with(region, area)
		}
	}
	for _, area := range added.Names() {
		hosts := slices.DeleteFunc(p.usableHosts(), func(node string) bool { return p.AreaOf(node) != area })
		if n := p.countRegions(hosts); n < MinAreaRegions {
			return fmt.Errorf("area %s needs voters in %d regions, and would have them in %d", area, MinAreaRegions, n)
		}
	}
	return nil
}
