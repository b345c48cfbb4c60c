package studio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic/breakdown"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// Exact holds the flags of `edgereel studio exact`.
type Exact struct {
	Module    string `arg:"" help:"The module." placeholder:"M.wasm" type:"existingfile"`
	Mode      string `help:"The bet mode." required:""`
	Stake     int64  `help:"Stake in minor units; default is the smallest with whole wins." placeholder:"MINOR"`
	MaxLeaves Count  `help:"Give up if there are more draw sequences than this." default:"4e9"`
	Wins      bool   `help:"Also print the probability of each total round win."`
	JSON      bool   `help:"Print JSON, see docs/cli-json.md."`
}

// ExactReport is what --json prints. The statistics are null if the mode has too many
// draw sequences to enumerate.
type ExactReport struct {
	Schema       int    `json:"schema"`
	ModuleDigest string `json:"module_digest"`
	Mode         string `json:"mode"`
	StakeMinor   int64  `json:"stake_minor"`
	// RTP: win per unit of cost under the declared strategy, as a float and as an
	// exact fraction.
	RTP             *float64 `json:"rtp"`
	RTPNum          string   `json:"rtp_num"`
	RTPDen          string   `json:"rtp_den"`
	HitFrequency    *float64 `json:"hit_frequency"` // share of rounds that pay
	HitFrequencyNum string   `json:"hit_frequency_num"`
	HitFrequencyDen string   `json:"hit_frequency_den"`
	SD              *float64 `json:"sd"` // standard deviation of a round's win, per unit of cost
	VarianceNum     string   `json:"variance_num"`
	VarianceDen     string   `json:"variance_den"`
	MaxWinX         *float64 `json:"max_win_x"`    // largest win per unit of cost; null if only the declared maximum limits it
	RTPDeclared     *float64 `json:"rtp_declared"` // the same as rtp
	RTPDeclaredNum  string   `json:"rtp_declared_num"`
	RTPDeclaredDen  string   `json:"rtp_declared_den"`
	RTPOptimal      *float64 `json:"rtp_optimal"` // RTP of the best strategy
	RTPOptimalNum   string   `json:"rtp_optimal_num"`
	RTPOptimalDen   string   `json:"rtp_optimal_den"`
	RTPWorst        *float64 `json:"rtp_worst"` // RTP of the worst strategy
	RTPWorstNum     string   `json:"rtp_worst_num"`
	RTPWorstDen     string   `json:"rtp_worst_den"`
	States          uint64   `json:"states"`    // number of distinct round states
	Leaves          uint64   `json:"leaves"`    // sequences of draws of one step, over all states, actions and choices
	Countable       bool     `json:"countable"` // whether the whole tree was enumerated; if not, the figures are null and the counts are lower bounds
	// OnlyBounds is set if rtp_optimal and rtp_worst may be out of a player's reach, because
	// there are too many visible histories to solve.
	OnlyBounds bool `json:"only_bounds,omitempty"`
	// Opening holds the results for only the first step of a round. It is the fallback
	// if whole rounds are too many to enumerate.
	Opening *ExactOpening `json:"opening"`
	// Wins is the distribution of a whole round's win, only with --wins.
	Wins []ExactWin `json:"wins,omitempty"`
	// NoWins says why the distribution is missing.
	NoWins string `json:"no_wins,omitempty"`
	// Breakdown: the RTP by feature, and by symbol and count.
	Breakdown *breakdown.Parts `json:"breakdown"`
}

// ExactOpening holds the exact figures for the first step of a round.
type ExactOpening struct {
	Leaves    uint64  `json:"leaves"`
	RTP       float64 `json:"rtp"`
	RTPNum    string  `json:"rtp_num"`
	RTPDen    string  `json:"rtp_den"`
	Closes    float64 `json:"closes"` // probability that the first step closes the round
	ClosesNum string  `json:"closes_num"`
	ClosesDen string  `json:"closes_den"`
}

// ExactWin is one win and its probability as a fraction.
type ExactWin struct {
	WinMinor int64  `json:"win_minor"`
	Num      string `json:"num"`
	Den      string `json:"den"`
}

func (*Exact) Help() string {
	return `Enumerates every sequence of draws in every state of the mode, with the same
code as real play, and prints exact fractions. The figures assume the module's
declared strategy, or the first offered action if it has none. If the player has
choices, the RTP of the best and worst strategies is printed too. The estimated
size is shown before the enumeration starts. Two tables break the RTP down by
feature, and by symbol and count.

The module runs locally and does not need to be approved.

Exit codes: 0 computed, 10 too large to enumerate, 1 any other error.

Examples:
  edgereel studio exact game.wasm --mode base
  edgereel studio exact game.wasm --mode base --wins
  edgereel studio exact game.wasm --mode base --json | jq -r '.rtp_num + "/" + .rtp_den'`
}

// Do enumerates every draw sequence of the bet mode and prints the report.
func (e *Exact) Do(ctx context.Context, out io.Writer, p *Progress) error {
	m, host, err := loadForDiagnosis(ctx, e.Module)
	if err != nil {
		return err
	}
	stakeMinor, err := analysisStake(m, e.Mode, e.Stake, p)
	var res proof.ExactResult
	if err == nil {
		res, err = proof.Exact(ctx, m, proof.ExactConfig{
			Mode: e.Mode, StakeMinor: stakeMinor, MaxLeaves: uint64(e.MaxLeaves), Opening: true, BreakdownLeaves: math.MaxUint64, Progress: p.tell,
			Survey: func(s proof.Size) {
				p.say("at least %d states and %d leaves to walk", s.States, s.Leaves)
			},
		})
		p.end()
	}
	hint, tooLarge := "", err
	switch {
	case errors.Is(err, proof.ErrTooLarge):
		err = nil
	case err == nil:
		hint = smallStake(ctx, m, e.Mode, stakeMinor, *float(res.RTP))
	}
	err = repeater{e.Module, e.JSON}.report(ctx, m, out, err)
	if err := errors.Join(err, host.Close()); err != nil {
		return err
	}
	r := newExactReport(e.Mode, stakeMinor, &res)
	if e.Wins {
		r.addWins(&res)
	} else {
		res.Wins = nil
	}
	if tooLarge != nil {
		p.say("%v", tooLarge)
	}
	if hint != "" {
		p.say("%s", hint)
	}
	if e.JSON {
		err = printJSON(out, r)
	} else {
		err = r.print(out, &res)
	}
	if err == nil && !res.Countable {
		return ErrNo
	}
	return err
}

func newExactReport(mode string, stakeMinor int64, res *proof.ExactResult) *ExactReport {
	r := &ExactReport{
		Schema: 1, ModuleDigest: digestText(res.ModuleDigest), Mode: mode, StakeMinor: stakeMinor,
		RTP: float(res.RTP), HitFrequency: float(res.HitFrequency), SD: root(res.Variance), MaxWinX: float(res.MaxWinX),
		RTPOptimal: float(res.RTPOptimal), RTPWorst: float(res.RTPWorst),
		States: res.States, Leaves: res.Leaves, Countable: res.Countable, OnlyBounds: !res.Solved(), Breakdown: res.Breakdown,
	}
	r.RTPNum, r.RTPDen = fraction(res.RTP)
	r.HitFrequencyNum, r.HitFrequencyDen = fraction(res.HitFrequency)
	r.VarianceNum, r.VarianceDen = fraction(res.Variance)
	if o := res.Opening; o != nil {
		r.Opening = &ExactOpening{Leaves: o.Leaves, RTP: *float(o.RTP), Closes: *float(o.Closes)}
		r.Opening.RTPNum, r.Opening.RTPDen = fraction(o.RTP)
		r.Opening.ClosesNum, r.Opening.ClosesDen = fraction(o.Closes)
	}
	if r.RTPDeclared = r.RTP; res.RTPOptimal == nil { // the player has no choices, so every strategy has the same RTP
		r.RTPOptimal, r.RTPWorst = r.RTP, r.RTP
		res.RTPOptimal, res.RTPWorst = res.RTP, res.RTP
	}
	r.RTPDeclaredNum, r.RTPDeclaredDen = r.RTPNum, r.RTPDen
	r.RTPOptimalNum, r.RTPOptimalDen = fraction(res.RTPOptimal)
	r.RTPWorstNum, r.RTPWorstDen = fraction(res.RTPWorst)
	return r
}

func (r *ExactReport) addWins(res *proof.ExactResult) {
	r.NoWins = res.WhyNoWins
	for _, w := range res.Wins {
		r.Wins = append(r.Wins, ExactWin{w.WinMinor, w.Probability.Num().String(), w.Probability.Denom().String()})
	}
}

func (r *ExactReport) print(out io.Writer, res *proof.ExactResult) error {
	fmt.Fprintf(out, "module         %s\nsize           %d states, %d leaves", r.ModuleDigest, r.States, r.Leaves)
	if !r.Countable {
		_, err := fmt.Fprintln(out, " at least: too large to be counted")
		if o := res.Opening; o != nil {
			_, err = fmt.Fprintf(out, "first step     %d leaves: it returns %s %% by itself and ends the round with probability %s\n", o.Leaves, percent(o.RTP), o.Closes.FloatString(10))
		}
		return err
	}
	fmt.Fprintf(out, "\nRTP            %s %%, %s of the cost\n", percent(res.RTP), res.RTP.RatString())
	if r.OnlyBounds {
		fmt.Fprintf(out, "  optimal      %s to %s %%\n  worst        %s to %s %%\n", percent(res.Playable.Optimal), percent(res.RTPOptimal), percent(res.RTPWorst), percent(res.Playable.Worst))
	} else if res.RTPOptimal.Cmp(res.RTPWorst) != 0 {
		fmt.Fprintf(out, "  optimal      %s %%\n  worst        %s %%\n", percent(res.RTPOptimal), percent(res.RTPWorst))
	}
	most := "as declared: a cycle of states pays"
	if res.MaxWinX != nil {
		most = fmt.Sprintf("%.2f × the cost", *r.MaxWinX)
	}
	_, err := fmt.Fprintf(out, "hit frequency  %.9f\nSD             %.6f of the cost\nlargest win    %s\n", *r.HitFrequency, *r.SD, most)
	if r.NoWins != "" {
		_, err = fmt.Fprintf(out, "wins           no distribution: %s\n", r.NoWins)
	}
	for _, w := range res.Wins {
		_, err = fmt.Fprintf(out, "win            %12d = %s × the stake  %s = %.12g\n", w.WinMinor, exactly(big.NewRat(w.WinMinor, r.StakeMinor)), w.Probability.RatString(), *float(w.Probability))
	}
	return errors.Join(err, r.Breakdown.WriteText(out))
}

// percent formats r as a percentage with ten decimal places, as PAR sheets do.
func percent(r *big.Rat) string {
	return new(big.Rat).Mul(r, big.NewRat(100, 1)).FloatString(10)
}
