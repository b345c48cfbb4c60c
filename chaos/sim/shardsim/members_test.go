package shardsim_test

import (
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/shardsim"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestShards_LostFolders is PROTOCOL 22: nodes come back on older copies of
// their files and on empty folders, again and again, also nodes that are not
// founders any more. Each is refused, and comes back as a new member.
func TestShards_LostFolders(t *testing.T) {
	for _, seed := range seeds(t, 7, 1) {
		var faults []shardsim.Fault
		for i := range tier.Small(4, 12) {
			faults = append(faults, shardsim.Fault{
				Kind: shardsim.OldFolder, Shard: 1, Follower: i%3 == 0, Persisted: i%2 == 0, KeepUnsynced: int64(i * 300),
				Pause: 2 * time.Second, Hold: time.Duration(i%4) * 2 * time.Second,
			})
		}
		passes(t, shardsim.Config{Seed: seed, Faults: faults})
	}
}

// TestShards_Truncation makes the log of a deposed leader be cut on a slow disk,
// at several moments, and ends all nodes then: an older write that completes
// after its entries were cut must not speak for those that took their places.
func TestShards_Truncation(t *testing.T) {
	for _, seed := range seeds(t, 1, 1) {
		var faults []shardsim.Fault
		for i := range tier.Small(2, 6) {
			faults = append(faults, shardsim.Fault{
				Kind: shardsim.Truncate, Shard: 1, KeepUnsynced: int64(i * 600), Pause: 300 * time.Millisecond, Hold: 3 * time.Second,
			})
		}
		passes(t, shardsim.Config{Seed: seed, Faults: faults, Wallets: 8, Think: 80 * time.Millisecond})
	}
}

// TestShards_Disks has disks that are full, fail a sync, rot and lose their power, again
// and again.
func TestShards_Disks(t *testing.T) {
	for _, seed := range seeds(t, 1, 2) {
		rng := rand.New(rand.NewPCG(seed, 4))
		var faults []shardsim.Fault
		for range tier.Small(3, 10) {
			kinds := []shardsim.Kind{shardsim.FullDisk, shardsim.Rot, shardsim.BadSync, shardsim.Kill}
			faults = append(faults, shardsim.Fault{
				Kind: kinds[rng.IntN(len(kinds))], Shard: 1, Follower: rng.IntN(2) == 0, Persisted: rng.IntN(2) == 0, KeepUnsynced: rng.Int64N(4096),
				Pause: time.Duration(rng.IntN(2000)) * time.Millisecond, Hold: time.Duration(1+rng.IntN(8)) * time.Second,
			})
		}
		passes(t, shardsim.Config{Seed: seed, Faults: faults, Think: 300 * time.Millisecond, KeepMajority: seed%4 > 0})
	}
}

// A node replaces a diverged replica by itself. The new replica survives a crash, and can be
// replaced in turn.
func TestShards_DivergedReplicaRejoins(t *testing.T) {
	for _, seed := range seeds(t, 1, 1) {
		differ := shardsim.Fault{Kind: shardsim.Differ, Shard: 1, Persisted: true, Pause: time.Second}
		kill := shardsim.Fault{Kind: shardsim.Kill, Shard: 1, Follower: true, Pause: time.Second, Hold: time.Second}
		rejoins := &lineCounter{text: "the new replica is now a voter"}
		cfg := shardsim.Config{Seed: seed, Faults: []shardsim.Fault{differ, kill, differ}}
		cfg.Cluster.Output = rejoins
		passes(t, cfg)
		if got := rejoins.count.Load(); got != 2 {
			t.Errorf("seed %d: %d replicas rejoined, want 2", seed, got)
		}
	}
}

// lineCounter counts the log lines that contain text.
type lineCounter struct {
	text  string
	count atomic.Int32
}

func (c *lineCounter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), c.text) {
		c.count.Add(1)
	}
	return len(line), nil
}
