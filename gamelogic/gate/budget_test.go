package gate_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// virtualCPU makes every simulated round cost a millisecond.
func virtualCPU(cfg *gate.Config) {
	var rounds uint64
	cfg.CPUTime = func() time.Duration { return time.Duration(rounds) * time.Millisecond }
	cfg.Progress = func(s gate.Stage, done, _ uint64) {
		if s == gate.StageSimulate {
			rounds = done
		}
	}
}

// volatileSpin returns 0.96 with a standard deviation of 24.
var volatileSpin = tiny.Join(screen, tiny.If(oneIn(625), pays(600), pays(0)))

// twoModes has a volatile base mode, and a second mode that declares the figures of a coin.
func twoModes(second []byte) trial {
	x := slot("0.9600", "0.0016", 600, tiny.If(tiny.Load(8), second, volatileSpin), `},{"id":1,"name":"calm","cost_x100":100,"rtp":"0.5","hit_frequency":"0.5","max_win_x":1`)
	base := x.change
	x.change = func(g *tiny.Game) {
		base(g)
		g.Manifest.Modes = append(g.Manifest.Modes, gamelogic.Mode{ID: 1, Name: "calm", CostX100: 100, RTP: "0.5", HitFrequency: "0.5", MaxWinX: 1})
	}
	x.config = func(c *gate.Config) { reduced(c); c.MarginRTP, c.Workers = "", 2 }
	return x
}

func TestCheck_SpentBudgetNeedsReview(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	cfg := twoModes(coinToss).settings(t)
	virtualCPU(&cfg)
	cfg.Budget = 200 * time.Second
	r := run(t, cfg)
	if r.Verdict != gate.Unproved || !r.BudgetSpent || r.Modes[0].Simulated.Rounds > 4*proof.BlockRounds {
		t.Fatalf("%s: %+v", r.Verdict, r.Checks)
	}
	for _, open := range r.Open() {
		if open.Mode != "base" {
			t.Errorf("the cheap mode did not finish: %+v", open)
		}
	}
	reportsSay(t, r, "needs review", "the budget ran out", "between 0.", "cannot distinguish")
	// An approver's summary gives RTPCI999, so it must be the interval of the verdict.
	limits := r.Modes[0].Simulated.RTPCI999
	reportsSay(t, r, fmt.Sprintf("between %.4f and %.4f", limits[0], limits[1]), fmt.Sprintf("%.4f to %.4f", limits[0], limits[1]))
}

// The volatile mode needs about 730 million rounds, which no machine plays in a millisecond.
func TestCheck_EstimateComesFirst(t *testing.T) {
	t.Parallel()
	cfg := twoModes(coinToss).settings(t)
	var estimates []gate.Estimate
	cfg.Budget, cfg.Estimate = time.Millisecond, func(e gate.Estimate) { estimates = append(estimates, e) }
	cfg.Progress = func(s gate.Stage, _, _ uint64) {
		if s == gate.StageSimulate && len(estimates) == 0 {
			t.Fatal("the simulation started without an estimate")
		}
	}
	r := run(t, cfg)
	if e := estimates[0]; !e.OverBudget || e.Needed <= e.Spent || e.Remaining != 0 || r.Verdict != gate.Unproved {
		t.Errorf("%+v, %s: %+v", e, r.Verdict, r.Failures())
	}
	reportsSay(t, r, "between 0.")
}

func TestCheck_WrongModeFailsEarly(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r := twoModes(tiny.Join(screen, tiny.Close(percent(55)))).check(t)
	fails(t, r, "simulated-rtp", `mode "calm"`)
	if n := r.Modes[0].Simulated.Rounds; n > 4*proof.BlockRounds {
		t.Errorf("the other mode played %d rounds", n)
	}
}

func encoded(t *testing.T, r *gate.Report) []byte {
	t.Helper()
	raw, err := r.JSON()
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestCheck_ResumeGivesTheSameReport(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for name, x := range map[string]trial{"simulated": pickAndGamble(), "enumerated": {play: coinToss}} {
		t.Run(name, func(t *testing.T) {
			cfg := x.settings(t)
			cfg.Rounds, cfg.Workers = proof.BlockRounds+5000, 3
			want := encoded(t, run(t, cfg))

			// Stop in the second block, or in the comparison of strategies.
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			first := cfg
			first.Workers, first.Checkpoint = 1, func(state []byte) { cfg.Resume = state }
			first.Progress = func(s gate.Stage, done, _ uint64) {
				if s == gate.StageSimulate && done >= map[string]uint64{"simulated": 4000}[name]+proof.BlockRounds {
					cancel()
				}
			}
			if _, err := gate.CheckBriefly(ctx, first); !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
			var restarted bool
			cfg.Progress = func(s gate.Stage, done, _ uint64) { restarted = restarted || s == gate.StageSimulate && done == 0 }
			if got := encoded(t, run(t, cfg)); restarted || !bytes.Equal(got, want) {
				t.Errorf("restarted: %v, got\n%s\nwant\n%s", restarted, got, want)
			}
			if name == "enumerated" {
				cfg.Seed++
			} else {
				cfg.Resume = bytes.Replace(cfg.Resume, []byte("65536"), []byte("65537"), 1)
			}
			if run(t, cfg); !restarted {
				t.Error("a stale or corrupt checkpoint was used")
			}
		})
	}
}
