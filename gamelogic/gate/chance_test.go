package gate_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

func oneIn(n int32) []byte { return tiny.Equal(tiny.Draw(n), tiny.I32(0)) }

// featured opens a feature once in so many rounds and plays it by later. Other rounds are plain.
func featured(rounds int32, later, plain []byte) []byte {
	return tiny.If(tiny.Load(tiny.StateLength), later, tiny.If(oneIn(rounds), nextStep, plain))
}

var nextStep = tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)

func hasFinding(r *gate.Report, name string, verdict gate.Verdict) bool {
	return slices.ContainsFunc(r.Checks, func(x gate.Result) bool { return x.Name == name && x.Verdict == verdict })
}

// A cluster draws the seed of a check. With these seeds a figure of an honest game is
// outside its interval after both runs.
func TestCheck_HonestGamesPassWithUnluckySeeds(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for name, c := range map[string]struct {
		trial
		seed    uint64
		finding string
	}{
		"a coin that wins often":  {trial{play: coinToss}, 2395, "simulated-rtp"},
		"a coin that wins seldom": {trial{play: coinToss}, 6748, "simulated-hit-frequency"},
		"a jackpot that comes": {
			trial{play: tiny.If(oneIn(50_000), tiny.Close(tiny.I32(10_000)), coinToss), change: declares("0.69999", 10_000)}, 28, "simulated-rtp",
		},
		"a rare feature that comes": {
			trial{play: featured(50_000, coinToss, coinToss), sheet: `,"feature_one_in":"50000"`}, 173, "par-feature-one-in",
		},
		"a feature's prize that does not come": {
			trial{
				play:   featured(10, tiny.If(oneIn(100), tiny.Close(tiny.I32(101)), tiny.Close(tiny.I32(1))), tiny.Close(tiny.I32(0))),
				change: func(g *tiny.Game) { declares("0.2", 101)(g); g.Manifest.Modes[0].HitFrequency = "0.1" },
				sheet:  `,"feature_one_in":"10","feature_x":"2.000"`,
			}, 3, "par-feature-x",
		},
		"a retrigger that does not come": {
			trial{play: featured(10, tiny.If(oneIn(101), nextStep, coinToss), coinToss), sheet: `,"feature_one_in":"10","feature_spins":"1.010"`}, 10, "par-feature-spins",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.config = func(cfg *gate.Config) { cfg.Rounds, cfg.Seed = 1000, c.seed }
			if r := c.check(t); r.Verdict != gate.Pass || !hasFinding(r, c.finding, gate.Warn) {
				t.Errorf("%s, want a pass with a warning of %s: %+v", r.Verdict, c.finding, r.Checks)
			}
		})
	}
}

// About 1,600 rounds tell this return from one that is lower by the margin. The second run
// reaches that number, but it is too short to put a gap down to chance.
func TestCheck_ShortSecondRunExcusesNoReturn(t *testing.T) {
	t.Parallel()
	r := trial{
		play:   tiny.Join(bytes.Repeat(uncountable, 3), coinToss),
		change: func(g *tiny.Game) { declares("0.57", 2)(g); g.Manifest.MaxDraws = 20 },
		config: func(c *gate.Config) { c.Rounds, c.MaxRounds, c.MarginRTP, c.Seed = 820, 820, "0.07", 18 },
	}.check(t)
	if r.Verdict != gate.Unproved || !hasFinding(r, "proof", gate.Pass) || !hasFinding(r, "simulated-rtp", gate.Unproved) {
		t.Errorf("%s, want a return that is not proved: %+v", r.Verdict, r.Checks)
	}
}
