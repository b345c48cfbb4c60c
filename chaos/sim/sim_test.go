package sim_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

// bubble runs a simulation in virtual time, and says how to run it again where
// it fails.
func bubble(t *testing.T, cfg sim.Config) sim.Result {
	t.Helper()
	var result sim.Result
	logs := &sim.Tail{}
	pulse, stop := sim.Watchdog(2*time.Minute, func(stacks []byte) {
		fmt.Fprintf(os.Stderr, "seed %d hangs: virtual time stands still\n%s\n", cfg.Seed, stacks)
		os.Exit(1)
	})
	defer stop()
	cfg.Pulse = pulse
	began := time.Now()
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(sim.Settle) }() // a bubble's clock stops with this function
		cfg.Cluster.Dir, cfg.Cluster.LogOutput = t.TempDir(), logs
		var err error
		if result, err = sim.Run(context.Background(), cfg); err != nil {
			t.Errorf("seed %d: %v", cfg.Seed, err)
		}
	})
	wall := time.Since(began)
	t.Logf("%s  %s of wall time, %.0f times as fast as the clock", &result, wall.Round(time.Millisecond), result.Virtual.Seconds()/wall.Seconds())
	if t.Failed() {
		t.Logf("the nodes' last words:\n%s", logs)
	}
	return result
}

// passes fails the test on any violation.
func passes(t *testing.T, cfg sim.Config) sim.Result {
	t.Helper()
	result := bubble(t, cfg)
	if len(result.Violations) > 0 {
		t.Errorf("seed %d: %d violations; again with: EDGEREEL_LONG=%s EDGEREEL_SIM_SEED=%d go test ./chaos/sim -run '%s' -v",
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

// TestSim_LosesLeaderUnderLoad kills, freezes and cuts off leaders while people
// play, and holds everything they were told against the ledger.
func TestSim_LosesLeaderUnderLoad(t *testing.T) {
	count, duration, least := tier.Size(1, 2), tier.Size(tier.Small(15*time.Second, 30*time.Second), 100*time.Second), tier.Size(tier.Small(1, 2), 6)
	for _, seed := range seeds(t, 1, count) {
		result := passes(t, sim.Config{Seed: seed, Duration: duration, Players: 5, Think: time.Second})
		if len(result.Faults) < least {
			t.Errorf("seed %d made %d faults, want %d at least", seed, len(result.Faults), least)
		}
	}
}

// TestLong_DefaultShards injects faults into a cluster of the size that "cluster init" creates.
func TestLong_DefaultShards(t *testing.T) {
	tier.Long(t)
	const shards = 12
	for _, seed := range seeds(t, 12, 1) {
		result := passes(t, sim.Config{
			Seed: seed, Duration: tier.Size(time.Minute, 2*time.Minute), Players: shards, Think: time.Second, Cluster: sim.ClusterConfig{Shards: shards},
		})
		if len(result.Faults) < 2 {
			t.Errorf("seed %d injected %d faults, want at least 2", seed, len(result.Faults))
		}
	}
}

// TestSim_LongLosesLeaderUnderLoad runs for up to 20 virtual minutes. Long times
// are for edgereel-chaos sim, whose clusters have more patience than these.
func TestSim_LongLosesLeaderUnderLoad(t *testing.T) {
	tier.Long(t)
	for _, seed := range seeds(t, 100, 1) {
		passes(t, sim.Config{Seed: seed, Duration: tier.Soak(4*time.Minute, 20*time.Minute)})
	}
}
