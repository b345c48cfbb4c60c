package placement

import (
	"cmp"
	"slices"
)

// load counts a host's replicas, and those of them whose home is the host's region. The
// host normally leads the latter.
type load struct{ replicas, leaders int }

func (p *Placement) loadOf(node string) (l load) {
	region := p.RegionOf(node)
	for _, s := range p.Shards {
		if s.Votes(node) {
			l.replicas++
			if s.Home == region {
				l.leaders++
			}
		}
	}
	return l
}

// compareLoad orders two hosts by the kind of load that a replica of g causes.
func (p *Placement) compareLoad(g *Shard, a, b string) int {
	x, y := p.loadOf(a), p.loadOf(b)
	if p.RegionOf(a) == g.Home && p.RegionOf(b) == g.Home {
		return cmp.Or(x.leaders-y.leaders, x.replicas-y.replicas)
	}
	return x.replicas - y.replicas
}

// balance evens out first the leaders and then the replicas among the hosts of each region.
// It ends because each shift reduces the spread of one without increasing that of the leaders.
func (p *Placement) balance() {
	for _, improves := range []func(from, to load, leads bool) bool{
		func(from, to load, leads bool) bool { return leads && from.leaders > to.leaders+1 },
		// Leading costs more than following, so an extra leader goes to the host with fewer replicas.
		func(from, to load, leads bool) bool {
			return leads && from.replicas > to.replicas+1 && from.leaders > to.leaders
		},
		func(from, to load, leads bool) bool {
			return from.replicas > to.replicas+1 && (!leads || from.leaders > to.leaders)
		},
	} {
		for shifted := true; shifted; {
			shifted = p.shift(improves)
		}
	}
}

// shift moves one replica to another host of its region, and reports whether it found one.
func (p *Placement) shift(improves func(from, to load, leads bool) bool) bool {
	hosts, loads := p.usableHosts(), map[string]load{}
	for _, node := range hosts {
		loads[node] = p.loadOf(node)
	}
	slices.SortStableFunc(hosts, func(a, b string) int { return loads[a].replicas - loads[b].replicas })
	for _, from := range slices.Backward(hosts) {
		region := p.RegionOf(from)
		for _, to := range hosts {
			if p.RegionOf(to) != region {
				continue
			}
			for _, s := range slices.Backward(p.Shards) { // new shards come last, and are free to move
				if s.Votes(from) && !s.Votes(to) && improves(loads[from], loads[to], s.Home == region) {
					s.Voters[slices.Index(s.Voters, from)] = to
					return true
				}
			}
		}
	}
	return false
}

func (p *Placement) usableHosts() (nodes []string) {
	for _, h := range p.Hosts {
		if !h.Drained {
			nodes = append(nodes, h.Node)
		}
	}
	return nodes
}

func (p *Placement) countIn(region string, nodes []string) (count int) {
	for _, node := range nodes {
		if p.RegionOf(node) == region {
			count++
		}
	}
	return count
}

func (p *Placement) countRegions(nodes []string) int {
	regions := map[string]bool{}
	for _, node := range nodes {
		regions[p.RegionOf(node)] = true
	}
	return len(regions)
}
