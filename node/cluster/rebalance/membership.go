package rebalance

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// This file keeps the placement in step with membership changes that are not part of a
// plan. Such a change cancels a running plan, whose moves assume the previous voters.

var _ members.Placer = (*Service)(nil)

// Record stores the current voters as the placement, unless there is one already.
func (s *Service) Record(ctx context.Context) error {
	return s.change(ctx, "placement recorded", "", func(p *placement.Placement) (err error) {
		if !p.Recorded() {
			_, err = s.survey(ctx, p)
		}
		return err
	})
}

// Joining lets a node open a replica of a group.
func (s *Service) Joining(ctx context.Context, group uint32, node string) error {
	if err := s.Cluster.CheckVoter(node); err != nil {
		return err
	}
	if s.now().Host(node) == nil { // its replica of the registry gets updates only as a member
		res, err := s.ask(ctx, node, request{Op: opRecord})
		if res.HasRegistry {
			_, err = s.askLeader(ctx, request{Op: opAddNonVoter, Group: voters.Registry, Node: node})
		}
		if err != nil {
			return api.Refuse("unreachable", "%s", err)
		}
	}
	return s.change(ctx, "", "", func(p *placement.Placement) error {
		g := p.Group(group)
		if g == nil || g.Creating {
			return api.Refuse("no_leader", "shard %d does not exist, or is still being created", group)
		}
		if !g.Holds(node) {
			p.AddHost(node, s.roster.RegionOf(node))
			g.Join(node)
			p.Plan.Cancel()
		}
		return nil
	})
}

// Joined records that a node votes in a group.
func (s *Service) Joined(ctx context.Context, group uint32, node string) error {
	return s.change(ctx, "", "", func(p *placement.Placement) error {
		if g := p.Group(group); !g.Votes(node) {
			p.AddHost(node, s.roster.RegionOf(node))
			g.Promote(node)
			p.Plan.Cancel()
		}
		return nil
	})
}

// Left records that a node is not a member of a group. A node without shards that leaves
// the registry is no longer a host.
func (s *Service) Left(ctx context.Context, group uint32, node string) error {
	return s.change(ctx, "", "", func(p *placement.Placement) error {
		if g := p.Group(group); g != nil && g.Holds(node) {
			if !g.Creating { // its voters found it together, and canceling the plan drops it
				g.Remove(node)
			}
			p.Plan.Cancel()
		}
		if h := p.Host(node); h != nil && group == voters.Registry && !slices.ContainsFunc(p.Shards, func(g placement.Shard) bool { return g.Votes(node) && !g.Creating }) {
			if !h.Drained {
				p.Plan.Cancel()
			}
			p.RemoveHost(node)
		}
		return nil
	})
}

// AddHost makes an invited node a host and a non-voting member of the registry. It returns
// the groups in which the node should vote.
func (s *Service) AddHost(ctx context.Context, node, replaces string) (groups []uint32, err error) {
	if _, err := s.askLeader(ctx, request{Op: opAddNonVoter, Group: voters.Registry, Node: node}); err != nil {
		return nil, err
	}
	c := placement.Candidate{Node: node, Region: s.roster.RegionOf(node), Replaces: replaces}
	err = s.change(ctx, "", "", func(p *placement.Placement) error {
		p.AddCandidate(c)
		return nil
	})
	return s.Planner.GroupsFor(s.now(), c), err
}

// Rejoins returns the cluster for a [replica.Rejoiner]. A new replica gets a vote only where
// the placement gives the node one.
func (s *Service) Rejoins() replica.Cluster { return rejoins{s.Cluster, s} }

type rejoins struct {
	replica.Cluster
	service *Service
}

func (r rejoins) At(leader string) voters.Cluster { return rejoinAt{r.Cluster.At(leader), r.service} }

type rejoinAt struct {
	voters.Cluster
	service *Service
}

func (r rejoinAt) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	_ = r.service.refresh(ctx) // a shard must heal even while the registry has no leader
	p := r.service.now()
	if g := p.Group(req.GetShard()); !p.Recorded() || g != nil && g.Votes(req.GetNode()) {
		return r.Cluster.AddVoter(ctx, req)
	}
	_, err := r.service.askLeader(ctx, request{Op: opAddNonVoter, Group: req.GetShard(), Node: req.GetNode()})
	return &edgereelv1.AddVoterResponse{Voter: err == nil}, err // there is nothing more to wait for
}
