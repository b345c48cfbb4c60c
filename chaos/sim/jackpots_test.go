package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/faults/wintrap"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

func withJackpots(seed uint64, faults ...sim.Fault) sim.Config {
	return sim.Config{
		Seed: seed, Faults: faults, Jackpots: true, Players: 6, SeamlessPlayers: 4, Think: 500 * time.Millisecond,
		Cluster: sim.ClusterConfig{Shards: 2, Heartbeat: 500 * time.Millisecond},
	}
}

func atWin(kind sim.Kind, step string, variant int) sim.Fault {
	n := slices.Index(wintrap.Steps(), step) + variant*len(wintrap.Steps())
	return sim.Fault{Kind: kind, Shard: uint32(1 + n%2), Pause: 4 * time.Second, Hold: 3 * time.Second, KeepUnsynced: int64(n)}
}

// Both shards have a winner at each step when a region dies. With the first seed, it is the region
// that takes the step. Any three seeds in a row kill a shard's leader, the registry's leader and
// all regions at every step.
func TestSim_JackpotKillAtEveryStep(t *testing.T) {
	tier.CI(t)
	inRegistry := map[string]int{wintrap.Polled: 1, wintrap.Awarding: 1, wintrap.Recorded: 1}
	for _, seed := range seeds(t, 0, tier.Size(1, 6)) {
		cfg := withJackpots(seed)
		for _, step := range wintrap.Steps() {
			cfg.Faults = append(cfg.Faults, atWin(sim.KillAtWin, step, inRegistry[step]+int(seed%3)))
		}
		result := passes(t, cfg)
		var hit []string
		for _, f := range result.Faults {
			if f.Winners == wintrap.Needed(f.WinStep, 2) {
				hit = append(hit, f.WinStep)
			}
		}
		if p := result.Prizes; !slices.Equal(hit, wintrap.Steps()) || p == nil || p.Capped == 0 || p.Simultaneous == 0 {
			t.Errorf("seed %d: kills at %q, %v", seed, hit, p)
		}
	}
}

// ends returns the variant of an UnevenRestore. Each group ends before (0), during (1) or after (2) the win.
func ends(registry, first, second int) int { return registry + 3*first + 9*second }

// The first registry does not know the prizes that a shard has paid. The second has awarded prizes
// that no shard has. Both times, a shard has a claim whose award it has not paid.
func TestSim_JackpotUnevenRestore(t *testing.T) {
	tier.CI(t)
	cfg := withJackpots(1, atWin(sim.UnevenRestore, wintrap.Awarded, ends(0, 1, 2)), atWin(sim.UnevenRestore, wintrap.Awarded, ends(2, 0, 1)))
	var notes []string
	for i, r := range restores(t, cfg) {
		if notes = append(notes, r.Verdict.Jackpots.Notes...); r.Prizes.RestoredClaims == 0 {
			t.Errorf("restore %d brought back no claim", i+1)
		}
	}
	if !strings.Contains(fmt.Sprint(notes), "are in no wallet") {
		t.Errorf("no undone prize was reported: %q", notes)
	}
}

func TestLong_JackpotRestoreAtEveryStep(t *testing.T) {
	tier.Long(t)
	for i, step := range wintrap.Steps() {
		t.Run(step, func(t *testing.T) {
			cfg := withJackpots(uint64(i))
			for registry := range 3 {
				cfg.Faults = append(cfg.Faults, atWin(sim.UnevenRestore, step, ends(registry, 1, (registry+i)%3)))
			}
			restores(t, cfg)
		})
	}
}

func restores(t *testing.T, cfg sim.Config) []sim.Result {
	t.Helper()
	result := passes(t, cfg)
	if t.Failed() || len(result.Restored) != len(cfg.Faults) {
		t.Fatalf("%d restored clusters, want %d", len(result.Restored), len(cfg.Faults))
	}
	return result.Restored
}

func TestLong_JackpotsUnderRandomFaults(t *testing.T) {
	tier.Long(t)
	for _, seed := range seeds(t, 1, tier.Soak(3, 30)) {
		cfg := withJackpots(seed)
		cfg.Duration, cfg.Think = 3*time.Minute, time.Second
		passes(t, cfg)
	}
}

func TestLong_JackpotRunWithoutWinsFails(t *testing.T) {
	tier.Long(t)
	cfg := withJackpots(1, atWin(sim.KillAtWin, wintrap.Paid, 0))
	cfg.Players, cfg.SeamlessPlayers = 1, 0 // the second shard has no player
	cfg.History = func(records []history.Record) {
		for i := range records {
			if records[i].PrizeMinor > 0 {
				records[i].Effect = history.Unknown
			}
		}
	}
	got := fmt.Sprint(bubble(t, cfg).Violations)
	for _, want := range []string{"only the shards [1] had a jackpot win", "no player of the transfer brand won"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
