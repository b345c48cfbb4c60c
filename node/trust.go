package node

import (
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/trust"
	"github.com/edgereel/edgereel/node/membership"
)

func (n *Node) newTrust() *trust.Service {
	return &trust.Service{
		Store: n.keys, Registry: n.registry, Members: everyGroup{n.cluster}, Mesh: n.rpc, Apply: n.identity.apply, Fatal: n.fatal, Rand: n.opts.Rand, Logger: n.log,
		Follows: func() bool {
			return n.registryLog != nil && n.registryLog.Leader() != "" && slices.Contains(n.registryLog.Voters(), n.cfg.Node)
		},
	}
}

func (n *Node) startTrust() error {
	if err := n.trust.Prepare(n.ctx); err != nil {
		return err
	}
	n.runUntilClose("trust", n.trust.Run)
	return nil
}

// presumedVoters are the registry's as far as a node can tell without its log: the founders
// and the live voters that came later, but none that was revoked. The healthiest is first.
func (n *Node) presumedVoters() []string {
	voters, members := slices.Clone(n.cfg.Registry.Voters), n.members.Members()
	for _, m := range members {
		founder := slices.Contains(voters, m.Node) || slices.ContainsFunc(n.cfg.Shards, func(s config.Shard) bool { return slices.Contains(s.Voters, m.Node) })
		if !founder && !m.Self && m.State == membership.StateAlive && slices.Contains(m.Roles, string(config.RoleVoter)) {
			voters = append(voters, m.Node)
		}
	}
	return healthiestFirst(slices.DeleteFunc(voters, n.keys.View().Out), members)
}

// LastIndex is how far the longest log in a stopped node's data folder reaches.
func LastIndex(cfg config.Config) (last uint64, err error) {
	remains, err := Remains(cfg, 0)
	for _, r := range remains {
		last = max(last, r.LastIndex)
	}
	return last, err
}

// everyGroup treats all shards and the registry as one membership.
type everyGroup struct{ cluster *clusterService }

// groups has the registry last, as shard 0: its leader is the one that admits nodes.
func (g everyGroup) groups() (all []config.Shard) {
	ro := g.cluster.roster
	for _, s := range ro.cfg.Shards {
		all = append(all, config.Shard{ID: s.ID, Voters: ro.votersOf(s.ID, s.Voters)})
	}
	return append(all, config.Shard{Voters: ro.registryVoters()})
}

func (g everyGroup) Voters() (voters []string) {
	for _, group := range g.groups() {
		voters = append(voters, group.Voters...)
	}
	slices.Sort(voters)
	return slices.Compact(voters)
}

func (g everyGroup) Alive() (alive []config.Peer) {
	for _, m := range g.cluster.roster.members.Members() {
		if m.State == membership.StateAlive {
			alive = append(alive, config.Peer{Node: m.Node, Region: m.Region, Mesh: m.Mesh, Public: m.Public})
		}
	}
	return alive
}

func (g everyGroup) Admit(ctx context.Context, node, replaces string) (bool, error) {
	for _, group := range g.groups() {
		res, err := g.cluster.AddVoter(ctx, &edgereelv1.AddVoterRequest{Shard: group.ID, Node: node})
		if err == nil && res.GetVoter() && replaces != "" {
			_, err = g.cluster.RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: group.ID, Node: replaces})
		}
		if err != nil || !res.GetVoter() {
			return false, err
		}
	}
	return true, nil
}

// Expel asks every group, since the node may be a member that does not vote yet. Only a
// group in which it votes has to answer.
func (g everyGroup) Expel(ctx context.Context, node string) error {
	for _, group := range g.groups() {
		_, err := g.cluster.RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: group.ID, Node: node})
		if err != nil && slices.Contains(group.Voters, node) {
			return err
		}
	}
	return nil
}
