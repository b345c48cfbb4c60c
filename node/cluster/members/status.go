package members

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// Status returns this node's view of the cluster.
func (s *Service) Status(ctx context.Context, req *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	res := &edgereelv1.StatusResponse{Cluster: s.Config.Cluster, Node: s.Config.Node, Region: s.Config.Region, Version: s.Build, Held: s.Hold.held()}
	res.Approvals, res.ApprovalsUnchosen = config.ApprovalsByName, s.Hold.ApprovalsUnchosen()
	if s.Roster.Registry.State().RequiresTokens() {
		res.Approvals = config.ApprovalsByToken
	}
	for _, m := range s.Roster.Gossip.Members() {
		if !s.Roster.Trusts(m.Node) {
			m.Leads, m.Roles = nil, []string{string(config.RoleEdge)} // commands send tokens by these roles
		}
		res.Members = append(res.Members, &edgereelv1.Member{
			Node: m.Node, Region: m.Region, Roles: m.Roles, State: string(m.State), ApiAddress: m.Public, MeshAddress: m.Mesh,
			Leads: m.Leads, LoadPercent: m.LoadPercent, RoundTripUs: uint32(m.RTT.Microseconds()), Version: m.Build, Draining: &m.Draining,
			Area: s.Roster.Placement.Now().Areas[m.Region],
		})
	}
	shards := s.Roster.Placement.Now()
	for _, shard := range shards.Serving() {
		r := s.Roster.Replicas.Get(shard.ID)
		if r == nil {
			continue
		}
		var load *edgereelv1.ShardLoad
		if gateway.AuditedOperator(ctx) == "" { // the load counts the wallets of all operators
			load = s.Load(shard.ID)
		}
		st := r.Group.Status()
		res.Shards = append(res.Shards, &edgereelv1.ShardStatus{
			Shard: st.Shard, HomeRegion: shard.Home, Leader: st.Leader, Term: st.Term, AppliedIndex: st.AppliedIndex,
			LastIndex: st.LastIndex, ShardSeq: st.Head.Seq, Lag: st.CommitIndex - min(st.AppliedIndex, st.CommitIndex), Voters: st.Voters,
			Trouble: s.Roster.Trouble(shard.ID), Load: load, Health: s.verdict(shard.ID, st.Leader, st.Voters),
		})
		s.History.Describe(res.Shards[len(res.Shards)-1], r.Journal)
	}
	for _, m := range s.Releases.Status() {
		status := &edgereelv1.ModuleStatus{Digest: m.Digest.String(), Loaded: m.Loaded, Trouble: m.Trouble}
		if !m.Verified.IsZero() {
			status.VerifiedAtMs = m.Verified.UnixMilli()
		}
		res.Modules = append(res.Modules, status)
	}
	res.Registry = &edgereelv1.RegistryStatus{
		Voters: s.Roster.RegistryVoters(), Leader: s.Roster.Registry.Leader(), RegistrySeq: s.Roster.Registry.State().Seq(),
	}
	res.Registry.Health = s.verdict(0, res.GetRegistry().GetLeader(), res.GetRegistry().GetVoters())
	for _, r := range s.NotReady() {
		res.NotReady = append(res.NotReady, r.Name+": "+r.Reason)
	}
	res.Digests = s.Digests()
	if s.Config.Browser.Address != "" {
		res.BrowserUrl = s.Config.Self().Browser
	}
	if gateway.AuditedOperator(ctx) == "" { // the links carry the traffic of all operators
		res.Links = s.Links()
	}
	res.VersionFromSource, res.DrawAlgorithm = true, uint32(s.DrawAlgorithm())
	if res.GetDrawAlgorithm() != 0 {
		// The commands of v0.8.0 also read LaterCapRule.
		if res.CapRule = uint32(s.Roster.Registry.State().CapRule()); res.GetCapRule() > wallet.CapRuleShard {
			res.LaterCapRule = res.GetCapRule()
		}
	}
	res.ShardIds = shards.ServingIDs()
	if res.Areas = describeAreas(shards); len(res.GetAreas()) > 0 {
		res.Directories = describeDirectories(shards, s.Config.Operators, s.Roster.Registry.State().Operators(), gateway.AuditedOperator(ctx))
	}
	res.RevokedNodes = s.Keys.View().RevokedNodes()
	if req.GetWithMetrics() {
		var err error
		if res.Metrics, err = s.Metrics(); err != nil {
			return nil, err
		}
	}
	return res, nil
}

func (s *Service) verdict(group uint32, leader string, voters []string) *edgereelv1.GroupHealth {
	if leader != s.Config.Node {
		return nil
	}
	return s.Verdict(group, voters)
}

// InService reports whether this node's replica of a shard should be complete.
func (ro *Roster) InService(shard uint32) bool {
	return ro.Placement.Now().InService(shard, ro.Config.Node)
}

// Shards returns the shards that can have wallets.
func (ro *Roster) Shards() []placement.Shard { return ro.Placement.Now().Serving() }
