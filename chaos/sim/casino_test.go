package sim_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The leader dies before and after the casino books a bet, a win and a cancellation. Then the
// whole cluster does.
func TestSim_SeamlessKillAtEveryStep(t *testing.T) {
	tier.CI(t)
	for _, seed := range seeds(t, 1, tier.Size(1, 6)) {
		var faults []sim.Fault
		for step := range int64(sim.CasinoSteps) {
			faults = append(faults, sim.Fault{Kind: sim.Kill, Shard: 1, Pause: time.Second, Hold: 2 * time.Second, KeepUnsynced: step})
		}
		for _, kind := range []sim.Kind{sim.Partition, sim.Move, sim.Trap, sim.Blackout} {
			faults = append(faults, sim.Fault{Kind: kind, Shard: 1, Pause: time.Second, Hold: 3 * time.Second})
		}
		result := passes(t, sim.Config{Seed: seed, Faults: faults, Players: 1, SeamlessPlayers: 6, Cluster: sim.ClusterConfig{Shards: 1}})
		if result.CasinoKills != sim.CasinoSteps || result.CasinoRefunds < 3 || result.CasinoRounds < 50 {
			t.Errorf("seed %d: %d kills at their step, %d refunds and %d rounds", seed, result.CasinoKills, result.CasinoRefunds, result.CasinoRounds)
		}
	}
}
