package rebalance

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

const maxPause = time.Hour

// GetPlacement returns the placement, the progress of the latest plan, and where the
// request's candidate would vote.
func (s *Service) GetPlacement(ctx context.Context, req *edgereelv1.GetPlacementRequest) (*edgereelv1.GetPlacementResponse, error) {
	leader, err := s.ask(ctx, cmp.Or(s.roster.Registry.Leader(), s.node), request{Op: opRecord})
	s.learn(leader.Record)
	if err != nil || !leader.Leads {
		leader.Waiting = "the registry has no leader"
	}
	p := s.current()
	res := &edgereelv1.GetPlacementResponse{
		Placement: placementMessage(p), PlanId: p.Plan.ID, Moves: moveMessages(p.Plan.Moves), MovesDone: uint32(p.Plan.Done), Canceled: p.Plan.Canceled,
	}
	if p.Plan.Running() {
		res.WaitingFor = leader.Waiting
	}
	if c := req.GetCandidate(); c != nil {
		res.CandidateGroups, err = s.groupsFor(p, placement.Candidate{Node: c.GetNode(), Region: c.GetRegion(), Replaces: c.GetReplaces(), Shards: c.GetShards()})
		if err != nil {
			return nil, err
		}
	}
	return res, nil
}

// PlanRebalance returns the moves that would reach a goal.
func (s *Service) PlanRebalance(ctx context.Context, req *edgereelv1.PlanRebalanceRequest) (*edgereelv1.PlanRebalanceResponse, error) {
	if err := s.refresh(ctx); err != nil {
		return nil, err
	}
	before := s.now().Clone()
	after, err := s.plan(ctx, before, req.GetGoal())
	if err != nil {
		return nil, err
	}
	return &edgereelv1.PlanRebalanceResponse{
		PlanId: after.Plan.ID, Moves: moveMessages(after.Plan.Moves), Before: placementMessage(before), After: placementMessage(after),
	}, nil
}

// Rebalance records a plan, which the registry's leader then carries out.
func (s *Service) Rebalance(ctx context.Context, req *edgereelv1.RebalanceRequest) (*edgereelv1.RebalanceResponse, error) {
	if req.GetPlanId() == "" || req.GetPauseMs() < 0 || req.GetPauseMs() > maxPause.Milliseconds() {
		return nil, api.Refuse("invalid", "a rebalance needs the plan_id from PlanRebalance, and a pause of at most an hour")
	}
	return &edgereelv1.RebalanceResponse{}, s.change(ctx, "rebalance started", "plan "+req.GetPlanId(), func(p *placement.Placement) error {
		if p.Plan.ID == req.GetPlanId() {
			return nil
		}
		after, err := s.plan(ctx, p, req.GetGoal())
		if err != nil {
			return err
		}
		if after.Plan.ID != req.GetPlanId() {
			return api.RefuseWithHint("stale", "Review the new plan.", "the cluster has changed since the plan was made")
		}
		p.Hosts, p.Areas, p.Plan = after.Hosts, after.Areas, after.Plan
		p.Plan.PauseMS = req.GetPauseMs()
		return nil
	})
}

// CancelRebalance drops the moves that remain.
func (s *Service) CancelRebalance(ctx context.Context, _ *edgereelv1.CancelRebalanceRequest) (*edgereelv1.CancelRebalanceResponse, error) {
	return &edgereelv1.CancelRebalanceResponse{}, s.change(ctx, "", "", func(p *placement.Placement) error {
		p.Plan.Cancel()
		return nil
	})
}

// plan updates p with the groups' actual voters, and returns the placement that meets a
// goal, with the plan that leads there.
func (s *Service) plan(ctx context.Context, p *placement.Placement, asked *edgereelv1.RebalanceGoal) (*placement.Placement, error) {
	if max(len(asked.GetDrain()), len(asked.GetUndrain()), len(asked.GetHomes()), len(asked.GetAddShards())) > wallet.Slots {
		return nil, api.Refuse("invalid", "each list of a goal may have at most %d entries", wallet.Slots)
	}
	if p.Plan.Running() {
		return nil, api.RefuseWithHint("stale", "Follow it with edgereel cluster rebalance, or stop it with --cancel.", "a rebalance is in progress")
	}
	planner, err := s.survey(ctx, p)
	if err != nil {
		return nil, err
	}
	goal := placement.Goal{
		Drain: asked.GetDrain(), Undrain: asked.GetUndrain(), AddShards: asked.GetAddShards(), Replicas: int(asked.GetReplicas()), Homes: map[uint32]string{},
	}
	for _, h := range asked.GetHomes() {
		goal.Homes[h.GetShard()] = h.GetRegion()
	}
	if goal.Areas, err = s.areasOf(ctx, asked.GetAreas()); err != nil {
		return nil, err
	}
	after, moves, err := planner.Plan(p, goal)
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	for _, h := range after.Hosts {
		if !h.Drained && !s.Cluster.History.Up(h.Node) {
			return nil, api.RefuseWithHint("invalid", "Start it, or move its shards away with --drain.", "%s is down", h.Node)
		}
	}
	if err := s.CheckBackup(ctx, p, after); err != nil {
		return nil, api.RefuseWithHint("invalid", backupHint, "%s", err)
	}
	text := fmt.Append(nil, p.Seq, after.Hosts, moves)
	if after.Areas != nil {
		text = fmt.Append(text, after.Areas)
	}
	sum := sha256.Sum256(text)
	after.Plan = placement.Plan{ID: hex.EncodeToString(sum[:6]), Moves: moves}
	return after, nil
}

// survey sets the voters and hosts of p to those that the groups' leaders report, and
// returns a planner for them.
func (s *Service) survey(ctx context.Context, p *placement.Placement) (placement.Planner, error) {
	planner, groups := s.Planner, p.Groups()
	found, errs := make([]response, len(groups)), make([]error, len(groups))
	var calls sync.WaitGroup
	for i, g := range groups {
		calls.Go(func() { found[i], errs[i] = s.askLeader(ctx, request{Op: opMembers, Group: g.ID}) })
	}
	calls.Wait()
	if err := cmp.Or(errs...); err != nil {
		return planner, api.Refuse("no_leader", "%s", err)
	}
	for i, g := range groups {
		p.Group(g.ID).Voters, p.Group(g.ID).Joining = found[i].Voters, nil
	}
	p.Cluster = s.Cluster.Config.Cluster
	s.addVotersAsHosts(p)
	registry := found[len(found)-1]
	for _, h := range slices.Clone(p.Hosts) {
		switch {
		case registry.lists(h.Node):
		case len(p.HeldBy(h.Node)) == 0:
			p.RemoveHost(h.Node)
		default:
			planner.OutsideRegistry = append(planner.OutsideRegistry, h.Node)
		}
	}
	return planner, nil
}

func (s *Service) addVotersAsHosts(p *placement.Placement) {
	for _, g := range p.Groups() {
		for _, node := range g.Voters {
			p.AddHost(node, s.roster.RegionOf(node))
		}
	}
}

func placementMessage(p *placement.Placement) *edgereelv1.Placement {
	m := &edgereelv1.Placement{Seq: p.Seq, RegistryVoters: p.Registry.Voters}
	for _, s := range p.Shards {
		m.Shards = append(m.Shards, &edgereelv1.ShardPlacement{Shard: s.ID, HomeRegion: s.Home, Voters: s.Voters, Joining: s.Joining})
	}
	for _, h := range p.Hosts {
		m.Hosts = append(m.Hosts, &edgereelv1.PlacementHost{Node: h.Node, Region: h.Region, Drained: h.Drained, Area: p.Areas[h.Region]})
	}
	return m
}

func moveMessages(moves []placement.Move) (all []*edgereelv1.ShardMove) {
	for _, m := range moves {
		all = append(all, &edgereelv1.ShardMove{Shard: m.Shard, From: m.From, To: m.To, HomeRegion: m.Home, CreateOn: m.CreateOn})
	}
	return all
}
