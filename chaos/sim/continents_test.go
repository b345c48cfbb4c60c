package sim_test

import (
	"fmt"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// These tests run in virtual time, so their durations depend on the links and not on the machine.

// A new cluster, which has never restarted, keeps its leaders on its longest link.
func TestContinents_LossCausesNoElection(t *testing.T) {
	tier.CI(t)
	onContinents(t, 1, func(w *world) {
		w.offer(10)
		w.loseEUWest()
		w.setLoss(0.005)
		if m := w.measureFor("0.5% loss", 30*time.Second); m.elections > 0 {
			w.t.Errorf("%d elections", m.elections)
		}
	})
}

func withThreeSeeds(t *testing.T, name string, test func(*world)) {
	t.Helper()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(name, "-", seed+1), func(t *testing.T) { onContinents(t, seed+1, test) })
	}
}

func (w *world) loseEUWest() {
	w.t.Helper()
	m := w.measure("failover", func() {
		over := time.After(12 * time.Second)
		w.Kill(0, euWest)
		<-over
	})
	if m.p99 > 3*time.Second {
		w.t.Error("want a p99 of at most 3 s")
	}
}

func (w *world) expect(m interval, stepsPerSecond int, p99 time.Duration) {
	w.t.Helper()
	if m.stepsPerSecond < 0.9*float64(stepsPerSecond) || m.p99 > p99 || m.elections > 0 {
		w.t.Errorf("want %d steps a second, a p99 of at most %s and no election", stepsPerSecond, p99)
	}
}

func TestLong_ContinentsRegionLost(t *testing.T) {
	tier.Long(t)
	lose := func(w *world, stepsPerSecond int) interval {
		w.offer(stepsPerSecond)
		w.measureFor("three regions", 3*time.Second)
		w.loseEUWest()
		return w.measureFor("eu-west lost", 10*time.Second)
	}
	withThreeSeeds(t, "load", func(w *world) {
		w.expect(lose(w, 1000), 1000, 600*time.Millisecond)
		w.setLoss(0.01)
		w.expect(w.measureFor("1% loss", 20*time.Second), 1000, 1200*time.Millisecond)
	})
	withThreeSeeds(t, "peak", func(w *world) {
		const steps = 3000
		w.expect(lose(w, steps), steps, time.Second)
	})
	// With few entries, the lease depends on heartbeats.
	withThreeSeeds(t, "quiet", func(w *world) {
		lose(w, 30)
		w.setLoss(0.01)
		w.expect(w.measureFor("1% loss", 2*time.Minute), 30, 1200*time.Millisecond)
	})
}

func TestLong_ContinentsCatchUp(t *testing.T) {
	tier.Long(t)
	miss := func(w *world) {
		w.offer(1000)
		noError(w.t, w.Stop(w.ctx, apSouth))
		poll.Schedule{Limit: 2 * time.Minute, Interval: 100 * time.Millisecond}.Until(w.t, "40,000 rounds are played", func() bool { return w.rounds.Load() >= 40_000 })
	}
	catchUp := func(w *world, lag uint64) time.Duration {
		noError(w.t, w.Start(w.ctx, apSouth))
		return poll.Schedule{Limit: 30 * time.Second, Interval: 100 * time.Millisecond}.Until(w.t, "ap-south catches up", func() bool { return w.lag(apSouth) <= lag })
	}
	withThreeSeeds(t, "idle", func(w *world) {
		miss(w)
		w.paused.Store(true)
		w.t.Logf("catch-up: %s", catchUp(w, 0))
	})
	withThreeSeeds(t, "playing", func(w *world) {
		miss(w)
		w.expect(w.measure("catch-up", func() { catchUp(w, 500) }), 1000, time.Second)
		w.loseEUWest()
	})
}

// logFailover logs when the stages of a failover end, in one of the lost member's shards.
func (w *world) logFailover(lost int) {
	name, began := w.Members()[lost].Name, time.Now()
	var seq uint64
	await := func(done func(node string, s *edgereelv1.ShardStatus) bool) time.Duration {
		for ; time.Since(began) < 3*time.Second; <-time.After(20 * time.Millisecond) {
			for _, status := range w.Statuses() {
				for _, s := range status.GetShards() {
					if status.GetNode() != name && s.GetShard() == uint32(lost+1) && done(status.GetNode(), s) {
						seq = s.GetShardSeq()
						return time.Since(began)
					}
				}
			}
		}
		w.t.Fatal("the shard did not recover within 3 s")
		return 0
	}
	w.t.Logf("detected after %s, elected after %s, first commit after %s",
		await(func(_ string, s *edgereelv1.ShardStatus) bool { return s.GetLeader() != name }),
		await(func(node string, s *edgereelv1.ShardStatus) bool { return s.GetLeader() == node }),
		await(func(_ string, s *edgereelv1.ShardStatus) bool { return s.GetShardSeq() > seq }))
}

// The interval is so short that over a quarter of the lost region's steps span the failover.
func TestLong_ContinentsFailover(t *testing.T) {
	tier.Long(t)
	for lost, region := range continents.Regions {
		withThreeSeeds(t, region, func(w *world) {
			w.perClient = 1
			w.offer(200)
			w.measureFor("three regions", 3*time.Second)
			m := w.measure("failover", func() {
				over := time.After(4 * time.Second)
				w.Network().Down(w.Members()[lost].Name)
				w.logFailover(lost)
				<-over
			})
			if after := w.measureFor("afterwards", 3*time.Second); max(m.p99, after.p99) > 3*time.Second {
				w.t.Error("want a p99 of at most 3 s")
			}
		})
	}
}
