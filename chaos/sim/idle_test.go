package sim_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

// withIdleCluster runs a test on three nodes that have elected all their leaders.
func withIdleCluster(t *testing.T, shards int, delay time.Duration, test func(*testing.T, *sim.Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(sim.Settle) }()
		c, err := sim.NewCluster(t.Context(), sim.ClusterConfig{Dir: t.TempDir(), Seed: 1, Shards: shards, Between: simnet.Path{Delay: delay}})
		noError(t, err)
		defer func() { noError(t, c.Close()) }()
		noError(t, c.Recovered(t.Context(), 10*time.Second))
		<-time.After(5 * time.Second)
		test(t, c)
	})
}

func TestIdle_Packets(t *testing.T) {
	tier.CI(t)
	withIdleCluster(t, 12, 5*time.Millisecond, func(t *testing.T, c *sim.Cluster) {
		const seconds, limit = 3, 200
		before := c.Network().Sent()
		<-time.After(seconds * time.Second)
		perSecond := (c.Network().Sent() - before) / seconds / 3
		t.Logf("an idle node with 12 shards sends %d packets a second", perSecond)
		if perSecond == 0 || perSecond > limit {
			t.Errorf("want at most %d", limit)
		}
	})
}

// TestLongIdle_Failover logs how long idle shards have no leader, in virtual time.
func TestLongIdle_Failover(t *testing.T) {
	tier.Long(t)
	for _, delay := range []time.Duration{time.Millisecond, 40 * time.Millisecond} {
		t.Run(fmt.Sprint("round trip ", 2*delay), func(t *testing.T) {
			withIdleCluster(t, 12, delay, func(t *testing.T, c *sim.Cluster) {
				var gaps []time.Duration
				for round := range 20 {
					<-time.After(4*time.Second + time.Duration(round)*7*time.Millisecond)
					gaps = append(gaps, isolateLeader(t, c, uint32(1+round%12))...)
				}
				slices.Sort(gaps)
				t.Logf("%d failovers: median %s, p90 %s, longest %s", len(gaps), gaps[len(gaps)/2], gaps[len(gaps)*9/10], gaps[len(gaps)-1])
			})
		})
	}
}

// isolateLeader cuts off a shard's leader until all the shards that it led have a new
// one, and returns how long each took.
func isolateLeader(t *testing.T, c *sim.Cluster, shard uint32) (gaps []time.Duration) {
	t.Helper()
	leader := c.Leader(shard)
	if leader < 0 {
		t.Fatalf("shard %d has no leader", shard)
	}
	victim, waiting := c.Members()[leader].Name, map[uint32]bool{}
	for _, s := range c.Statuses()[leader].GetShards() {
		if s.GetLeader() == victim {
			waiting[s.GetShard()] = true
		}
	}
	c.Network().Isolate(victim)
	defer c.Network().Rejoin(victim)
	for began := time.Now(); len(waiting) > 0; <-time.After(5 * time.Millisecond) {
		if time.Since(began) > 5*time.Second {
			t.Fatalf("shards %v have no new leader", waiting)
		}
		for i, status := range c.Statuses() {
			for _, s := range status.GetShards() {
				if i != leader && waiting[s.GetShard()] && s.GetLeader() == c.Members()[i].Name {
					delete(waiting, s.GetShard())
					gaps = append(gaps, time.Since(began))
				}
			}
		}
	}
	return gaps
}

// A new node's lease is 300 ms, which PROTOCOL 21 accepts for round trips of up to 200 ms.
// On an idle shard, only heartbeats renew it.
func TestLongIdle_DistantLeadersKeepTheirLease(t *testing.T) {
	tier.Long(t)
	withIdleCluster(t, 3, 99*time.Millisecond, func(t *testing.T, c *sim.Cluster) {
		<-time.After(40 * time.Second) // the leaders move home, and the timeouts follow the round trip
		// Without the third region, each lease depends on one follower.
		c.Network().Isolate(c.Members()[2].Name)
		for second := range 30 {
			if leaders := []int{c.Leader(1), c.Leader(2)}; !slices.Equal(leaders, []int{0, 1}) {
				t.Fatalf("after %d s, the leaders are the nodes %d, want each in its home region", second, leaders)
			}
			<-time.After(time.Second)
		}
	})
}
