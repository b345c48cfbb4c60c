package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// addHealth adds the leaders' verdicts. An unhealthy replica may not know what is committed, so
// its lag becomes its distance from the most advanced replica.
func (r *statusReport) addHealth(view admin.View) {
	r.Health = view.Health()
	applied := map[uint32]uint64{}
	for _, s := range view.Shards() {
		applied[s.GetShard()] = s.GetAppliedIndex()
	}
	for _, n := range r.Nodes {
		for i, l := range n.Lag {
			if slices.Contains(r.unhealthyIn(l.Shard), n.Node) && applied[l.Shard] > l.AppliedIndex {
				n.Lag[i].Lag = applied[l.Shard] - l.AppliedIndex
			}
		}
	}
}

func (r *statusReport) unhealthyIn(shard uint32) (nodes []string) {
	for _, u := range r.Health.Unhealthy {
		if slices.Contains(u.Shards, shard) {
			nodes = append(nodes, u.Node)
		}
	}
	return nodes
}

// lag lists the nodes that are behind in a shard, or may be.
func (r *statusReport) lag(shard uint32) string {
	var behind []string
	unknown := r.unhealthyIn(shard)
	for _, n := range r.Nodes {
		for _, l := range n.Lag {
			if l.Shard == shard && l.Lag > 0 {
				behind = append(behind, fmt.Sprintf("%s %d", n.Node, l.Lag))
				unknown = slices.DeleteFunc(unknown, func(node string) bool { return node == n.Node })
			}
		}
	}
	for _, node := range unknown {
		behind = append(behind, node+" unknown")
	}
	return cmp.Or(strings.Join(behind, ", "), "none")
}
