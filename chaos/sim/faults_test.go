package sim_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A leader's disk hangs for 12 seconds. Its players move on at once, and the node exits only
// if its disk timeout is shorter than that.
func TestHungDisk(t *testing.T) {
	tier.CI(t)
	for timeoutMS, exits := range map[int64]int{0: 0, 2000: 1} {
		result := passes(t, sim.Config{
			Seed: 1, Players: 6, Think: 500 * time.Millisecond,
			Faults:  []sim.Fault{{Kind: sim.HungDisk, Shard: 1, Pause: 5 * time.Second, Hold: 12 * time.Second}},
			Cluster: sim.ClusterConfig{Shards: 3, Raft: config.Raft{SnapshotEntries: 300, DiskTimeoutMS: timeoutMS}},
		})
		if result.Stopped != exits || result.LongestGap > time.Second {
			t.Errorf("disk_timeout_ms %d: %d nodes exited, want %d; a player waited %s of virtual time", timeoutMS, result.Stopped, exits, result.LongestGap)
		}
	}
}

// TestLong_Kinds makes every kind of fault four times in a row: of the leader and
// of a follower, in both of its forms.
func TestLong_Kinds(t *testing.T) {
	tier.Long(t)
	kinds := map[sim.Kind]bool{}
	for _, f := range sim.Plan(1, time.Hour, 1, time.Second, 0) {
		kinds[f.Kind] = true
	}
	for kind := range kinds {
		t.Run(string(kind), func(t *testing.T) {
			hold := 6 * time.Second
			if kind == sim.Absence {
				hold = 2 * time.Minute
			}
			var faults []sim.Fault
			for i := range 4 {
				faults = append(faults, sim.Fault{
					Kind: kind, Shard: 1, Follower: i%2 == 1, Pause: 10 * time.Second, Hold: hold, Persisted: i/2 == 1, KeepUnsynced: 100,
				})
			}
			fails := kind == sim.Trap || kind == sim.Runaway
			think := 2 * time.Second
			if fails {
				think /= 10 // only some rounds fail
			}
			result := passes(t, sim.Config{
				Seed: 1, Players: 4, Think: think, Faults: faults,
				Cluster: sim.ClusterConfig{Heartbeat: 2 * time.Second, Shards: 1},
			})
			if fails && result.Incidents == 0 {
				t.Error("no module failed")
			}
			if kind == sim.HungDisk && result.Stopped == 0 {
				t.Error("no node stopped although its disk hung for longer than it may")
			}
		})
	}
}
