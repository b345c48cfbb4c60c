package node

import (
	"log/slog"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/registry"
)

// roster knows who leads and who votes in each group: by this node's replicas where they
// are sound, else by gossip, else by the configuration. It tells gossip the same of this
// node. mu guards led, out and troubles.
type roster struct {
	cfg         *config.Config
	members     *membership.Membership
	replicas    map[uint32]*replica
	registry    *registry.Service
	registryLog *plain.Group // nil without a vote there
	log         *slog.Logger

	mu  sync.Mutex
	led map[uint32]bool
	// out are the shards whose replica here was found to differ, troubles what
	// operators should know of the replicas.
	out      map[uint32]bool
	troubles map[uint32]string
}

func (n *Node) startRoster() error {
	n.roster = &roster{
		cfg: &n.cfg, members: n.members, replicas: n.replicas, registry: n.registry, registryLog: n.registryLog, log: n.log,
		led: map[uint32]bool{}, out: map[uint32]bool{}, troubles: map[uint32]string{},
	}
	return nil
}

// leaderOf is the node that leads a group as far as this one knows, "" for none.
func (ro *roster) leaderOf(shard uint32) string {
	if shard == 0 {
		return ro.registry.Leader()
	}
	if r := ro.replicas[shard]; r != nil {
		if at := r.group.Leader(); at != "" {
			return at
		}
	}
	return ro.gossipedLeader(shard)
}

// gossipedLeader is a hint where this node has no replica.
func (ro *roster) gossipedLeader(shard uint32) string {
	for _, m := range ro.members.Members() {
		if m.State == membership.StateAlive && slices.Contains(m.Leads, shard) {
			return m.Node
		}
	}
	return ""
}

// votersOf lists who votes in a shard: by this node's replica, or else the nodes
// that say they keep one, the healthiest first, or else those of the configuration.
func (ro *roster) votersOf(shard uint32, configured []string) []string {
	if r := ro.replicas[shard]; r != nil && !ro.isOut(shard) {
		if voters := r.group.Voters(); len(voters) > 0 {
			return voters
		}
	}
	var keepers []string
	members := ro.members.Members()
	for _, m := range members {
		if m.State == membership.StateAlive && slices.Contains(m.Keeps, shard) {
			keepers = append(keepers, m.Node)
		}
	}
	if len(keepers) > 0 {
		return healthiestFirst(keepers, members)
	}
	return configured
}

// registryVoters lists who votes in the registry as far as this node knows.
func (ro *roster) registryVoters() []string {
	if ro.registryLog != nil {
		if voters := ro.registryLog.Voters(); len(voters) > 0 {
			return voters
		}
	}
	return ro.registry.Presumed()
}

func (ro *roster) membersOf(shard uint32) (*consensus.Members, func() []string, error) {
	switch r := ro.replicas[shard]; {
	case shard == 0 && ro.registryLog != nil:
		return ro.registryLog.Members(), ro.registryLog.Voters, nil
	case r != nil:
		return r.group.Members(), r.group.Voters, nil
	}
	return nil, nil, api.Refuse("not_leader", "this node has no replica of the group")
}

// alivePeers lists the other nodes that are alive, the healthiest first.
func (ro *roster) alivePeers() []string {
	var alive []string
	members := ro.members.Members()
	for _, m := range members {
		if !m.Self && m.State == membership.StateAlive {
			alive = append(alive, m.Node)
		}
	}
	return healthiestFirst(alive, members)
}

// homeOf picks the voter that is to lead a shard: one in its home region, this
// node before others, so that leadership does not move within the region.
func (ro *roster) homeOf(region string) func(voters []string) string {
	return func(voters []string) string {
		home := ""
		for _, v := range voters {
			switch {
			case ro.regionOf(v) != region:
			case v == ro.cfg.Node:
				return v
			case home == "":
				home = v
			}
		}
		return home
	}
}

// regionOf is a node's region by the address book, or as gossip tells it.
func (ro *roster) regionOf(node string) string {
	if p, ok := ro.cfg.Peer(node); ok {
		return p.Region
	}
	m, _ := ro.members.Member(node)
	return m.Region
}

// leads keeps the gossiped list of led shards up to date.
func (ro *roster) leads(shard uint32, leads bool) {
	ro.mu.Lock()
	ro.led[shard] = leads
	var led []uint32
	for id, yes := range ro.led {
		if yes {
			led = append(led, id)
		}
	}
	ro.mu.Unlock()
	slices.Sort(led)
	if err := ro.members.UpdateMeta(func(s *membership.Status) { s.Leads = led }); err != nil {
		ro.log.Warn("led shards not gossiped", "error", err)
	}
}

// keeps lists the shards that this node has a sound replica of.
func (ro *roster) keeps() (shards []uint32) {
	for _, s := range ro.cfg.Votes() {
		if !ro.isOut(s.ID) {
			shards = append(shards, s.ID)
		}
	}
	slices.Sort(shards)
	return shards
}

func (ro *roster) setTrouble(shard uint32, text string) {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	ro.troubles[shard] = text
}

// trouble is what keeps this node's replica of a shard from doing its part, "" for
// nothing.
func (ro *roster) trouble(shard uint32) string {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	return ro.troubles[shard]
}

// isOut says whether this node's replica of a shard was found to differ.
func (ro *roster) isOut(shard uint32) bool {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	return ro.out[shard]
}

func (ro *roster) replicaOf(shard uint32) gateway.Replica {
	if r := ro.replicas[shard]; r != nil && ro.trouble(shard) == "" {
		return r.group
	}
	return nil
}

// takeOut notes that this node's replica of a shard differs.
func (ro *roster) takeOut(shard uint32) {
	ro.mu.Lock()
	defer ro.mu.Unlock()
	ro.out[shard] = true
}

// tellKept gossips which shards this node has a sound replica of.
func (ro *roster) tellKept() {
	if err := ro.members.UpdateMeta(func(s *membership.Status) { s.Keeps = ro.keeps() }); err != nil {
		ro.log.Warn("kept shards not gossiped", "error", err)
	}
}
