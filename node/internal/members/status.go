package members

import (
	"cmp"
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/internal/repair"
)

// Status tells what this node knows of the cluster.
func (c *Service) Status(_ context.Context, req *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	res := &edgereelv1.StatusResponse{Cluster: c.Config.Cluster, Node: c.Config.Node, Region: c.Config.Region, Version: c.Build, Held: c.Hold.held()}
	for _, m := range c.Roster.Gossip.Members() {
		res.Members = append(res.Members, &edgereelv1.Member{
			Node: m.Node, Region: m.Region, Roles: m.Roles, State: string(m.State), ApiAddress: m.Public, MeshAddress: m.Mesh,
			Leads: m.Leads, LoadPercent: m.LoadPercent, RoundTripUs: uint32(m.RTT.Microseconds()), Version: m.Build, Draining: &m.Draining,
		})
	}
	for _, s := range c.Config.Votes() {
		st := c.Roster.Replicas[s.ID].Group.Status()
		res.Shards = append(res.Shards, &edgereelv1.ShardStatus{
			Shard: st.Shard, HomeRegion: s.Home, Leader: st.Leader, Term: st.Term, AppliedIndex: st.AppliedIndex,
			LastIndex: st.LastIndex, ShardSeq: st.Head.Seq, Lag: st.CommitIndex - min(st.AppliedIndex, st.CommitIndex), Voters: st.Voters,
			Trouble: cmp.Or(c.Roster.Trouble(s.ID), repair.DescribeDamage(c.Roster.Replicas[s.ID].Journal)),
		})
	}
	for _, m := range c.Releases.Status() {
		status := &edgereelv1.ModuleStatus{Digest: m.Digest.String(), Loaded: m.Loaded, Trouble: m.Trouble}
		if !m.Verified.IsZero() {
			status.VerifiedAtMs = m.Verified.UnixMilli()
		}
		res.Modules = append(res.Modules, status)
	}
	res.Registry = &edgereelv1.RegistryStatus{
		Voters: c.Roster.RegistryVoters(), Leader: c.Roster.Registry.Leader(), RegistrySeq: c.Roster.Registry.State().Seq(),
	}
	for _, s := range c.Config.Shards {
		res.ShardIds = append(res.ShardIds, s.ID)
	}
	res.RevokedNodes = c.Keys.View().RevokedNodes()
	if req.GetWithMetrics() {
		var err error
		if res.Metrics, err = c.Metrics(); err != nil {
			return nil, err
		}
	}
	return res, nil
}
