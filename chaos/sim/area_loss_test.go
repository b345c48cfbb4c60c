package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/tier"
)

// withLosses has default timeouts, and a wallet of each brand in each area.
func withLosses(seed uint64, areas int, faults ...sim.Fault) sim.Config {
	return sim.Config{
		Seed: seed, Faults: faults, Jackpots: true, Players: areas, SeamlessPlayers: areas, Think: 2 * time.Second,
		Cluster: sim.ClusterConfig{Areas: areas, Raft: config.Raft{DiskTimeoutMS: 20_000}},
	}
}

func areaLoss(shard uint32, survives bool) sim.Fault {
	return sim.Fault{Kind: sim.LoseArea, Shard: shard, Pause: 20 * time.Second, Hold: 10 * time.Second, Persisted: survives}
}

// Each of three areas is lost in both ways. A run fails if a call of another area does.
func TestLong_OtherAreasNoticeNoLoss(t *testing.T) {
	tier.Long(t)
	undone := 0
	for _, seed := range seeds(t, 1, 3) {
		shard := uint32(3*(seed%3) + 1)
		for _, f := range passes(t, withLosses(seed, 3, areaLoss(shard, seed%2 == 0), areaLoss(shard, seed%2 == 1))).Faults {
			if undone += f.Undone; f.OtherCalls < 100 {
				t.Errorf("seed %d: too few calls: %s", seed, f)
			}
		}
	}
	if undone == 0 {
		t.Error("no restore has lost a write")
	}
}

// The lies are two acknowledged deposits that no journal has. One was made in the healthy area as
// the other died, and one in the lost area long before.
func TestLong_AreaLossExcusesNothingElse(t *testing.T) {
	tier.Long(t)
	var died int64
	cfg := withLosses(1, 2, areaLoss(4, false))
	cfg.Progress = func(f sim.Injected) { died = f.At.UnixNano() }
	cfg.History = func(records []history.Record) {
		for i, lie := range []struct {
			inArea bool
			before time.Duration
		}{{false, 0}, {true, 10 * time.Second}} {
			for at, r := range slices.Backward(records) {
				if r.Kind == history.KindDeposit && r.Effect == history.Applied && r.Shard > 3 == lie.inArea && r.ReturnNS < died-int64(lie.before) {
					records[at].Key, records[at].ShardSeq = fmt.Sprint("lie-", i), 1<<20
					break
				}
			}
		}
	}
	got := bubble(t, cfg)
	for _, key := range []string{"lie-0", "lie-1"} {
		if !slices.ContainsFunc(got.Violations, func(v string) bool { return strings.HasPrefix(v, "missing") && strings.Contains(v, key) }) {
			t.Errorf("%s is not missed: %q", key, got.Violations)
		}
	}
}

func TestRun_RefusesAnImpossibleAreaLoss(t *testing.T) {
	for _, cfg := range []sim.Config{
		{Faults: []sim.Fault{areaLoss(1, false)}},
		withLosses(1, 2, areaLoss(4, false), sim.Fault{Kind: sim.BadSync, Shard: 4}),
	} {
		cfg.Cluster.Dir = t.TempDir()
		if _, err := sim.Run(t.Context(), cfg); !strings.Contains(fmt.Sprint(err), "lose_area needs") {
			t.Errorf("%v: %v", cfg.Faults, err)
		}
	}
}
