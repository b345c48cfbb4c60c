// Package placement describes which voters hold each shard, and plans changes to that.
//
// Until the first rebalance, node.yaml defines the placement. From then on the registry
// stores it, and every node caches it in its data directory. A placement only says where
// replicas are open. Votes are always counted by each group's own Raft configuration.
package placement

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/node/config"
)

// Placement is one version of the placement. It is shared, so edit only a [Placement.Clone].
type Placement struct {
	// Cluster is the ID of the cluster that recorded the placement. It is empty if the
	// voters come from node.yaml.
	Cluster string `json:"cluster"`
	Seq     uint64 `json:"seq"`
	// Shards lists the founding shards, followed by those that were added.
	Shards []Shard `json:"shards"`
	// Registry has the ID 0 and no home. Hosts that do not vote in it are non-voting members.
	Registry Shard `json:"registry"`
	// Hosts is sorted by name. It is empty until the placement is recorded.
	Hosts []Host `json:"hosts"`
	// Areas is nil in a cluster without areas. It is replaced, and never modified.
	Areas Areas `json:"areas,omitempty"`
	// LastShard is the highest ID of an added shard, even if its creation was canceled.
	LastShard uint32 `json:"last_shard,omitempty"`
	// Plan is the latest rebalance.
	Plan Plan `json:"plan,omitzero"`
}

// Shard is the placement of one Raft group.
type Shard struct {
	ID     uint32   `json:"id"`
	Home   string   `json:"home,omitempty"`
	Voters []string `json:"voters"`
	// Joining lists the nodes that have a replica but do not vote yet. Until the placement
	// is recorded, it has only this node, if node.yaml marks the shard with `join`.
	Joining []string `json:"joining,omitempty"`
	// Slots lists the free slots that an added shard was given. It is empty for a founding shard.
	Slots []int `json:"slots,omitempty"`
	// Creating is set until an added shard is ready for wallets.
	Creating bool `json:"creating,omitempty"`
}

// Host is a node with the voter role.
type Host struct {
	Node    string `json:"node"`
	Region  string `json:"region"`
	Drained bool   `json:"drained,omitempty"`
}

// Plan is a rebalance and its progress.
type Plan struct {
	ID       string `json:"id"`
	Moves    []Move `json:"moves"`
	Done     int    `json:"done"`
	PauseMS  int64  `json:"pause_ms"`
	Canceled bool   `json:"canceled,omitempty"`
}

// Move is one step of a plan.
type Move struct {
	Shard uint32 `json:"shard"`
	// From loses its vote and To gains one. Either may be empty.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// Home is the shard's new home, if it changes.
	Home string `json:"home,omitempty"`
	// CreateOn and Slots are set if the step creates the shard.
	CreateOn []string `json:"create_on,omitempty"`
	Slots    []int    `json:"slots,omitempty"`
}

// Running reports whether moves remain.
func (p Plan) Running() bool { return p.Done < len(p.Moves) }

// Holds reports whether a node should have a replica of the shard.
func (s Shard) Holds(node string) bool { return s.Votes(node) || s.Joins(node) }

// Joins reports whether a node is listed in Joining.
func (s Shard) Joins(node string) bool { return slices.Contains(s.Joining, node) }

// Votes reports whether a node is a voter of the shard.
func (s Shard) Votes(node string) bool { return slices.Contains(s.Voters, node) }

// Added reports whether the shard was added after the cluster was founded.
func (s Shard) Added() bool { return len(s.Slots) > 0 }

// Recorded reports whether the voters come from the registry. Otherwise they are the
// founders in node.yaml, which may since have been replaced.
func (p *Placement) Recorded() bool { return p.Cluster != "" }

// Group returns a shard, or the registry for the ID 0. It returns nil for an unknown shard.
func (p *Placement) Group(id uint32) *Shard {
	if id == 0 {
		return &p.Registry
	}
	if i := slices.IndexFunc(p.Shards, func(s Shard) bool { return s.ID == id }); i >= 0 {
		return &p.Shards[i]
	}
	return nil
}

// Groups returns the shards, followed by the registry.
func (p *Placement) Groups() []Shard { return append(slices.Clone(p.Shards), p.Registry) }

// ShardIDs returns the IDs of all shards.
func (p *Placement) ShardIDs() []uint32 {
	ids := make([]uint32, len(p.Shards))
	for i, s := range p.Shards {
		ids[i] = s.ID
	}
	return ids
}

// HeldBy returns the shards of which a node should have a replica.
func (p *Placement) HeldBy(node string) []Shard {
	return slices.DeleteFunc(slices.Clone(p.Shards), func(s Shard) bool { return !s.Holds(node) })
}

// Host returns a host, or nil if the node is not one.
func (p *Placement) Host(node string) *Host {
	if i := slices.IndexFunc(p.Hosts, func(h Host) bool { return h.Node == node }); i >= 0 {
		return &p.Hosts[i]
	}
	return nil
}

// RegionOf returns a host's region, or "" if the node is not a host.
func (p *Placement) RegionOf(node string) string {
	if h := p.Host(node); h != nil {
		return h.Region
	}
	return ""
}

// Clone returns a copy that may be edited.
func (p *Placement) Clone() *Placement {
	c := *p
	c.Shards, c.Hosts, c.Plan.Moves = slices.Clone(p.Shards), slices.Clone(p.Hosts), slices.Clone(p.Plan.Moves)
	for _, g := range p.Groups() {
		g.Voters, g.Joining = slices.Clone(g.Voters), slices.Clone(g.Joining)
		*c.Group(g.ID) = g
	}
	return &c
}

// Decode parses a recorded placement.
func Decode(record []byte) (*Placement, error) {
	var p Placement
	if err := json.Unmarshal(record, &p); err != nil {
		return nil, fmt.Errorf("read the placement: %w", err)
	}
	return &p, nil
}

// Resolve returns the placement that applies to a node. recorded may be nil.
//
// A recovered or restored cluster inherits a record that names the previous cluster's
// nodes. Only its added shards still apply, and they are placed like the first shard in
// node.yaml. If it has areas, they and the shards' homes apply too, and a recovered voter holds the
// shards of every area.
func Resolve(cfg *config.Config, recorded *Placement) *Placement {
	if recorded != nil && recorded.Cluster == cfg.Cluster {
		return recorded
	}
	p := &Placement{Registry: Shard{Voters: cfg.Registry.Voters}, Areas: AreasOf(cfg.Peers)}
	for _, s := range cfg.Shards {
		shard := Shard{ID: s.ID, Home: s.Home, Voters: s.Voters}
		if s.Join {
			shard.Joining = []string{cfg.Node}
		}
		p.Shards = append(p.Shards, shard)
	}
	if recorded == nil {
		return p
	}
	p.Seq, p.LastShard = recorded.Seq, recorded.LastShard
	for _, s := range recorded.Shards {
		if !s.Added() || s.Creating || p.Group(s.ID) != nil {
			continue
		}
		first := p.Shards[0]
		s.Voters, s.Joining = first.Voters, first.Joining
		if !slices.ContainsFunc(cfg.Peers, func(peer config.Peer) bool { return peer.Region == s.Home && first.Holds(peer.Node) }) {
			s.Home = first.Home
		}
		p.Shards = append(p.Shards, s)
	}
	if len(recorded.Areas) > 0 {
		p.Areas = recorded.Areas
		for _, s := range recorded.Shards {
			if g := p.Group(s.ID); g != nil {
				if g.Home = s.Home; cfg.HasRole(config.RoleVoter) && !g.Holds(cfg.Node) {
					g.Joining = []string{cfg.Node}
				}
			}
		}
	}
	return p
}
