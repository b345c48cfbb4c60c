package nodes

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/testkit/poll"
)

// AwaitReady waits until every group on the given nodes has a leader, the registry has activated
// its newest rules, and all their copies of the registry agree. A node's readiness probe passes
// before that, because players do not need the registry.
func AwaitReady(t *testing.T, all ...*node.Node) {
	t.Helper()
	poll.Schedule{Limit: time.Minute, Interval: 50 * time.Millisecond}.NoError(t, "a ready cluster", func() error {
		return checkReady(t.Context(), all)
	})
}

func checkReady(ctx context.Context, all []*node.Node) error {
	var seqs []uint64
	for _, n := range all {
		status, err := n.Status(ctx, &edgereelv1.StatusRequest{})
		if err != nil {
			return err
		}
		name, registry := status.GetNode(), status.GetRegistry()
		for _, shard := range status.GetShards() {
			if shard.GetLeader() == "" {
				return fmt.Errorf("%s knows no leader of shard %d", name, shard.GetShard())
			}
		}
		if registry.GetLeader() == "" && slices.Contains(registry.GetVoters(), name) {
			return fmt.Errorf("%s knows no leader of the registry", name)
		}
		if !n.RegistryActivated() {
			return fmt.Errorf("the registry is not activated on %s", name)
		}
		if n.AwaitsGames() {
			return fmt.Errorf("the registry has no games on %s", name)
		}
		seqs = append(seqs, registry.GetRegistrySeq())
	}
	if slices.Min(seqs) != slices.Max(seqs) {
		return fmt.Errorf("the copies of the registry are at the sequences %v", seqs)
	}
	return nil
}
