package canary_test

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/releases/canary"
)

// The report describes a player who always collects. A fair gamble keeps that RTP, and raises
// the standard deviation from 1.7 to as much as 63.
func TestWatch_FairGamble(t *testing.T) {
	laws, err := canary.Laws(report(func(_ *gate.Report, m *gate.Mode) {
		m.Distribution, m.Exact.RTPOptimal, m.Exact.RTPWorst = game{{400, 0.24}}.distribution(), "24/25", "24/25"
	}))
	if err != nil {
		t.Fatal(err)
	}
	rollbacks := func(g game, rounds uint64) (n int) {
		for seed := range uint64(20) {
			if alarmed(g, canary.NewWatch(module, laws, 0), seed, rounds) != 0 {
				n++
			}
		}
		return n
	}
	for _, factor := range []int64{1, 32, 1024} {
		if n := rollbacks(game{{400 * factor, 0.24 / float64(factor)}}, 10_000_000); n > 0 {
			t.Errorf("players who gamble to %d times their win caused %d rollbacks of 20", factor, n)
		}
	}
	if over, under := rollbacks(game{{400, 0.265}}, 100_000), rollbacks(game{{400, 0.215}}, 4_000_000); over != 20 || under != 20 {
		t.Errorf("of 20 canaries each, %d were rolled back for ten points too much and %d for ten too little", over, under)
	}
}

func TestOuterBand_AllowsForGamblers(t *testing.T) {
	laws, err := canary.Laws(report(func(_ *gate.Report, m *gate.Mode) {
		m.Distribution, m.Exact.RTPOptimal, m.Exact.RTPWorst = game{{400, 0.24}}.distribution(), "24/25", "24/25"
		m.Declared.MaxWinX = 4096
	}))
	if err != nil {
		t.Fatal(err)
	}
	const rounds, standardError = 100_000_000, 0.00627 // of players who gamble to the maximum
	low, high := laws["base"].OuterBand(rounds, 0.005)
	for _, width := range []float64{0.96 - low, high - 0.96} {
		if !(width > 2.58*standardError && width < 4*standardError) {
			t.Errorf("the band is %v to %v", low, high)
		}
	}
}

// A module can offer its opening action again, so two actions are enough for a choice.
func TestLaws_UnprovedStrategiesHaveNoLaw(t *testing.T) {
	laws, err := canary.Laws(report(func(r *gate.Report, m *gate.Mode) {
		r.Manifest = &gamelogic.Manifest{Actions: []gamelogic.Action{{Name: "spin"}, {Name: "gamble"}}}
		r.Checks = []gate.Result{{Name: "strategies", Mode: "base", Verdict: gate.Unproved}}
		m.Exact, m.FixedStrategies = nil, &[]gate.Strategy{{Name: "always gamble", Verdict: gate.Unproved}}
	}))
	if err != nil || len(laws) != 0 {
		t.Errorf("%+v, %v", laws["base"], err)
	}
}

func TestWatch_HonestVolatileGame(t *testing.T) {
	for _, source := range []string{"exact", "simulated"} {
		laws, err := canary.Laws(report(func(_ *gate.Report, m *gate.Mode) {
			m.Distribution.Source, m.Simulated = source, &gate.Measured{Rounds: 1_000_000}
		}))
		if err != nil || laws["base"].SD < 20 {
			t.Fatalf("%+v, %v", laws["base"], err)
		}
		for seed := range uint64(10) {
			if at := alarmed(volatile, canary.NewWatch(module, laws, 0), seed, 10_000_000); at != 0 {
				t.Errorf("%s, seed %d: rolled back after %d rounds", source, seed, at)
			}
		}
	}
}
