package provision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// foundingVoters is the number of voters of each group in a new cluster with areas.
const foundingVoters = 3

// Areas returns the areas of the plan's nodes, or nil if they have none.
func (p Plan) Areas() placement.Areas {
	var peers []config.Peer
	for _, n := range p.Nodes {
		peers = append(peers, n.Peer)
	}
	return placement.AreasOf(peers)
}

// PlaceInAreas sets Voters and MoreVoters for the given voters, which must be in three or more
// regions of each area. The homes of the shards go round the regions. A shard's first voter is in its
// home, and the others are in the next regions of that area. A voter without an area gets no shard.
func (p *Plan) PlaceInAreas(voters []string) {
	areas, regions, nodesIn := p.Areas(), p.regions(voters), map[string][]string{}
	for _, n := range p.Nodes {
		if slices.Contains(voters, n.Node) {
			nodesIn[n.Region] = append(nodesIn[n.Region], n.Node)
		}
	}
	// Taking one region of each area before a second one of any spreads the registry over the areas.
	var spread []string
	for rank := range regions {
		for _, region := range regions {
			if slices.Index(regionsNear(areas, regions, region), region) == rank {
				spread = append(spread, nodesIn[region][0])
			}
		}
	}
	registry := spread[:min(foundingVoters, len(spread))]
	p.MoreVoters = slices.DeleteFunc(slices.Clone(voters), func(node string) bool { return slices.Contains(registry, node) })
	homes := p.regionsInAreas(voters)
	p.Voters = func(shard int) (names []string) {
		if shard == 0 {
			return registry
		}
		home, turn := homes[(shard-1)%len(homes)], (shard-1)/len(homes)
		near := regionsNear(areas, regions, home)
		for i := range min(foundingVoters, len(near)) {
			nodes := nodesIn[near[(slices.Index(near, home)+i)%len(near)]]
			names = append(names, nodes[(turn+i)%len(nodes)])
		}
		return names
	}
}

// regionsInAreas returns the voters' regions that have an area.
func (p Plan) regionsInAreas(voters []string) []string {
	areas := p.Areas()
	return slices.DeleteFunc(p.regions(voters), func(region string) bool { return areas[region] == "" })
}

// regionsNear returns those of the regions that are in the same area as region.
func regionsNear(areas placement.Areas, regions []string, region string) []string {
	return slices.DeleteFunc(slices.Clone(regions), func(other string) bool { return areas[other] != areas[region] })
}

// areaProblems validates the areas of a plan that has some. A cluster that has grown may have
// voters and brands from before its areas.
func (p Plan) areaProblems(voters []string, operators []config.Operator, grown bool) (problems []config.Problem) {
	wrong := func(key, format string, args ...any) {
		problems = append(problems, config.Problem{Key: key, Text: fmt.Sprintf(format, args...)})
	}
	if text := p.checkNames(voters); text != "" {
		wrong("voters", "%s", text)
	}
	areas, regions := p.Areas(), p.regions(voters)
	var outside []int
	for i, n := range p.Nodes {
		if areas[n.Region] == "" && slices.Contains(voters, n.Node) {
			outside = append(outside, i)
		}
	}
	if breaksTie := len(outside) == 1 && len(areas.Names()) == 2; !breaksTie && !grown {
		for _, i := range outside {
			wrong(fmt.Sprintf("nodes[%d].area", i), "is missing; give every voter an area, except for one at a third site if there are two areas")
		}
	}
	for _, area := range areas.Names() {
		in := slices.DeleteFunc(slices.Clone(regions), func(region string) bool { return areas[region] != area })
		if len(in) < placement.MinAreaRegions {
			wrong("nodes", "area %s needs voters in %d regions to survive the loss of one, and has them in %d", area, placement.MinAreaRegions, len(in))
		}
	}
	for i, o := range operators {
		if !grown && !slices.Contains(areas.Names(), o.Area) {
			wrong(fmt.Sprintf("operators[%d].area", i), "is %q; name the area that holds the brand's players: %s", o.Area, strings.Join(areas.Names(), ", "))
		}
	}
	return problems
}

// idleVoter returns a voter that would have no vote in a shard or in the registry, or "".
func (p Plan) idleVoter() string {
	idle := slices.Clone(p.MoreVoters)
	for shard := 1; shard <= p.Shards; shard++ {
		idle = slices.DeleteFunc(idle, func(node string) bool { return slices.Contains(p.voters(shard), node) })
	}
	if len(idle) == 0 {
		return ""
	}
	return idle[0]
}
