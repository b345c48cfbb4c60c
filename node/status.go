package node

import (
	"cmp"
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Status tells what this node knows of the cluster.
func (c *clusterService) Status(_ context.Context, req *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	res := &edgereelv1.StatusResponse{Cluster: c.cfg.Cluster, Node: c.cfg.Node, Region: c.cfg.Region, Version: Build(), Held: c.hold.held()}
	for _, m := range c.roster.members.Members() {
		res.Members = append(res.Members, &edgereelv1.Member{
			Node: m.Node, Region: m.Region, Roles: m.Roles, State: string(m.State), ApiAddress: m.Public, MeshAddress: m.Mesh,
			Leads: m.Leads, LoadPercent: m.LoadPercent, RoundTripUs: uint32(m.RTT.Microseconds()), Version: m.Build, Draining: &m.Draining,
		})
	}
	for _, s := range c.cfg.Votes() {
		st := c.roster.replicas[s.ID].group.Status()
		res.Shards = append(res.Shards, &edgereelv1.ShardStatus{
			Shard: st.Shard, HomeRegion: s.Home, Leader: st.Leader, Term: st.Term, AppliedIndex: st.AppliedIndex,
			LastIndex: st.LastIndex, ShardSeq: st.Head.Seq, Lag: st.CommitIndex - min(st.AppliedIndex, st.CommitIndex), Voters: st.Voters,
			Trouble: cmp.Or(c.roster.trouble(s.ID), unread(c.roster.replicas[s.ID].journal)),
		})
	}
	for _, m := range c.releases.Status() {
		status := &edgereelv1.ModuleStatus{Digest: m.Digest.String(), Loaded: m.Loaded, Trouble: m.Trouble}
		if !m.Verified.IsZero() {
			status.VerifiedAtMs = m.Verified.UnixMilli()
		}
		res.Modules = append(res.Modules, status)
	}
	res.Registry = &edgereelv1.RegistryStatus{
		Voters: c.roster.registryVoters(), Leader: c.roster.registry.Leader(), RegistrySeq: c.roster.registry.State().Seq(),
	}
	for _, s := range c.cfg.Shards {
		res.ShardIds = append(res.ShardIds, s.ID)
	}
	res.RevokedNodes = c.keys.View().RevokedNodes()
	if req.GetWithMetrics() {
		var err error
		if res.Metrics, err = c.metrics(); err != nil {
			return nil, err
		}
	}
	return res, nil
}
