package sim_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

// In the long tier, each situation meets a current and an older disk. Some groups are idle, so
// that an older disk is still current in them.
func TestClone_HarmsNobody(t *testing.T) {
	tier.CI(t)
	for _, seed := range seeds(t, 1, tier.Size(1, 4)) {
		var faults []sim.Fault
		for _, i := range tier.Size([]int64{0, 2, 4, 7, 8}, []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}) {
			faults = append(faults, sim.Fault{
				Kind: sim.Clone, Shard: 1, Follower: seed%3 == 0, KeepUnsynced: i / 2, Persisted: i%2 == 1,
				Pause: 3 * time.Second, Hold: tier.Size(8*time.Second, 20*time.Second),
			})
		}
		passes(t, sim.Config{
			Seed: seed, Players: 2, Think: time.Second, Faults: faults, Cluster: sim.ClusterConfig{Shards: 3, Continents: seed%2 == 0},
		})
	}
}
