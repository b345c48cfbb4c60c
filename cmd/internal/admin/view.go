package admin

import (
	"cmp"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// View combines the status responses of several nodes. If they disagree, its methods
// use the most up-to-date response.
type View []*edgereelv1.StatusResponse

// Shards returns the status of each shard that has a responding replica, sorted by id.
// It prefers the replica with the highest term, then a replica that knows the leader,
// then the highest applied index.
func (v View) Shards() []*edgereelv1.ShardStatus {
	newest := map[uint32]*edgereelv1.ShardStatus{}
	for _, status := range v {
		for _, s := range status.GetShards() {
			known := newest[s.GetShard()]
			if known == nil || cmp.Or(
				cmp.Compare(s.GetTerm(), known.GetTerm()),
				cmp.Compare(s.GetLeader(), known.GetLeader()), // prefer a known leader to ""; a term never has two leaders
				cmp.Compare(s.GetAppliedIndex(), known.GetAppliedIndex()),
			) > 0 {
				newest[s.GetShard()] = s
			}
		}
	}
	return slices.SortedFunc(maps.Values(newest), func(a, b *edgereelv1.ShardStatus) int { return cmp.Compare(a.GetShard(), b.GetShard()) })
}

// Heads maps every known shard to the highest ledger sequence number that its replicas
// reported. The number is 0 if no replica responded.
func (v View) Heads() map[uint32]uint64 {
	heads := map[uint32]uint64{}
	for _, status := range v {
		for _, id := range status.GetShardIds() {
			if _, known := heads[id]; !known {
				heads[id] = 0
			}
		}
		for _, s := range status.GetShards() {
			heads[s.GetShard()] = max(heads[s.GetShard()], s.GetShardSeq())
		}
	}
	return heads
}

// Unseen returns the shards of which no replica responded, sorted by id.
func (v View) Unseen() []uint32 {
	unseen := v.Heads()
	for _, s := range v.Shards() {
		delete(unseen, s.GetShard())
	}
	return slices.Sorted(maps.Keys(unseen))
}

// Registry returns the state of the release registry, or nil if no node responded.
func (v View) Registry() *edgereelv1.RegistryStatus { return v.registrySource().GetRegistry() }

// registrySource returns the response with the highest registry sequence. Ties go to
// the leader and then to a voter, because other nodes may have a stale list of voters.
func (v View) registrySource() *edgereelv1.StatusResponse {
	if len(v) == 0 {
		return nil
	}
	rank := func(s *edgereelv1.StatusResponse) int {
		switch {
		case s.GetRegistry().GetLeader() == s.GetNode():
			return 2
		case slices.Contains(s.GetRegistry().GetVoters(), s.GetNode()):
			return 1
		}
		return 0
	}
	return slices.MaxFunc(v, func(a, b *edgereelv1.StatusResponse) int {
		return cmp.Or(cmp.Compare(a.GetRegistry().GetRegistrySeq(), b.GetRegistry().GetRegistrySeq()), cmp.Compare(rank(a), rank(b)))
	})
}

func (v View) voters() (names []string) {
	for _, g := range v.groups() {
		names = append(names, g.GetVoters()...)
	}
	return names
}

// Votes reports whether a node votes in a shard or in the registry.
func (v View) Votes(node string) bool { return slices.Contains(v.voters(), node) }

// MayVoteUnseen reports whether a voter that did not respond may hold a shard of which no replica
// responded. [View.Votes] cannot know the voters of such a shard.
func (v View) MayVoteUnseen(node string) bool {
	return v.Status(node) == nil && slices.Contains(v.Member(node).GetRoles(), "voter") && len(v.Unseen()) > 0
}

// revoked reports whether a node was revoked and is no longer a voter in any Raft
// group.
func (v View) revoked(node string) bool {
	return slices.Contains(v.registrySource().GetRevokedNodes(), node) && !v.Votes(node)
}

// Names returns the sorted names of all voters and of all nodes that gossip knows.
func (v View) Names() []string {
	names := v.voters()
	for _, status := range v {
		for _, m := range status.GetMembers() {
			names = append(names, m.GetNode())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Member returns a node's gossip membership entry. If the responses disagree, it
// prefers an entry in the "alive" state. It returns nil if no response lists the node.
func (v View) Member(node string) (found *edgereelv1.Member) {
	for _, status := range v {
		for _, m := range status.GetMembers() {
			if m.GetNode() == node && found.GetState() != "alive" {
				found = m
			}
		}
	}
	return found
}

// Draining reports whether a node is running and drained. It prefers the node's own
// status to what other nodes learned by gossip. known is false if no response lists
// the node.
func (v View) Draining(node string) (draining, known bool) {
	for _, status := range v {
		for _, m := range status.GetMembers() {
			if m.GetNode() == node && (!known || status.GetNode() == node) {
				draining, known = m.GetDraining() && m.GetState() == "alive", true
			}
		}
	}
	return draining, known
}

// groupsOf returns the Raft groups in which a node votes, with the registry last.
func (v View) groupsOf(node string) (groups []uint32) {
	for _, g := range v.groups() {
		if slices.Contains(g.GetVoters(), node) {
			groups = append(groups, g.GetShard())
		}
	}
	return groups
}

// groups returns [View.Shards], followed by the registry as shard 0.
func (v View) groups() []*edgereelv1.ShardStatus {
	return append(v.Shards(), &edgereelv1.ShardStatus{Leader: v.Registry().GetLeader(), Voters: v.Registry().GetVoters()})
}
