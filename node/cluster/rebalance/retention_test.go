package rebalance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/mesh/clustertime"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// awaitRetention waits until a shard's status meets a condition.
func (c *cluster) awaitRetention(shard int, what string, met func(*edgereelv1.ShardRetention) bool) (status *edgereelv1.ShardRetention) {
	c.Helper()
	patience.NoError(c.T, what, func() error {
		if status = call(c, (*client.NodeCaller).GetRetention, &edgereelv1.GetRetentionRequest{}).GetShards()[shard-1]; !met(status) {
			return fmt.Errorf("the status is %v", status)
		}
		return nil
	})
	return status
}

// awaitCheckpoint waits until a node has a boundary and the roots before it, and lacks nothing.
func (c *cluster) awaitCheckpoint(name string, boundary uint64) {
	c.Helper()
	patience.NoError(c.T, name+" has the roots", func() error {
		j := c.nodes[name].Journal(1)
		roots, err := os.ReadFile(filepath.Join(c.configs[name].Data, datadir.RootsDir, "1"))
		if j.Boundary().Seq != boundary || len(j.Unavailable()) > 0 || uint64(len(roots)) < 100*boundary/16 {
			return fmt.Errorf("its boundary is %d, it lacks %q, and has %d bytes of roots: %w", j.Boundary().Seq, j.Unavailable(), len(roots), err)
		}
		return nil
	})
}

// The clocks jump by 150 days, and a hold keeps everything from the old history's day on.
func TestRetention_SurvivesMovesAndRecovery(t *testing.T) {
	tier.CI(t)
	runBehind(t, 1, 150*24*time.Hour, func(c *cluster) {
		id, _ := wallet.ParseID(c.openWallet("ann", "eu"))
		c.playRound(1, id)
		for _, name := range []string{"ann", "ben"} {
			call(c, (*client.NodeCaller).SetRetention, &edgereelv1.SetRetentionRequest{TermDays: 124, Person: name, Reason: "test"})
		}
		hold := func(name string) {
			call(c, (*client.NodeCaller).PlaceHold, &edgereelv1.PlaceHoldRequest{Name: name, Operator: "acme", FromMs: c.now().UnixMilli(), Person: "ann", Reason: "test"})
		}
		hold("old")
		c.behind.Store(0)
		<-time.After(2 * clustertime.Interval) // in virtual time, until the voters have agreed
		patience.NoError(c.T, "the shard's time", func() error {
			_, err := c.leaderOf(1).ConfirmClocks(c.Context(), wallet.Meta{Actor: "operator", Reason: "test"})
			return err
		})
		hold("recent")
		c.awaitRetention(1, "the hold", func(s *edgereelv1.ShardRetention) bool {
			return s.GetPruned() == nil && slices.Equal(s.GetHeldBack(), []string{"the legal hold old"})
		})

		c.stop("us1")
		for _, name := range []string{"ann", "ben"} {
			call(c, (*client.NodeCaller).ReleaseHold, &edgereelv1.ReleaseHoldRequest{Name: "old", Person: name, Reason: "test"})
		}
		<-time.After(8 * time.Second) // in virtual time, for several attempts
		c.awaitRetention(1, "the stopped voter", func(s *edgereelv1.ShardRetention) bool {
			return s.GetPruned() == nil && slices.Equal(s.GetHeldBack(), []string{"us1 did not respond: it is down"})
		})
		c.start("us1")
		boundary := c.awaitRetention(1, "pruning", func(s *edgereelv1.ShardRetention) bool {
			return s.GetPruned() != nil && len(s.GetHeldBack())+len(s.GetDeleting()) == 0
		}).GetPruned().GetToSeq()

		c.join("", "eu2")
		c.rebalance(&edgereelv1.RebalanceGoal{Drain: []string{"eu1"}, AddShards: []string{"us"}})
		c.settle()
		c.awaitCheckpoint("eu2", boundary)
		c.awaitRetention(2, "the added shard", func(s *edgereelv1.ShardRetention) bool { return s.GetPruned() == nil && len(s.GetHeldBack()) == 0 })

		c.recoverAlone(2)
		c.awaitCheckpoint("ap1", boundary)
	})
}
