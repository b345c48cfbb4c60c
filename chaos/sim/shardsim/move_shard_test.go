package shardsim_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/shardsim"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The low two bits of KeepUnsynced select a move's configuration entry, and the next three
// the replicas that miss it: the old one, the new one and the others.
func TestShards_LeaderDiesDuringMove(t *testing.T) {
	for name, bits := range map[string]int64{
		"the new replica is still empty":    0b010_00,
		"a voter has missed the promotion":  0b100_01,
		"only the old voter can be reached": 0b110_10,
	} {
		t.Run(name, func(t *testing.T) {
			move := shardsim.Fault{Kind: shardsim.MoveShard, Shard: 1, Follower: true, Pause: time.Second, KeepUnsynced: bits}
			passes(t, shardsim.Config{Seed: 1, Faults: []shardsim.Fault{move}, KeepMajority: true})
		})
	}
}

// Each of a move's entries is missed by each set of replicas, before each kind of failure.
func TestLong_InterruptedMoves(t *testing.T) {
	tier.Long(t)
	for _, seed := range seeds(t, 0, tier.Soak(40, 64)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cfg := shardsim.Config{Seed: seed, KeepMajority: seed%8 > 0}
			if seed >= 32 && seed%3 == 0 {
				cfg.Cluster.Nodes = 5
			}
			for i := range uint64(8) {
				cfg.Faults = append(cfg.Faults, shardsim.Fault{
					Kind: shardsim.MoveShard, Shard: 1, Follower: (seed+i)%3 > 0, Persisted: (seed+i/4)%2 == 0,
					Pause: time.Second, Hold: time.Second, KeepUnsynced: int64(seed%32*8 + i + seed/32*512),
				})
			}
			passes(t, cfg)
		})
	}
}
