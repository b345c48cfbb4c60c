package restore

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
)

// spreadShards records the placement that a rebalance would reach, if the plan has more voters
// than a shard has replicas. It also replaces a placement with areas, whose regions the plan may lack.
func (r *run) spreadShards(context.Context) error {
	var oldAreas placement.Areas
	if recorded := r.registry.State().Placement(); recorded != nil {
		oldAreas = recorded.Areas
	}
	if len(r.plan.MoreVoters) == 0 && oldAreas == nil && r.plan.Areas() == nil {
		return nil
	}
	old, err := r.settings()
	if err != nil {
		return err
	}
	founders := r.plan.Voters(0)
	next := &placement.Placement{Cluster: r.plan.Cluster, Seq: 1, Registry: placement.Shard{Voters: founders}, Areas: r.plan.Areas()}
	if recorded := r.registry.State().Placement(); recorded != nil {
		next.Seq, next.LastShard = recorded.Seq+1, recorded.LastShard
	}
	for _, s := range old.Shards {
		next.Shards = append(next.Shards, placement.Shard{ID: s.ID, Home: s.Home, Voters: founders})
	}
	for _, s := range r.newest.Keys.Added {
		next.Shards = append(next.Shards, placement.Shard{ID: s.ID, Home: s.Home, Voters: founders, Slots: s.Slots})
	}
	var regions []string
	for _, n := range r.plan.Nodes {
		if slices.Contains(r.plan.AllVoters(), n.Node) {
			next.AddHost(n.Node, n.Region)
			isHome := slices.ContainsFunc(next.Shards, func(s placement.Shard) bool { return s.Home == n.Region })
			if thirdSite := len(next.Areas.Names()) > 1 && next.Areas[n.Region] == "" && !isHome; !thirdSite {
				regions = append(regions, n.Region)
			}
		}
	}
	keepAreasTogether(next, oldAreas, regions)
	rehome(next.Shards, func(s *placement.Shard) *string { return &s.Home }, regions)
	if r.placement, _, err = (placement.Planner{Founders: len(founders)}).Plan(next, placement.Goal{}); err != nil {
		return err
	}
	return r.registerPlacement(r.placement)
}

// keepAreasTogether gives the shards of each old area homes in one area of the new cluster, because
// a brand's player directory is in them. That is the area with the same name, or else the one with
// the fewest shards.
func keepAreasTogether(next *placement.Placement, old placement.Areas, regions []string) {
	if next.Areas == nil {
		return
	}
	members, load := map[string][]*placement.Shard{}, map[string]int{}
	for i, s := range next.Shards {
		members[old[s.Home]] = append(members[old[s.Home]], &next.Shards[i])
		load[old[s.Home]]++
	}
	for _, area := range old.Names() {
		target := area
		if !slices.Contains(next.Areas.Names(), area) {
			target = slices.MinFunc(next.Areas.Names(), func(a, b string) int { return load[a] - load[b] })
			load[target] += len(members[area])
		}
		near := slices.DeleteFunc(slices.Clone(regions), func(region string) bool { return next.Areas[region] != target })
		rehome(members[area], func(s **placement.Shard) *string { return &(*s).Home }, near)
	}
}

// membersOf returns the nodes that get a replica of a group. Every voter has the registry.
func (r *run) membersOf(group uint32) (voters, nonVoters []string) {
	if r.area != nil { // its voters get the registry when they are admitted
		return r.area.shardVoters[group], nil
	}
	if r.placement == nil {
		return r.plan.Voters(0), nil
	}
	if registry := r.placement.Registry; group == replica.RegistryGroup {
		return registry.Voters, slices.DeleteFunc(r.plan.AllVoters(), registry.Votes)
	}
	return r.placement.Group(group).Voters, nil
}

// withNonVoters adds members to the Raft configuration of the snapshots that it creates.
type withNonVoters struct {
	raft.SnapshotStore

	nodes []string
}

func (w withNonVoters) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, t raft.Transport) (raft.SnapshotSink, error) {
	for _, node := range w.nodes {
		members.Servers = append(members.Servers, raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(node), Address: raft.ServerAddress(node)})
	}
	return w.SnapshotStore.Create(version, index, term, members, membersIndex, t)
}
