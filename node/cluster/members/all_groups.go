package members

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// AllGroups lets TrustService change the members of all shards and the registry
// together.
type AllGroups struct{ Service *Service }

// groups returns all groups with their voters. The registry (shard 0) is last, because
// its leader coordinates the admission of nodes.
func (g AllGroups) groups() (all []config.Shard) {
	ro := g.Service.Roster
	for _, s := range ro.Placement.Now().Shards {
		all = append(all, config.Shard{ID: s.ID, Voters: ro.VotersOf(s.ID, s.Voters)})
	}
	return append(all, config.Shard{Voters: ro.RegistryVoters()})
}

// Voters returns the nodes that vote in at least one group, and the hosts that may be
// given a vote at any time.
func (g AllGroups) Voters() (nodes []string) {
	for _, group := range g.groups() {
		nodes = append(nodes, group.Voters...)
	}
	for _, h := range g.Service.Roster.Placement.Now().Hosts {
		nodes = append(nodes, h.Node)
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

// CheckVotes returns an error if an invited voter would give its region the quorum of a group.
func (g AllGroups) CheckVotes(ctx context.Context, node, region, replaces string) error {
	return g.Service.Placer.CheckCandidate(ctx, placement.Candidate{Node: node, Region: region, Replaces: replaces})
}

// Admit adds a node to its Raft groups, and reports whether it now votes in all of
// them. It returns false instead of waiting for the node to catch up. The replaces
// argument optionally names a voter to remove from each group.
func (g AllGroups) Admit(ctx context.Context, node, replaces string) (bool, error) {
	groups, err := g.groupsFor(ctx, node, replaces)
	if err != nil {
		return false, err
	}
	change := voters.Changer{Cluster: anyRegion{g.Service}}
	for _, group := range groups {
		if _, err := change.Add(ctx, group, node, replaces); errors.Is(err, voters.ErrCatchingUp) {
			return false, nil
		} else if err != nil {
			return false, err
		}
	}
	if g.Service.Roster.Placement.Now().Host(replaces) != nil { // it was a non-voter in the registry
		_, err = change.Remove(ctx, voters.Registry, replaces)
	}
	return err == nil, err
}

// groupsFor returns the groups in which an invited voter belongs. Until a placement is
// recorded, that is all of them, unless the cluster has areas.
func (g AllGroups) groupsFor(ctx context.Context, node, replaces string) ([]uint32, error) {
	if p := g.Service.Roster.Placement.Now(); !p.Recorded() && p.Areas == nil {
		return append(p.ShardIDs(), voters.Registry), nil
	}
	return g.Service.Placer.AddHost(ctx, node, replaces)
}

// RecordPlacement makes voters that join from now on start without shards.
func (g AllGroups) RecordPlacement(ctx context.Context) error { return g.Service.Placer.Record(ctx) }

// Expel removes a node from all Raft groups. It ignores errors from groups in which
// the node is not a voter, unless the placement would go on listing it.
func (g AllGroups) Expel(ctx context.Context, node string) error {
	change := voters.Changer{Cluster: anyRegion{g.Service}}
	// Every retry asks these groups again. One after another, their distant leaders would use up
	// the caller's time on each attempt.
	var nonVoting sync.WaitGroup
	defer nonVoting.Wait()
	for _, group := range g.groups() {
		if group.ID == voters.Registry {
			nonVoting.Wait() // the registry stays last
		}
		p := g.Service.Roster.Placement.Now()
		placed := p.Recorded() && p.Group(group.ID) != nil && p.Group(group.ID).Votes(node) || group.ID == voters.Registry && p.Host(node) != nil
		if !placed && !slices.Contains(group.Voters, node) {
			nonVoting.Go(func() { _ = change.RemoveNonVoter(ctx, group.ID, node) })
		} else if _, err := change.Remove(ctx, group.ID, node); err != nil {
			return err
		}
	}
	return nil
}
