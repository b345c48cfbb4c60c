package members

import (
	"log/slog"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
)

// RosterConfig lists the sources of a Roster.
type RosterConfig struct {
	Config      *config.Config
	Placement   *placement.View
	Gossip      *membership.Membership
	Replicas    *replica.Set
	Registry    *registry.Service
	RegistryLog *plain.Group // nil if this node has no replica of the registry
	// Trusts reports whether a node has the rights of a voter.
	Trusts func(node string) bool
	Log    *slog.Logger
}

// Roster reports the leader and the voters of each group. It prefers this node's replicas,
// then gossip, then the configuration. It also gossips which shards this node stores and
// leads. mu guards the fields below it.
type Roster struct {
	RosterConfig

	mu  sync.Mutex
	led map[uint32]bool
	// stopped marks the shards whose local replica has diverged. troubles holds each
	// replica's problem description for the cluster status.
	stopped  map[uint32]bool
	troubles map[uint32]string
}

// NewRoster returns a roster in which all local replicas are healthy.
func NewRoster(cfg RosterConfig) *Roster {
	return &Roster{RosterConfig: cfg, led: map[uint32]bool{}, stopped: map[uint32]bool{}, troubles: map[uint32]string{}}
}

// TrustedMembers returns what gossip says about the nodes that have the rights of a
// voter. Any node can claim in gossip to vote or lead, so nothing may be sent to or taken
// from a node for that reason alone.
func TrustedMembers(gossip *membership.Membership, trusts func(node string) bool) []membership.Member {
	return slices.DeleteFunc(gossip.Members(), func(m membership.Member) bool { return !trusts(m.Node) })
}

// RaftVoters returns the voters in the configurations of this node's replicas.
func (ro *Roster) RaftVoters() (voters []string) {
	if ro.RegistryLog != nil {
		voters = ro.RegistryLog.Voters()
	}
	for _, r := range ro.Replicas.All() {
		voters = append(voters, r.Group.Voters()...)
	}
	slices.Sort(voters)
	return slices.Compact(voters)
}

// RelayTargets returns the voters to which an edge relays calls, the healthiest first.
// If gossip knows no live voter, it returns the presumed ones.
func (ro *Roster) RelayTargets() []string {
	var voters []string
	members := TrustedMembers(ro.Gossip, ro.Trusts)
	for _, m := range members {
		if !m.Self && m.State == membership.StateAlive && slices.Contains(m.Roles, string(config.RoleVoter)) {
			voters = append(voters, m.Node)
		}
	}
	if len(voters) == 0 {
		return slices.Clone(ro.Registry.Presumed())
	}
	return healthiestFirst(voters, members)
}

// LeaderOf returns the leader of a group, or "" if this node knows none.
func (ro *Roster) LeaderOf(shard uint32) string {
	if shard == 0 {
		return ro.Registry.Leader()
	}
	if r := ro.Replicas.Get(shard); r != nil {
		if at := r.Group.Leader(); at != "" {
			return at
		}
	}
	return ro.GossipedLeader(shard)
}

// GossipedLeader returns a live node that claims in gossip to lead a shard, or "". The
// claim may be out of date.
func (ro *Roster) GossipedLeader(shard uint32) string {
	for _, m := range TrustedMembers(ro.Gossip, ro.Trusts) {
		if m.State == membership.StateAlive && slices.Contains(m.Leads, shard) {
			return m.Node
		}
	}
	return ""
}

// VotersOf returns the voters of a shard from the first of these sources that lists
// some:
//   - the local replica, unless it has diverged or is placed elsewhere;
//   - the recorded placement, sorted with the healthiest first;
//   - the live nodes that announce a replica in gossip, sorted with the healthiest
//     first;
//   - the configured list that the caller passes.
func (ro *Roster) VotersOf(shard uint32, configured []string) []string {
	if r := ro.Replicas.Get(shard); r != nil && !ro.IsStopped(shard) && ro.placedHere(shard) {
		if voters := r.Group.Voters(); len(voters) > 0 {
			return voters
		}
	}
	members := TrustedMembers(ro.Gossip, ro.Trusts)
	var keepers []string
	if p := ro.Placement.Now(); p.Recorded() && p.Group(shard) != nil {
		return healthiestFirst(slices.Clone(p.Group(shard).Voters), members)
	}
	for _, m := range members {
		if m.State == membership.StateAlive && slices.Contains(m.Keeps, shard) {
			keepers = append(keepers, m.Node)
		}
	}
	if len(keepers) > 0 {
		return healthiestFirst(keepers, members)
	}
	return slices.DeleteFunc(slices.Clone(configured), func(node string) bool { return !ro.Trusts(node) })
}

// RegistryVoters returns the registry's voters as far as this node knows them.
func (ro *Roster) RegistryVoters() []string {
	if ro.RegistryLog != nil {
		if voters := ro.RegistryLog.Voters(); len(voters) > 0 {
			return voters
		}
	}
	return ro.Registry.Presumed()
}

// FollowsRegistry reports whether this node's replica of the registry is a member of its
// group and knows the leader.
func (ro *Roster) FollowsRegistry() bool {
	return ro.RegistryLog != nil && ro.RegistryLog.Leader() != "" && ro.RegistryLog.Members().Lists(ro.Config.Node)
}

// Votes reports whether this node's replica of a shard votes. Otherwise the shard is moving
// to or from this node, and the replica may not know the current voters and leader.
func (ro *Roster) Votes(shard uint32) bool {
	r := ro.Replicas.Get(shard)
	return r != nil && ro.placedHere(shard) && slices.Contains(r.Group.Voters(), ro.Config.Node)
}

// placedHere returns false if a recorded placement gives this node no vote in a shard.
func (ro *Roster) placedHere(shard uint32) bool {
	p := ro.Placement.Now()
	s := p.Group(shard)
	return !p.Recorded() || s != nil && s.Votes(ro.Config.Node)
}

// MembersOf returns the handle that changes a local group's members, and its voters.
func (ro *Roster) MembersOf(shard uint32) (*consensus.Members, func() []string, error) {
	switch r := ro.Replicas.Get(shard); {
	case shard == 0 && ro.RegistryLog != nil:
		return ro.RegistryLog.Members(), ro.RegistryLog.Voters, nil
	case r != nil:
		return r.Group.Members(), r.Group.Voters, nil
	}
	return nil, nil, api.Refuse("not_leader", "this node has no replica of the group")
}

// AlivePeers lists the other nodes that are alive and have the rights of a voter, the
// healthiest first.
func (ro *Roster) AlivePeers() []string {
	var alive []string
	members := TrustedMembers(ro.Gossip, ro.Trusts)
	for _, m := range members {
		if !m.Self && m.State == membership.StateAlive {
			alive = append(alive, m.Node)
		}
	}
	return healthiestFirst(alive, members)
}

// HomeOf returns a function that picks a shard's preferred leader from its voters in
// the home region. It prefers this node, so that leadership does not move within the
// region.
func (ro *Roster) HomeOf(shard uint32) func(voters []string) string {
	return func(voters []string) string {
		home, s := "", ro.Placement.Now().Group(shard)
		for _, v := range voters {
			switch {
			case s == nil || ro.RegionOf(v) != s.Home:
			case v == ro.Config.Node:
				return v
			case home == "":
				home = v
			}
		}
		return home
	}
}

// RegionOf returns a node's region from the placement, the configuration or gossip.
func (ro *Roster) RegionOf(node string) string {
	if region := ro.Placement.Now().RegionOf(node); region != "" {
		return region
	}
	if p, ok := ro.Config.Peer(node); ok {
		return p.Region
	}
	m, _ := ro.Gossip.Member(node)
	return m.Region
}

// SetLeading records whether this node leads a shard, and gossips the new list.
func (ro *Roster) SetLeading(shard uint32, leads bool) {
	ro.mu.Lock()
	ro.led[shard] = leads
	ro.mu.Unlock()
	// The list is read within the update, so that an older list cannot replace a newer one.
	if err := ro.Gossip.UpdateMeta(func(s *membership.Status) { s.Leads = ro.ledShards() }); err != nil {
		ro.Log.Warn("could not gossip which shards this node leads", "error", err)
	}
}

func (ro *Roster) ledShards() (led []uint32) {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	for id, yes := range ro.led {
		if yes {
			led = append(led, id)
		}
	}
	slices.Sort(led)
	return led
}

// healthyShards returns the shards that are placed on this node, unless the replica has diverged.
func (ro *Roster) healthyShards() (shards []uint32) {
	for _, s := range ro.Replicas.All() {
		if !ro.IsStopped(s.Shard) && ro.placedHere(s.Shard) {
			shards = append(shards, s.Shard)
		}
	}
	return shards
}

// SetTrouble records why this node's replica of a shard is not working.
func (ro *Roster) SetTrouble(shard uint32, text string) {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	ro.troubles[shard] = text
}

// Trouble describes why this node's replica of a shard is not working. It returns ""
// for a healthy replica.
func (ro *Roster) Trouble(shard uint32) string {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	return ro.troubles[shard]
}

// IsStopped reports whether this node's replica of a shard has stopped because of a
// divergence.
func (ro *Roster) IsStopped(shard uint32) bool {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	return ro.stopped[shard]
}

// MarkStopped records that this node's replica of a shard has stopped because of a
// divergence.
func (ro *Roster) MarkStopped(shard uint32) {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	ro.stopped[shard] = true
}

// Forget clears what was recorded about a replica that has been closed.
func (ro *Roster) Forget(shard uint32) {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	delete(ro.stopped, shard)
	delete(ro.troubles, shard)
}

// GossipReplicas announces the shards of which this node has a healthy replica.
func (ro *Roster) GossipReplicas() {
	if err := ro.Gossip.UpdateMeta(func(s *membership.Status) { s.Keeps = ro.healthyShards() }); err != nil {
		ro.Log.Warn("could not gossip which shards this node stores", "error", err)
	}
}

// PresumedVoters estimates the registry's voters for a node that has no replica of the
// registry. It returns the initial voters and the live voter nodes that joined later.
// If no initial voter is alive, it adds the other founders of a cluster with areas, which
// keep copies. Excluded nodes are omitted, and the healthiest nodes come first.
func PresumedVoters(cfg *config.Config, members []membership.Member, excluded func(node string) bool) []string {
	voters := slices.Clone(cfg.Registry.Voters)
	cutOff := placement.AreasOf(cfg.Peers) != nil && !slices.ContainsFunc(members, func(m membership.Member) bool {
		return m.State == membership.StateAlive && slices.Contains(voters, m.Node)
	})
	for _, m := range members {
		founder := slices.Contains(voters, m.Node) || !cutOff && slices.ContainsFunc(cfg.Shards, func(s config.Shard) bool { return slices.Contains(s.Voters, m.Node) })
		if !founder && !m.Self && m.State == membership.StateAlive && slices.Contains(m.Roles, string(config.RoleVoter)) {
			voters = append(voters, m.Node)
		}
	}
	return healthiestFirst(slices.DeleteFunc(voters, excluded), members)
}
