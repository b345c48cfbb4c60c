package rebalance

import (
	"context"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// This file refuses the membership changes that would make a group depend on one region.

const (
	joinHint    = "Use a node in another region. To give up a region, decommission its voters first."
	backupHint  = "Set backup.target to the same bucket or shared directory on every voter, and check with edgereel doctor that they can write to it."
	removalHint = "Move its votes away first, with edgereel cluster rebalance --drain."
)

// CheckCandidate returns an error unless a node may vote in all the groups that it would join.
func (s *Service) CheckCandidate(ctx context.Context, c placement.Candidate) error {
	_, err := s.groupsFor(s.latest(ctx), c)
	return err
}

// CheckJoin returns an error unless a node may vote in a group.
func (s *Service) CheckJoin(ctx context.Context, group uint32, node, replaces string) error {
	p := s.latest(ctx)
	if g := p.Group(group); g != nil {
		return s.checkJoin(p, *g, placement.Candidate{Node: node, Region: s.roster.RegionOf(node), Replaces: replaces})
	}
	return nil // the caller reports an unknown group
}

// CheckRemoval returns an error unless a node may leave a group. A node that is down may
// always leave, because that is the first step of its repair.
func (s *Service) CheckRemoval(ctx context.Context, group uint32, node string) error {
	if !s.Cluster.History.Up(node) {
		return nil
	}
	p := s.latest(ctx)
	if g := p.Group(group); g != nil {
		if err := p.CheckRemoval(*g, node); err != nil {
			return api.RefuseWithHint("invalid", removalHint, "without %s, %s", node, err)
		}
	}
	return nil
}

// groupsFor returns the groups in which a candidate should vote, or an error if it may not
// vote in one of them.
func (s *Service) groupsFor(p *placement.Placement, c placement.Candidate) ([]uint32, error) {
	for _, id := range c.Shards {
		if p.Group(id) == nil {
			return nil, api.RefuseWithHint("invalid", "List the shards with edgereel cluster status.", "there is no shard %d", id)
		}
	}
	groups := s.Planner.GroupsFor(p, c)
	for _, id := range groups {
		if err := s.checkJoin(p, *p.Group(id), c); err != nil {
			return nil, err
		}
	}
	return groups, nil
}

func (s *Service) checkJoin(p *placement.Placement, g placement.Shard, c placement.Candidate) error {
	if founded := s.now().Group(g.ID); !p.Recorded() && c.Replaces == "" && founded != nil && founded.Votes(c.Node) {
		return nil // a founder returns to the place that node.yaml gives it
	}
	if p.Host(c.Replaces) != nil && !s.Cluster.History.Up(c.Replaces) { // its region may be lost for good
		p = p.Clone()
		p.Host(c.Replaces).Drained = true
	}
	if err := p.CheckJoin(g, c); err != nil {
		return api.RefuseWithHint("invalid", joinHint, "with %s, %s", c.Node, err)
	}
	return nil
}

// latest is like current, but first learns of changes that other nodes have recorded.
func (s *Service) latest(ctx context.Context) *placement.Placement {
	if s.now().Recorded() {
		_ = s.refresh(ctx) // without the registry's leader, the change itself cannot be recorded
	}
	return s.current()
}

// current returns the recorded placement. If there is none, it describes the voters that the
// groups have now, which need not be the founders in node.yaml.
func (s *Service) current() *placement.Placement {
	p := s.now()
	if p.Recorded() {
		return p
	}
	p = p.Clone()
	p.Seq, p.Registry.Voters = 0, s.roster.RegistryVoters()
	for i, g := range p.Shards {
		p.Shards[i].Voters, p.Shards[i].Joining = s.roster.VotersOf(g.ID, g.Voters), nil
	}
	s.addVotersAsHosts(p)
	return p
}
