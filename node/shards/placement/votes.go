package placement

import (
	"fmt"
	"slices"
)

// This file decides where a vote may go outside of a rebalance.

// Candidate is a node that is about to become a voter.
type Candidate struct {
	Node, Region string
	// Replaces is the voter whose place it takes, or "".
	Replaces string
	// Shards are the shards that an administrator chose for it, if any.
	Shards []uint32
}

// AddCandidate makes a candidate a host. A replacement in a new region brings that region into
// the area of the voter that it replaces.
func (p *Placement) AddCandidate(c Candidate) {
	p.AddHost(c.Node, c.Region)
	p.Areas = p.Areas.with(c.Region, p.AreaOf(c.Replaces))
}

// Lacks reports whether a group is short of a voter that a host in the region could provide.
func (pl Planner) Lacks(p *Placement, g Shard, region string) bool {
	size := pl.size(g)
	return len(g.Voters) < size && p.allows(g, region) && p.countIn(region, g.Voters) < p.regionLimit(size)
}

// hasVacancy reports whether a group lacks a candidate's vote, even after the nodes that started
// to join before it have become voters.
func (pl Planner) hasVacancy(p *Placement, g Shard, c Candidate) bool {
	filled := Shard{Voters: slices.Concat(g.Voters, g.Joining)}
	return pl.Lacks(p, g, c.Region) && (g.Holds(c.Node) || pl.Lacks(p, filled, c.Region))
}

// GroupsFor returns the groups in which a candidate should vote, with the registry last:
// those of the node that it replaces, or else those that lack a voter. Until a placement is
// recorded, every voter of a cluster without areas belongs in all groups. The groups in which
// the candidate votes already are included, so that an interrupted join can be repeated.
func (pl Planner) GroupsFor(p *Placement, c Candidate) (groups []uint32) {
	p = p.Clone()
	p.AddCandidate(c)
	for _, g := range p.Groups() {
		vacant := c.Replaces == "" && pl.hasVacancy(p, g, c)
		belongs := vacant || g.Votes(c.Replaces) || g.Votes(c.Node) || !p.Recorded() && p.Areas == nil && len(c.Shards) == 0
		if slices.Contains(c.Shards, g.ID) || belongs && !g.Creating && (len(c.Shards) == 0 || g.ID == 0) {
			groups = append(groups, g.ID)
		}
	}
	return groups
}

// CheckJoin returns an error if a candidate is outside a shard's area, or if its vote would give its
// region the quorum of a group. A replacement is judged by its result, because the extra voter is temporary.
func (p *Placement) CheckJoin(g Shard, c Candidate) error {
	if g.Votes(c.Node) {
		return nil
	}
	p = p.Clone()
	if p.AddCandidate(c); !p.allows(g, c.Region) {
		return fmt.Errorf("%s would have a voter outside area %s, which does not include region %s", GroupName(g.ID), p.Areas[g.Home], c.Region)
	}
	return p.checkQuorum(g, append(without(g.Voters, c.Replaces), c.Node))
}

// CheckRemoval returns an error if removing a voter would give one region the quorum of a
// group that is in three or more regions. The voter's own region counts only if it has
// another host, so that a cluster can give up a region.
func (p *Placement) CheckRemoval(g Shard, node string) error {
	if p.countRegions(g.Voters) < 3 {
		return nil
	}
	p = p.Clone()
	if h := p.Host(node); h != nil {
		h.Drained = true
	}
	return p.checkQuorum(g, without(g.Voters, node))
}

// checkQuorum returns an error if a region would gain the quorum of a group that spans
// regions. It permits what a plan permits, so with hosts in only two regions, one of them
// may have the quorum.
func (p *Placement) checkQuorum(before Shard, after []string) error {
	for _, node := range after {
		region := p.RegionOf(node)
		votes := p.countIn(region, after)
		gains := 2*votes > len(after) && 2*p.countIn(region, before.Voters) <= len(before.Voters)
		if gains && region != "" && votes < len(after) && votes > p.hostsFor(before, nil).regionLimit(len(after)) {
			return fmt.Errorf("region %s would have %d of the %d votes of %s, which could then not survive the loss of that region",
				region, votes, len(after), GroupName(before.ID))
		}
	}
	return nil
}

func without(nodes []string, node string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(name string) bool { return name == node })
}
