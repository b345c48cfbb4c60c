package shardsim_test

import (
	"fmt"
	"os"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/chaos/sim/shardsim"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/tier"
)

// bubble runs a simulation in virtual time.
func bubble(t *testing.T, cfg shardsim.Config) shardsim.Result {
	t.Helper()
	var result shardsim.Result
	pulse, stop := sim.Watchdog(2*time.Minute, func(stacks []byte) {
		fmt.Fprintf(os.Stderr, "seed %d hangs: virtual time stands still\n%s\n", cfg.Seed, stacks)
		os.Exit(1)
	})
	defer stop()
	cfg.Pulse = pulse
	if os.Getenv("EDGEREEL_LOG") != "" {
		cfg.Cluster.Output = os.Stderr
	}
	began, spent := time.Now(), processorTime(t)
	synctest.Test(t, func(t *testing.T) {
		cfg.Cluster.Dir = t.TempDir()
		var err error
		if result, err = shardsim.Run(cfg); err != nil {
			t.Errorf("seed %d: %v", cfg.Seed, err)
		}
	})
	spent = processorTime(t) - spent
	t.Logf("%s  %s of wall time, %s of processor time: %.1f virtual hours per processor minute", &result,
		time.Since(began).Round(time.Millisecond), spent.Round(time.Millisecond), result.Virtual.Hours()/spent.Minutes())
	return result
}

func processorTime(t *testing.T) time.Duration {
	t.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// passes fails the test on any violation.
func passes(t *testing.T, cfg shardsim.Config) shardsim.Result {
	t.Helper()
	result := bubble(t, cfg)
	if len(result.Violations) > 0 {
		for _, f := range result.Faults {
			t.Log(f)
		}
		t.Errorf("seed %d: %d violations; again with: EDGEREEL_LONG=%s EDGEREEL_SIM_SEED=%d go test ./chaos/sim/shardsim -run '%s' -v",
			cfg.Seed, len(result.Violations), os.Getenv("EDGEREEL_LONG"), cfg.Seed, t.Name())
	}
	return result
}

// seeds are those of the environment, or from first on.
func seeds(t *testing.T, first uint64, count int) []uint64 {
	t.Helper()
	if text := os.Getenv("EDGEREEL_SIM_SEED"); text != "" {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return []uint64{seed}
	}
	var all []uint64
	for i := range count {
		all = append(all, first+uint64(i))
	}
	return all
}

// TestShards_HourOfFaults is an hour of a cluster's life in which it loses its
// leader at least fifty times.
func TestShards_HourOfFaults(t *testing.T) {
	duration, least := tier.Size(5*time.Minute, tier.Soak(20*time.Minute, time.Hour)), tier.Size(4, tier.Soak(16, 50))
	if raceDetector {
		duration, least = 5*time.Minute, 4
	}
	for _, seed := range seeds(t, 1, 1) {
		result := passes(t, shardsim.Config{Seed: seed, Duration: duration, Think: 3 * time.Second, Wallets: 3})
		if n := result.LeaderLosses(); n < least {
			t.Errorf("seed %d: the leader was lost %d times, want %d at least", seed, n, least)
		}
	}
}

// TestShards_Crowded has many clients that hardly think, so that several entries
// are in flight whenever something goes wrong, and faults that come thick.
func TestShards_Crowded(t *testing.T) {
	tier.CI(t)
	for _, seed := range seeds(t, 50, 1) {
		passes(t, shardsim.Config{
			Seed: seed, Duration: tier.Small(15*time.Second, time.Minute), Think: 100 * time.Millisecond, Wallets: 8, Dense: true,
			Cluster: shardsim.ClusterConfig{Shards: 2},
		})
	}
}

// TestLong_Shards runs with three voters and five, one shard and
// two. Long times are for edgereel-chaos sim --stack shards.
func TestLong_Shards(t *testing.T) {
	tier.Long(t)
	var whole, spent time.Duration
	acknowledged, unknown, losses := 0, 0, 0
	kinds := map[shardsim.Kind]int{}
	for _, seed := range seeds(t, 100, 4) {
		before := processorTime(t)
		result := passes(t, shardsim.Config{Seed: seed, Duration: tier.Soak(10*time.Minute, time.Hour), Cluster: variant(seed)})
		spent += processorTime(t) - before
		whole += result.Virtual
		acknowledged, unknown, losses = acknowledged+result.Acknowledged, unknown+result.Unknown, losses+result.LeaderLosses()
		for kind, n := range result.Kinds() {
			kinds[kind] += n
		}
	}
	t.Logf("in all: %.1f virtual hours, faults %v, %d leaders lost, %d operations acknowledged, %d unknown, %s of processor time",
		whole.Hours(), kinds, losses, acknowledged, unknown, spent.Round(time.Second))
}

// variant draws the shape of a cluster from a seed.
func variant(seed uint64) shardsim.ClusterConfig {
	cfg := shardsim.ClusterConfig{Nodes: 3 + 2*int(seed%2), Shards: 1 + int(seed/2%2), Log: storage.LogSegments}
	if seed/4%2 == 1 {
		cfg.Log = storage.LogBolt
	}
	if seed/8%2 == 0 {
		cfg.Build = 1
	}
	return cfg
}

// TestShards_Return starts all nodes again on machines that are busy afterwards.
func TestShards_Return(t *testing.T) {
	for _, seed := range seeds(t, 1, 1) {
		passes(t, shardsim.Config{Seed: seed, KeepMajority: true, Faults: []shardsim.Fault{{Kind: shardsim.Return, Shard: 1, Hold: 3 * time.Second}}})
	}
}

// TestShards_Quit closes leaders that have entries in flight.
func TestShards_Quit(t *testing.T) {
	for _, seed := range seeds(t, 1, 1) {
		passes(t, shardsim.Config{Seed: seed, Think: 100 * time.Millisecond, Wallets: 8, Faults: []shardsim.Fault{{Kind: shardsim.Quit, Shard: 1, Hold: 3 * time.Second}}})
	}
}

// TestShards_InstallEndsWithItsSnapshot: a leader that takes over during the fault sends the
// snapshot again, and that one arrives after the heal. Its way is no part of the recovery.
func TestShards_InstallEndsWithItsSnapshot(t *testing.T) {
	install := shardsim.Fault{Kind: shardsim.Install, Shard: 1, Hold: 3 * time.Second, Persisted: true}
	for _, seed := range seeds(t, 1, 1) {
		result := passes(t, shardsim.Config{Seed: seed, KeepMajority: true, Cluster: shardsim.ClusterConfig{Nodes: 5}, Faults: []shardsim.Fault{install}})
		if took := result.Faults[0].Recovery; took > 4*time.Second {
			t.Errorf("seed %d: the recovery took %s of virtual time", seed, took)
		}
	}
}
