package studio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// Simulate holds the flags of `edgereel studio simulate`.
type Simulate struct {
	Module string `arg:"" help:"The module." placeholder:"M.wasm" type:"existingfile"`
	Mode   string `help:"The bet mode." required:""`
	Rounds Count  `help:"Number of rounds, such as 50000 or 1e8." default:"1e6"`
	Seed   uint64 `help:"The same seed gives the same rounds on any machine." default:"1"`
	Stake  int64  `help:"Stake in minor units; default is the smallest with whole wins." placeholder:"MINOR"`
	Resume string `help:"Save progress to this file, and resume from it if it exists." placeholder:"FILE" type:"path" name:"checkpoint"`
	JSON   bool   `help:"Print JSON, see docs/cli-json.md."`
}

// SimulateReport is what --json prints.
type SimulateReport struct {
	Schema       int     `json:"schema"`
	ModuleDigest string  `json:"module_digest"`
	Mode         string  `json:"mode"`
	StakeMinor   int64   `json:"stake_minor"`
	Seed         uint64  `json:"seed"`
	Rounds       uint64  `json:"rounds"`
	RTP          float64 `json:"rtp"` // won / cost of all rounds
	// RTPCI99: 99% confidence interval of the RTP; reliable only if the run included
	// the large wins.
	RTPCI99            [2]float64 `json:"rtp_ci99"`
	HitFrequency       float64    `json:"hit_frequency"`         // share of rounds that pay
	SD                 float64    `json:"sd"`                    // standard deviation of a round's win per unit of cost
	MaxWinX            float64    `json:"max_win_x"`             // largest observed win, per unit of cost
	FeatureFrequency   float64    `json:"feature_frequency"`     // share of rounds of more than one step, apart from a table's collect
	FuelMax            int64      `json:"fuel_max"`              // most fuel used by one step
	RoundsPerCPUSecond float64    `json:"rounds_per_cpu_second"` // speed of this run; all other figures are the same on any machine
	OutcomeDigest      string     `json:"outcome_digest"`        // SHA-256 of the simulation's parameters and every round in order
	RepeatLargest      string     `json:"repeat_largest"`        // the command that plays the round with the largest win
	// MaxWinOdds: how often a round paid exactly the declared maximum; null if an older checkpoint did not count that.
	MaxWinOdds *gate.Odds `json:"max_win_odds"`
	// FeatureOdds: how often a round had a feature.
	FeatureOdds gate.Odds `json:"feature_odds"`
	// Breakdown: the RTP by feature, and by symbol and count.
	Breakdown *breakdown.Parts `json:"breakdown"`
}

func (*Simulate) Help() string {
	return `Plays random rounds on all cores, with the same code as real play and the
module's declared strategy. The module runs locally and does not need to be
approved. It prints a command that repeats the round with the largest win, or a
round that fails. Two tables break the RTP down by feature, and by symbol and
count. With --checkpoint, Ctrl-C saves the finished rounds, and the same command
continues from them.

Examples:
  edgereel studio simulate game.wasm --mode base
  edgereel studio simulate game.wasm --mode base --rounds 1e8 --seed 7 --checkpoint run.json --json`
}

// Do simulates game rounds and prints their statistics.
func (s *Simulate) Do(ctx context.Context, out io.Writer, p *Progress) error {
	m, host, err := loadForDiagnosis(ctx, s.Module)
	if err != nil {
		return err
	}
	stakeMinor, err := analysisStake(m, s.Mode, s.Stake, p)
	var res proof.SimulateResult
	cfg := proof.SimulateConfig{
		Mode: s.Mode, StakeMinor: stakeMinor, Rounds: uint64(s.Rounds), Seed: s.Seed, Checkpoint: s.Resume,
		CPUTime: cputime.Used, Progress: p.tell, Breakdown: true,
	}
	if err == nil {
		res, err = proof.Simulate(ctx, m, cfg)
		p.end()
	}
	var hint, largest string
	if err == nil {
		hint = smallStake(ctx, m, s.Mode, stakeMinor, res.RTP)
		largest, err = res.Largest.Script(ctx, m, cfg)
	}
	repeat := repeater{s.Module, s.JSON}
	if err := errors.Join(repeat.report(ctx, m, out, err), host.Close()); err != nil {
		return err
	}
	if hint != "" {
		p.say("%s", hint)
	}
	r := SimulateReport{
		Schema: 1, ModuleDigest: digestText(res.ModuleDigest), Mode: s.Mode, StakeMinor: stakeMinor, Seed: s.Seed,
		Rounds: res.Rounds, RTP: res.RTP, RTPCI99: res.RTPCI99, HitFrequency: res.HitFrequency, SD: res.SD, MaxWinX: res.MaxWinX,
		FeatureFrequency: res.FeatureFrequency, FuelMax: res.FuelMax, RoundsPerCPUSecond: res.RoundsPerCPUSecond, OutcomeDigest: digestText(res.OutcomeDigest),
		RepeatLargest: repeat.command(largest), Breakdown: res.Breakdown,
		FeatureOdds: gate.OddsOf(uint64(math.Round(res.FeatureFrequency*float64(res.Rounds))), res.Rounds),
	}
	declared, _ := m.Manifest().Mode(s.Mode)
	if largest := res.Largest.WinMinor; largest/stakeMinor < declared.MaxWinX {
		r.MaxWinOdds = new(gate.OddsOf(0, res.Rounds))
	} else if res.LargestRounds > 0 {
		r.MaxWinOdds = new(gate.OddsOf(res.LargestRounds, res.Rounds))
	}
	if s.JSON {
		return printJSON(out, r)
	}
	_, err = fmt.Fprintf(out, `module             %s
rounds             %d
RTP                %.6f %%   99 %% within %.6f %% and %.6f %%, declared %s
hit frequency      %.6f
SD                 %.4f of the cost
largest win        %.2f × the cost
maximum win        %d × the stake, %s
feature frequency  %.6f, %s
fuel               %d at most in a step
speed              %.0f rounds per CPU second
outcomes           %s
To repeat the largest win: %s
`, r.ModuleDigest, r.Rounds, 100*r.RTP, 100*r.RTPCI99[0], 100*r.RTPCI99[1], declared.RTP, r.HitFrequency, r.SD, r.MaxWinX,
		declared.MaxWinX, oddsText(r.MaxWinOdds), r.FeatureFrequency, oddsText(&r.FeatureOdds), r.FuelMax, r.RoundsPerCPUSecond, r.OutcomeDigest, r.RepeatLargest)
	if b := r.Breakdown; b == nil || b.Rounds < r.Rounds {
		p.say("the checkpoint has no breakdown of its rounds, so the tables leave them out: delete it to get one of all rounds")
	}
	return errors.Join(err, r.Breakdown.WriteText(out))
}

func oddsText(o *gate.Odds) string {
	switch {
	case o == nil:
		return "reached, but the checkpoint did not count how often: delete it to get the odds"
	case o.Count == 0:
		return fmt.Sprintf("never reached   99 %% rarer than 1 in %.0f", o.OneInLow)
	}
	decimals := max(0, 3-int(math.Log10(o.OneIn)))
	return fmt.Sprintf("1 in %.[1]*[2]f   99 %% within 1 in %.[1]*[3]f and 1 in %.[1]*[4]f, from %[5]d of the rounds", decimals, o.OneIn, o.OneInLow, o.OneInHigh, o.Count)
}
