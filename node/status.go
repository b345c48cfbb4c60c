package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
)

// Status tells what this node knows of the cluster.
func (c *clusterService) Status(context.Context, *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	res := &edgereelv1.StatusResponse{Cluster: c.cfg.Cluster, Node: c.cfg.Node, Region: c.cfg.Region, Version: Build(), Held: c.hold.held()}
	for _, m := range c.roster.members.Members() {
		res.Members = append(res.Members, &edgereelv1.Member{
			Node: m.Node, Region: m.Region, Roles: m.Roles, State: string(m.State), ApiAddress: m.Public, MeshAddress: m.Mesh,
			Leads: m.Leads, LoadPercent: m.LoadPercent, RoundTripUs: uint32(m.RTT.Microseconds()), Version: m.Build,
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
	return res, nil
}

// watchHealth says when this node can serve: every shard it votes in has a
// leader and this replica has caught up with what it knows to be committed.
// Being alive never depends on a quorum.
func (n *Node) watchHealth() {
	for _, s := range n.cfg.Votes() {
		r := n.replicas[s.ID]
		n.tel.Health.Ready.Check(fmt.Sprintf("shard %d", s.ID), func() error {
			if n.roster.isOut(s.ID) {
				return errors.New(n.roster.trouble(s.ID))
			}
			return unready(r.group.Status())
		})
	}
	n.tel.Health.Started()
}

// unready says what keeps a replica from serving. It measures by the end of the log:
// after a start nobody has said yet how much of it is committed, and a replica that has
// to apply it all gives no vote meanwhile.
func unready(st consensus.Status) error {
	switch {
	case st.Leader == "":
		return errors.New("no leader is known")
	case st.Head.Epoch == 0:
		return errors.New("the shard is not founded yet")
	case st.LastIndex > st.AppliedIndex+maxReadyLag:
		return fmt.Errorf("%d entries behind", st.LastIndex-st.AppliedIndex)
	}
	return nil
}

// maxReadyLag is how many entries a ready replica may be behind.
const maxReadyLag = 1000
