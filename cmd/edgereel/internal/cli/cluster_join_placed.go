package cli

import (
	"context"
	"errors"
	"slices"

	"connectrpc.com/connect/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// recordedPlacement returns the placement in the registry, or nil if node.yaml still defines it.
func (h *changer) recordedPlacement(ctx context.Context) (p *edgereelv1.Placement, err error) {
	err = h.step(ctx, func(n *client.NodeCaller) error {
		res, err := n.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
		if res.GetPlacement().GetSeq() > 0 {
			p = res.GetPlacement()
		}
		if client.CodeOf(err) == "unknown_procedure" || connect.CodeOf(err) == connect.CodeUnimplemented { // an earlier release
			return nil
		}
		return err
	})
	return p, err
}

// placedGroups returns the groups that a node joins in a cluster with a recorded placement.
// They include those in which it votes already, so that an interrupted join can be repeated.
func (j *clusterJoin) placedGroups(node string) (groups []uint32, err error) {
	registry := &edgereelv1.ShardPlacement{Voters: j.placed.GetRegistryVoters()}
	for _, g := range append(j.placed.GetShards(), registry) {
		voters := g.GetVoters()
		vacant := j.Replace == "" && len(voters)%2 == 0
		if (vacant || slices.Contains(voters, j.Replace) || slices.Contains(voters, node)) && (len(j.Shards) == 0 || g == registry) {
			groups = append(groups, g.GetShard())
		}
	}
	if groups = slices.Concat(j.Shards, groups); len(groups) == 0 {
		return nil, errors.New("no shard lacks a voter: name one with --shards, and then run `edgereel cluster rebalance`")
	}
	return groups, nil
}
