package node

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/wallet"
)

// shardIDs returns the cluster's shards, except for one that is still being created.
func (n *Node) shardIDs() []uint32 { return n.placement.Now().ServingIDs() }

func (n *Node) shardOf(id wallet.ID) uint32 { return n.router.Slots().Of(id.Slot()).ID }

// servingReplica returns this node's replica of a shard. It returns nil if there is none, or
// if it is still being copied.
func (n *Node) servingReplica(shard uint32) *replica.Replica {
	if !n.placement.Now().InService(shard, n.cfg.Node) {
		return nil
	}
	return n.replicas.Get(shard)
}

// readableReplica returns this node's replica of a shard for stale reads. It returns nil if
// there is none, or if it has diverged or stalled.
func (n *Node) readableReplica(shard uint32) gateway.Replica {
	if r := n.servingReplica(shard); r != nil && n.roster.Trouble(shard) == "" {
		return r.Group
	}
	return nil
}

func (n *Node) auditedShards() (local []audit.Replica, others []uint32) {
	for _, id := range n.shardIDs() {
		if r := n.servingReplica(id); r != nil {
			local = append(local, audit.Replica{Shard: id, State: r.Group, Journal: r.Journal})
		} else {
			others = append(others, id)
		}
	}
	return local, others
}

// holders returns the other voters of a shard. Live ones come first, and then those in this
// node's region.
func (n *Node) holders(shard uint32) (voters []string, exists bool) {
	rank := func(node string) int {
		switch m, _ := n.gossip.Member(node); {
		case m.State != membership.StateAlive:
			return 2
		case m.Region != n.cfg.Region:
			return 1
		}
		return 0
	}
	for _, s := range n.placement.Now().Serving() {
		if s.ID == shard {
			voters = slices.DeleteFunc(slices.Clone(n.roster.VotersOf(s.ID, s.Voters)), func(node string) bool { return node == n.cfg.Node })
			slices.SortStableFunc(voters, func(a, b string) int { return rank(a) - rank(b) })
			return voters, true
		}
	}
	return nil, false
}

// forEachReplica runs a task for each present and future replica, until it or the node closes.
func (n *Node) forEachReplica(name string, task func(context.Context, *replica.Replica)) {
	n.runUntilClose(name, func(ctx context.Context) { n.replicas.Each(ctx, task) })
}

func (n *Node) servingReplicas() []*replica.Replica {
	return slices.DeleteFunc(slices.Clone(n.replicas.All()), func(r *replica.Replica) bool { return !n.roster.InService(r.Shard) })
}

// Shards returns the shards of which this node has a replica now.
func (n *Node) Shards() (ids []uint32) {
	for _, r := range n.replicas.All() {
		ids = append(ids, r.Shard)
	}
	return ids
}
