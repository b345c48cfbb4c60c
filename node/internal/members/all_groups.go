package members

import (
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/internal/voters"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/membership"
)

// AllGroups lets TrustService change the members of all shards and the registry
// together.
type AllGroups struct{ Service *Service }

// groups returns all groups with their voters. The registry (shard 0) is last, because
// its leader coordinates the admission of nodes.
func (g AllGroups) groups() (all []config.Shard) {
	ro := g.Service.Roster
	for _, s := range ro.Config.Shards {
		all = append(all, config.Shard{ID: s.ID, Voters: ro.VotersOf(s.ID, s.Voters)})
	}
	return append(all, config.Shard{Voters: ro.RegistryVoters()})
}

// Voters returns the nodes that vote in at least one group.
func (g AllGroups) Voters() (nodes []string) {
	for _, group := range g.groups() {
		nodes = append(nodes, group.Voters...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Alive returns the nodes that gossip reports as alive, including this one.
func (g AllGroups) Alive() (alive []config.Peer) {
	for _, m := range g.Service.Roster.Gossip.Members() {
		if m.State == membership.StateAlive {
			alive = append(alive, config.Peer{Node: m.Node, Region: m.Region, Mesh: m.Mesh, Public: m.Public})
		}
	}
	return alive
}

// Admit adds a node to all Raft groups, and reports whether it now votes in all of
// them. It returns false instead of waiting for the node to catch up. The replaces
// argument optionally names a voter to remove from each group.
func (g AllGroups) Admit(ctx context.Context, node, replaces string) (bool, error) {
	change := voters.Changer{Cluster: g.Service}
	for _, group := range g.groups() {
		if _, err := change.Add(ctx, group.ID, node, replaces); errors.Is(err, voters.ErrCatchingUp) {
			return false, nil
		} else if err != nil {
			return false, err
		}
	}
	return true, nil
}

// Expel removes a node from all Raft groups. It ignores errors from groups in which
// the node is not a voter.
func (g AllGroups) Expel(ctx context.Context, node string) error {
	change := voters.Changer{Cluster: g.Service}
	for _, group := range g.groups() {
		if !slices.Contains(group.Voters, node) {
			_ = change.RemoveNonVoter(ctx, group.ID, node)
		} else if _, err := change.Remove(ctx, group.ID, node); err != nil {
			return err
		}
	}
	return nil
}
