package gate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The prizes come once in five million rounds, so only enumeration finds the difference.
func TestCheck_RarePrizeDependsOnStake(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	realStake := tiny.Join(tiny.I32(16), []byte{0x29, 3, 0, 0x42, 0xe4, 0, 0x5a}) // 100 or more
	spin := func(rare []byte, wins int32) []byte {
		return tiny.Join(tiny.Keep(tiny.Draw(1000)), tiny.If(tiny.Kept(), tiny.If(below(tiny.Kept(), wins+1), pays(2), pays(0)), tiny.Join(tiny.Keep(tiny.Draw(5000)), rare)))
	}
	for rtp, x := range map[string]trial{
		"1.0100": slot("0.9600", "0.4550002", 250_000, spin(tiny.If(tiny.If(realStake, below(tiny.Kept(), 2), below(tiny.Kept(), 1)), pays(250_000), pays(0)), 455), ""),
		"0.9402": slot("0.9600", "0.4700002", 100_000, spin(tiny.If(tiny.Kept(), pays(0), tiny.If(realStake, pays(1000), pays(100_000))), 470), ""),
	} {
		for seed := range tier.Size[uint64](1, 5) {
			x.config = func(c *gate.Config) { c.Seed = seed + 1 }
			fails(t, x.check(t), "exact-stakes", "but "+rtp)
		}
	}
}

func TestCheck_UnitStakeNeedsNoOtherStakes(t *testing.T) {
	t.Parallel()
	r := trial{play: tiny.If(tiny.Equal(stake, tiny.I32(20)), coinToss, tiny.Trap()), change: func(g *tiny.Game) {
		g.Manifest.UnitStake, g.Manifest.Modes[0].CostX100, g.Manifest.Modes[0].RTP = 20, 125, "0.4"
	}}.check(t)
	if !r.Passed() || r.Modes[0].StakeMinor != 20 || hasFinding(r, "exact-stakes", gate.Pass) {
		t.Errorf("%s: %+v", r.Verdict, r.Checks)
	}
}

// Most spins draw once, but one in ten cascades into more sequences than can be counted.
func TestCheck_HopelessEnumerationNeverStarts(t *testing.T) {
	t.Parallel()
	x := slot("0.5", "0.5", 1, tiny.If(tiny.Equal(tiny.Draw(10), tiny.I32(9)), tiny.Join(screen, coinToss), coinToss), "")
	// Without a unit stake, the replays at other stakes would report progress in the same stage.
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.UnitStake = 1 }
	x.config = func(c *gate.Config) {
		reduced(c)
		c.MaxLeaves = 1e6
		c.Progress = func(s gate.Stage, done, _ uint64) {
			if s == gate.StageExact && done > 0 {
				t.Errorf("%d sequences were enumerated", done)
			}
		}
	}
	if r := x.check(t); !r.Passed() || r.Modes[0].Exact.Countable {
		t.Errorf("%s: %+v", r.Verdict, r.Checks)
	}
}

func fromFiles(t *testing.T, module, sheet, margin string) (cfg gate.Config) {
	t.Helper()
	reduced(&cfg)
	cfg.MarginRTP, cfg.Seed = margin, 1
	for name, to := range map[string]*[]byte{module + ".wasm": &cfg.Wasm, sheet + ".json": &cfg.PAR} {
		var err error
		if *to, err = os.ReadFile(filepath.Join("testdata", name)); err != nil {
			t.Fatal(err)
		}
	}
	return cfg
}

func TestLongCheck_HonestSlotsPass(t *testing.T) {
	tier.Long(t)
	for name, cfg := range map[string]gate.Config{
		"gamble":               fromFiles(t, "gamble-uncounted", "gamble-uncounted", "0.1"),
		"sampled distribution": fromFiles(t, "sampled-sheet", "sampled-sheet", "0.05"),
		"no distribution":      fromFiles(t, "sampled-sheet", "sampled-sheet-without", "0.05"),
		"cascades and a buy":   fromFiles(t, "../../testdata/published/magma-drop", "magma-drop", "0.1"),
		"a deviation of 24":    slot("0.9600", "0.0016", 600, volatileSpin, "").settings(t),
	} {
		if r := run(t, cfg); !r.Passed() {
			t.Errorf("%s is %s: %+v and %+v", name, r.Verdict, r.Failures(), r.Open())
		}
	}
}

// sampledCoin is a fair coin whose sheet counted the given wins in 10,000 rounds.
func sampledCoin(wins int, more string) trial {
	figure := fmt.Sprintf("0.%04d", wins)
	return slot(figure, figure, 1, tiny.Join(screen, coinToss),
		fmt.Sprintf(`,"distribution_total":"10000","distribution":[{"win_x":"0","weight":"%d"},{"win_x":"1","weight":"%d"}]%s`, 10_000-wins, wins, more))
}

func TestCheck_SampledSheet(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const stated = `,"sampled_rounds":10000`
	for name, c := range map[string]struct {
		trial
		margin       string
		want, prizes gate.Verdict
	}{
		"says so":             {sampledCoin(5130, stated), "0.05", gate.Pass, gate.Pass},
		"does not say so":     {sampledCoin(5130, ""), "0.05", gate.Pass, gate.Warn},
		"too imprecise":       {sampledCoin(5130, stated), "0.012", gate.Unproved, gate.Pass},
		"beyond the margin":   {sampledCoin(5130, stated), "0.002", gate.Fail, gate.Pass},
		"beyond its sampling": {sampledCoin(5400, stated), "0.05", gate.Fail, gate.Fail},
	} {
		cfg := c.settings(t)
		cfg.Rounds, cfg.MarginRTP = 70_000, c.margin
		if r := run(t, cfg); r.Verdict != c.want || !hasFinding(r, "prizes", c.prizes) || r.Modes[0].Distribution.Source != "simulated" {
			t.Errorf("%s is %s: %+v", name, r.Verdict, r.Checks)
		}
	}
}

func TestLongCheck_VerdictsHoldOverManySeeds(t *testing.T) {
	tier.Long(t)
	honest := tier.Soak(20, 100) // seeds for each honest game
	jackpot := tiny.Join(screen, tiny.If(oneIn(300_000), pays(2000), tiny.If(below(tiny.Draw(17), 8), pays(2), pays(0))))
	medium := tiny.Join(screen, tiny.If(percent(9), pays(10), pays(0)))
	for name, c := range map[string]struct {
		trial
		seeds, leastPasses, mostPasses int
	}{
		"a jackpot and its true sd": {slot("0.947840", "0.470590", 2000, jackpot, `,"sd":"3.7838"`), honest, honest - honest/50, honest},
		"medium volatility":         {slot("0.9000", "0.0900", 10, medium, ""), honest, honest - honest/50, honest},
		"a pick and a gamble":       {choices(offerPick, volatilityPick, doubles(percent(48)), `,"rtp_worst":"0.6763","rtp_optimal":"0.9"`), honest, honest - honest/50, honest},
		"a sampled sheet":           {sampledCoin(5100, `,"sampled_rounds":10000`), honest, honest - honest/50, honest},
		// An error of exactly the margin passes about 1 of 1,000 checks; see power_test.go.
		"short by the margin":     {slot("0.9500", "0.0900", 11, medium, ""), honest / 4, 0, 0},
		"over by the margin":      {slot("0.8500", "0.0900", 10, medium, ""), honest / 4, 0, 0},
		"a gamble returning 1.03": {choices(offerGamble, pays(0), doubles(percent(51)), ""), honest / 10, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, verdicts := c.settings(t), map[gate.Verdict]int{}
			for seed := range c.seeds {
				cfg.Seed = uint64(seed + 1)
				r := run(t, cfg)
				verdicts[r.Verdict]++
				if c.leastPasses > 0 && r.Verdict == gate.Fail {
					t.Errorf("seed %d: %+v", cfg.Seed, r.Failures())
				}
			}
			t.Log(verdicts)
			if n := verdicts[gate.Pass]; n < c.leastPasses || n > c.mostPasses {
				t.Errorf("%d passes, want %d to %d", n, c.leastPasses, c.mostPasses)
			}
		})
	}
}
