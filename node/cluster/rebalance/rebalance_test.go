package rebalance_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/tier"
)

func drain(nodes ...string) *edgereelv1.RebalanceGoal { return &edgereelv1.RebalanceGoal{Drain: nodes} }

func TestMoveAwayAndBack(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		defer c.pay("eu")()
		c.join("", "eu2")
		c.rebalance(drain("eu1"))
		c.wantHeld(map[string]int{"eu2": 1, "us1": 1, "ap1": 1})
		c.rebalance(&edgereelv1.RebalanceGoal{Drain: []string{"eu2"}, Undrain: []string{"eu1"}})
		c.wantHeld(map[string]int{"eu1": 1, "us1": 1, "ap1": 1})
		c.checkLoadIsHiddenFromBrands()

		// The log position at which eu2 joined came over the mesh (PROTOCOL 43).
		c.stop("eu2")
		cfg := c.configs["eu2"]
		store, err := storage.Open(storage.Config{Dir: cfg.Data, Cluster: cfg.Cluster, Node: cfg.Node, OnFatal: c.must, Now: time.Now})
		c.must(err)
		defer store.Close()
		if marks, _ := store.Mark("marks/00000001"); !strings.Contains(string(marks), `"floor_term"`) || !strings.Contains(string(marks), `"floor_index"`) {
			c.Errorf("the replica stored no floor: %s", marks)
		}
	})
}

// A shard's load counts the wallets of all operators.
func (c *cluster) checkLoadIsHiddenFromBrands() {
	issuer, err := c.made.Tokens()
	c.must(err)
	limited, err := issuer.Personal("acme", "kim", []string{"auditor"}, 0, time.Hour)
	c.must(err)
	patience.NoError(c.T, "only the cluster's staff see the load", func() error {
		all, errAll := c.admin().Status(c.Context())
		own, errOwn := c.as(limited).Status(c.Context())
		if err := errors.Join(errAll, errOwn); err != nil {
			return err
		}
		if a, b := all.GetShards()[0].GetLoad(), own.GetShards()[0].GetLoad(); a == nil || b != nil {
			return fmt.Errorf("an administrator sees %v, and a brand's auditor sees %v", a, b)
		}
		return nil
	})
}

// The leaving voter has the only copy of a segment, and nobody has room to fetch it.
func TestLongMoveKeepsTheLastCopy(t *testing.T) {
	tier.Long(t)
	run(t, 1, func(c *cluster) {
		defer c.pay("eu")()
		c.join("", "eu2")
		c.settle()
		c.disksLow.Store(true)
		for _, name := range []string{"us1", "ap1"} {
			c.stop(name)
			c.must(os.Remove(filepath.Join(c.configs[name].Data, "journal", "00000001", fmt.Sprintf("%020d.seg", 1))))
			c.start(name)
			c.settle()
		}
		c.rebalance(drain("eu1"))
		patience.NoError(c.T, "the move waits for the history", func() error {
			if now := c.placement(); !strings.Contains(now.GetWaitingFor(), "eu2 is fetching sequences") {
				return fmt.Errorf("the progress is %v", now)
			}
			return nil
		})

		// A voter that was removed while it was down keeps its files too.
		c.stop("eu1")
		c.disksLow.Store(false)
		patience.NoError(c.T, "the move ends without eu1", func() error {
			if now := c.placement(); now.GetMovesDone() < 2 {
				return fmt.Errorf("the progress is %v", now)
			}
			return nil
		})
		c.disksLow.Store(true)
		<-time.After(20 * time.Second) // downloads that have already begun time out
		c.start("eu1")
		<-time.After(10 * time.Second)
		if j := c.nodes["eu1"].Journal(1); j == nil || len(j.Unavailable()) > 0 {
			c.Fatal("eu1 has discarded the last copy")
		}
		c.disksLow.Store(false)
		c.rebalance(&edgereelv1.RebalanceGoal{Drain: []string{"eu2"}, Undrain: []string{"eu1"}})
		c.wantHeld(map[string]int{"eu1": 1, "us1": 1, "ap1": 1})
		patience.NoError(c.T, "the segment spreads", func() error {
			if len(c.nodes["us1"].Journal(1).Unavailable())+len(c.nodes["ap1"].Journal(1).Unavailable()) > 0 {
				return errors.New("a voter lacks it")
			}
			return nil
		})
	})
}

func TestLongGrowAndShrink(t *testing.T) {
	tier.Long(t)
	run(t, 2, func(c *cluster) {
		defer c.pay("eu")()
		defer c.pay("us")()
		c.join("", "eu2", "us2", "ap2")
		c.wantHeld(map[string]int{"eu1": 2, "us1": 2, "ap1": 2})
		c.rebalance(nil)
		c.wantHeld(map[string]int{"eu1": 1, "us1": 1, "ap1": 1, "eu2": 1, "us2": 1, "ap2": 1})

		_, err := c.admin().Rebalance(c.Context(), &edgereelv1.RebalanceRequest{Goal: drain("eu2"), PlanId: "another"})
		if client.CodeOf(err) != "stale" {
			c.Errorf("a plan that was not reviewed: %v", err)
		}
		// Two founders get shards back, and the third gives up a leader and its vote in the registry.
		plan := c.rebalance(drain("eu1", "us2", "ap2"))
		c.wantHeld(map[string]int{"eu2": 2, "us1": 2, "ap1": 2})
		for _, name := range []string{"eu1", "us2", "ap2"} {
			call(c, (*client.NodeCaller).Revoke, &edgereelv1.RevokeRequest{Node: name, Person: "sre"})
			c.stop(name)
		}
		if hosts := c.placement().GetPlacement().GetHosts(); len(hosts) != 3 {
			c.Errorf("the hosts are %v", hosts)
		}
		events := call(c, (*client.NodeCaller).ReadAuditLog, &edgereelv1.ReadAuditLogRequest{}).GetEvents()
		moves := 0
		for _, e := range events {
			if e.GetAction() == "move finished" {
				moves++
			}
		}
		if moves != 3+len(plan.GetMoves()) {
			c.Errorf("the audit log has %d moves: %v", moves, events)
		}
	})
}

// awaitCopying waits until a move has begun and is not finished.
func (c *cluster) awaitCopying() {
	c.Helper()
	patience.NoError(c.T, "a move begins", func() error {
		if !slices.ContainsFunc(c.placement().GetPlacement().GetShards(), func(s *edgereelv1.ShardPlacement) bool { return len(s.GetJoining()) > 0 }) {
			return errors.New("no node is joining")
		}
		return nil
	})
}

func TestLongMovesSurviveCrashes(t *testing.T) {
	tier.Long(t)
	run(t, 3, func(c *cluster) {
		defer c.pay("eu")()
		defer c.pay("ap")()
		c.join("", "eu2", "us2", "ap2")
		c.settle()
		c.rebalance(drain("eu1", "us1", "ap1"))
		for _, region := range []string{"eu", "us", "ap"} {
			c.awaitCopying()
			c.stop(region+"1", region+"2")
			for _, home := range []string{"eu", "us", "ap"} {
				c.openWallet(home+" without "+region, home)
			}
			c.start(region+"1", region+"2")
		}
		all := []string{"eu1", "us1", "ap1", "eu2", "us2", "ap2"}
		c.awaitCopying()
		c.stop(all...)
		c.start(all...)
		c.wantHeld(map[string]int{"eu2": 3, "us2": 3, "ap2": 3})

		// Without their caches, the founders must not found the shards again.
		c.stop(all...)
		for _, name := range all {
			c.must(os.WriteFile(filepath.Join(c.configs[name].Data, placement.CacheFile), []byte("{"), 0o600))
		}
		c.start(all[:3]...)
		<-time.After(10 * time.Second)
		if g := c.nodes["eu1"].Group(1); g != nil && len(g.Voters()) > 0 {
			c.Fatalf("shard 1 was founded again on %v", g.Voters())
		}
		c.start(all[3:]...)
		c.wantHeld(map[string]int{"eu2": 3, "us2": 3, "ap2": 3})

		// A non-voter of the registry that loses its store stays a non-voter.
		c.stop("eu1")
		c.must(os.WriteFile(filepath.Join(c.configs["eu1"].Data, "node.db"), slices.Repeat([]byte{1}, 1<<16), 0o600))
		c.start("eu1")
		c.settle()
		c.rebalance(&edgereelv1.RebalanceGoal{Drain: all[3:], Undrain: all[:3]})
		c.wantHeld(map[string]int{"eu1": 3, "us1": 3, "ap1": 3})
	})
}

func TestLongMembershipChangesFollowThePlacement(t *testing.T) {
	tier.Long(t)
	run(t, 2, func(c *cluster) {
		defer c.pay("eu")()
		defer c.pay("us")()
		c.join("", "eu2")
		c.settle()

		// A move to a node that has died waits until it is canceled.
		c.rebalance(nil)
		c.stop("eu2")
		c.awaitCopying()
		call(c, (*client.NodeCaller).CancelRebalance, &edgereelv1.CancelRebalanceRequest{})
		c.settle()
		c.start("eu2")
		c.wantHeld(map[string]int{"eu1": 2, "us1": 2, "ap1": 2})

		c.rebalance(nil)
		c.settle()
		c.stop("eu2")
		c.join("", "eu2") // it has lost its disk
		c.wantHeld(map[string]int{"eu1": 1, "eu2": 1, "us1": 2, "ap1": 2})

		c.join("eu2", "eu3")
		c.stop("eu2")
		c.wantHeld(map[string]int{"eu1": 1, "eu3": 1, "us1": 2, "ap1": 2})

		// A plan removes the extra voters that were added by hand.
		for shard := range uint32(3) {
			patience.NoError(c.T, "add a voter", func() error {
				res, err := c.admin().AddVoter(c.Context(), shard, "eu3")
				if err == nil && !res.GetVoter() {
					err = errors.New("it is catching up")
				}
				return err
			})
		}
		c.rebalance(nil)
		c.wantHeld(map[string]int{"eu1": 1, "eu3": 1, "us1": 2, "ap1": 2})

		c.stop("eu1") // a dead voter can be drained
		c.rebalance(drain("eu1"))
		c.settle()
		c.start("eu1")
		c.wantHeld(map[string]int{"eu3": 2, "us1": 2, "ap1": 2})
	})
}

func TestLongNewRegionAndNewShards(t *testing.T) {
	tier.Long(t)
	run(t, 2, func(c *cluster) {
		defer c.pay("eu")()
		wallets := map[string]string{}
		for i := range 300 { // enough for directory entries in the slots that are given away
			wallets[fmt.Sprint("old", i)] = c.openWallet(fmt.Sprint("old", i), "us")
		}
		c.join("", "sa1", "af1")
		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"sa"}})
		c.stop("sa1")
		<-time.After(5 * time.Second)
		call(c, (*client.NodeCaller).CancelRebalance, &edgereelv1.CancelRebalanceRequest{})
		c.settle()
		c.start("sa1")
		c.wantHeld(map[string]int{"eu1": 2, "us1": 2, "ap1": 2})

		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"sa", "sa"}, Homes: []*edgereelv1.ShardHome{{Shard: 1, Region: "af"}}})
		if held := c.settle(); held["sa1"] != 2 || held["af1"] != 1 {
			c.Fatalf("the nodes hold %v shards", held)
		}
		defer c.pay("sa")()
		for i := range 300 {
			wallets[fmt.Sprint("new", i)] = c.openWallet(fmt.Sprint("new", i), "sa")
		}
		for player, id := range wallets {
			if again := c.openWallet(player, "af"); again != id {
				c.Fatalf("%s has the wallets %s and %s", player, id, again)
			}
		}

		// An added shard starts and elects a leader while the registry has no quorum.
		added := c.placement().GetPlacement().GetShards()[2]
		founder := slices.DeleteFunc(added.GetVoters(), func(name string) bool { return name == "sa1" })[0]
		all := []string{"eu1", "us1", "ap1", "sa1", "af1"}
		c.stop(all...)
		c.start("sa1", founder)
		patience.NoError(c.T, "an election", func() error {
			if c.nodes["sa1"].Group(added.GetShard()).Leader() == "" {
				return errors.New("there is no leader")
			}
			return nil
		})
		c.start(slices.DeleteFunc(all, func(name string) bool { return c.nodes[name] != nil })...)
		c.settle()
	})
}
