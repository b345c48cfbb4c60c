package node

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/mesh/clustertime"
)

func (n *Node) startClock() error {
	cfg := clustertime.Config{Node: n.cfg.Node, Groups: n.clockGroups, Read: n.peers.Clock, Skew: n.tel.Metrics.ClockSkew, Log: n.log}
	n.runUntilClose("cluster time", func(ctx context.Context) { n.clock.Run(ctx, cfg) })
	return nil
}

// clockGroups prefers the registry's voters, so that all nodes follow the same clocks. The other
// groups keep the backup of the shards running while the registry has no quorum.
func (n *Node) clockGroups() [][]string {
	others := [][]string{n.placedVoters(backup.Registry)}
	for _, r := range n.replicas.All() {
		others = append(others, r.Group.Voters())
	}
	others = slices.DeleteFunc(others, func(voters []string) bool { return len(voters) < 2 })
	return append([][]string{n.roster.RegistryVoters()}, others...)
}
