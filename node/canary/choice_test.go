package canary_test

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/canary"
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
