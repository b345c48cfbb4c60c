package sim_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Each seed interrupts all six phases of a move with one kind of fault. The targets and the
// direction vary.
func TestLong_InterruptedMoves(t *testing.T) {
	tier.Long(t)
	const phases, kinds = 6, 12
	for _, seed := range seeds(t, 0, kinds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cfg := sim.Config{Seed: seed, Players: 3, Think: time.Second, Cluster: sim.ClusterConfig{Heartbeat: time.Second, Shards: 1, SegmentRecords: 32}}
			for phase := range uint64(phases) {
				cfg.Faults = append(cfg.Faults, sim.Fault{
					Kind: sim.MoveShard, Shard: 1, Follower: (seed/2+phase)%3 > 0, Persisted: (seed+seed/kinds+phase/2)%2 == 0,
					Pause: time.Second, Hold: 5 * time.Second, KeepUnsynced: int64(phase + phases*(seed+kinds*(seed+phase))),
				})
			}
			passes(t, cfg)
		})
	}
}
