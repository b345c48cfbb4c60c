package gate

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/paths"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/internal/termtext"
)

// checker runs the stages. One goroutine owns it; stages start workers of
// their own and wait for them.
type checker struct {
	cfg    Config
	floor  *big.Rat // minimum RTP, or nil if there is none
	margin float64  // RTP margin, per unit of cost
	digest [32]byte
	r      *Report
	host   *gamelogic.Host   // nil until the module is loaded
	m      *gamelogic.Module // nil until the module is loaded, and for a table
	game   gamelogic.Game    // nil until the module or table is loaded
	par    *PAR              // nil if the PAR sheet is missing or unreadable
	corpus []*sample         // sample steps that later stages replay and mutate
	done   uint64            // progress of the current stage
	modes  []*modeState      // parallel to r.Modes

	paths      *paths.Sample // of all steps played; nil for a table, and in Measure
	unrecorded bool          // the check resumed from a checkpoint that has no such sample

	scripts map[string]string // the rounds that checks failed on, by Result.Detail

	brief      bool          // fewer steps are replayed and fuzzed; see effort
	measuring  bool          // Measure is running, so nothing is compared with declared figures
	simulating bool          // every mode's simulation has been set up
	booksValid bool          // every book of a table shows what it pays
	clockZero  time.Duration // value of Config.CPUTime at which nothing was spent
	published  time.Duration // time spent at the last checkpoint
}

// modeState holds a mode's intermediate results, which are not part of the report.
type modeState struct {
	savedMode
	mode    gamelogic.Mode
	report  *Mode
	exact   *proof.ExactResult // nil if the mode could not be enumerated
	cells   []cell             // expected distribution of wins, or nil if unknown
	source  string             // origin of cells: "exact" or "par"
	agrees  bool               // whether the simulation is consistent with cells
	tally   *tally             // final simulation results, or nil if not simulated
	sheetSD float64            // standard deviation of the PAR sheet's distribution, or 0
	played  []*playedBlock     // next blocks of the current run
	largest string             // script of the largest simulated win, once it has been needed
	found   foundRound         // the largest win of the search, if there was one
	plan    *turnPlan          // of the bound's current turn, or nil

	// These fields serve the estimate.
	pilot      *tally
	pilotSpeed speed
	leaves     uint64
}

func newChecker(cfg Config) (*checker, error) {
	digest, sizeBytes := cfg.identify()
	c := &checker{cfg: cfg, digest: digest, scripts: map[string]string{}}
	if cfg.FloorRTP != "" {
		floor, ok := new(big.Rat).SetString(cfg.FloorRTP)
		if !ok || len(cfg.FloorRTP) > 24 || floor.Sign() < 0 || floor.Cmp(big.NewRat(1, 1)) > 0 {
			return nil, fmt.Errorf("%w: the floor %q is not a decimal between 0 and 1, like 0.85", ErrConfig, cfg.FloorRTP)
		}
		c.floor = floor
	}
	margin, ok := decimal(cmp.Or(cfg.MarginRTP, DefaultMarginRTP))
	if !ok || len(cfg.MarginRTP) > 24 || margin.Sign() == 0 || margin.Cmp(big.NewRat(1, 2)) > 0 {
		return nil, fmt.Errorf("%w: the margin %q is not a decimal above 0 and at most 0.5, like 0.005", ErrConfig, cfg.MarginRTP)
	}
	c.margin = float(margin)
	if c.cfg.Rounds == 0 {
		c.cfg.Rounds = DefaultRounds
	}
	c.cfg.MaxRounds = max(c.cfg.MaxRounds, c.cfg.Rounds)
	if c.cfg.MaxLeaves == 0 {
		c.cfg.MaxLeaves = DefaultMaxLeaves
	}
	if c.cfg.Workers <= 0 {
		c.cfg.Workers = runtime.GOMAXPROCS(0)
	}
	if cfg.Budget < 0 {
		return nil, fmt.Errorf("%w: the budget %s is negative", ErrConfig, cfg.Budget)
	}
	c.startClock()
	c.r = &Report{
		Schema: ReportVersion, Kind: ReportKind, ModuleDigest: hex.EncodeToString(c.digest[:]), ModuleBytes: sizeBytes,
		Meter: meter.Version, Checks: []Result{}, Modes: []Mode{},
		Asked: Asked{Rounds: c.cfg.Rounds, Seed: c.cfg.Seed, FloorRTP: c.cfg.FloorRTP, MaxLeaves: c.cfg.MaxLeaves, MarginRTP: cmp.Or(cfg.MarginRTP, DefaultMarginRTP)},
	}
	if c.cfg.MaxRounds > c.cfg.Rounds {
		c.r.Asked.MaxRounds = min(c.cfg.MaxRounds, 1<<53-1) // exact in every JSON parser
	}
	if len(cfg.PAR) > 0 {
		d := sha256.Sum256(cfg.PAR)
		c.r.PARDigest = hex.EncodeToString(d[:])
	}
	return c, nil
}

func (c *checker) runStages(ctx context.Context, stages func(*checker, context.Context) error) (_ *Report, err error) {
	if err := c.decode(ctx); err != nil {
		return nil, err
	}
	if c.host != nil {
		defer func() { err = errors.Join(err, c.host.Close()) }()
	}
	if t, ok := c.game.(*table.Game); ok {
		defer t.Close()
	}
	if err := stages(c, ctx); err != nil {
		c.checkpoint()
		return nil, err
	}
	if c.r.BudgetSpent {
		c.checkpoint()
	}
	c.r.roundFloats()
	switch {
	case c.r.Passed():
		c.r.Verdict = Pass
	case len(c.r.Failures()) > 0:
		c.r.Verdict = Fail
	default:
		c.r.Verdict = Unproved
	}
	return c.r, nil
}

// stages runs all stages after decode.
func (c *checker) stages(ctx context.Context) error {
	if c.game == nil {
		for _, s := range Stages()[1:] {
			c.skip(s, string(s), "the module could not be loaded")
		}
		return nil
	}
	c.manifest()
	c.sheet()
	for _, stage := range []func(context.Context) error{
		c.determinism, c.openingChoice, c.advice, c.stakes, c.presentations, c.payTable,
		c.fuzz, c.exact, c.simulate, c.searchLargestWins,
	} {
		c.done = 0
		if err := stage(ctx); err != nil {
			return err
		}
	}
	c.judgeAll()
	if err := c.interpreted(ctx); err != nil {
		return err
	}
	if err := c.timing(ctx); err != nil {
		return err
	}
	slices.SortStableFunc(c.r.Checks, func(a, b Result) int { return slices.Index(Stages(), a.Stage) - slices.Index(Stages(), b.Stage) })
	c.repeatFailures(ctx)
	return c.repeatLargestWins(ctx)
}

// listModes adds the modes that can be played to the checker and the report.
func (c *checker) listModes() {
	stake := c.game.Manifest().WholeStakeMinor()
	for _, mode := range c.game.Manifest().Modes {
		cost, err := mode.CostMinor(stake)
		if err != nil {
			continue // already reported as manifest-cost
		}
		c.modes = append(c.modes, &modeState{mode: mode})
		c.r.Modes = append(c.r.Modes, Mode{
			Mode: mode.Name, StakeMinor: stake, CostMinor: cost,
			Declared: Declared{RTP: mode.RTP, HitFrequency: mode.HitFrequency, MaxWinX: mode.MaxWinX},
		})
	}
	for i, s := range c.modes {
		s.report = &c.r.Modes[i]
		if p := c.sheetMode(s); p != nil && len(p.Distribution) > 0 && p.CostX100 > 0 {
			s.sheetSD = sdOf(p)
		}
	}
}

func (c *checker) skip(s Stage, name, why string) {
	c.add(s, name, "", Skip, nil, "not asked: %s", why)
}

func (c *checker) hostConfig() gamelogic.HostConfig {
	return gamelogic.HostConfig{Allow: [][32]byte{c.digest}, Diagnose: true}
}

func (c *checker) progress(s Stage, done, total uint64) {
	if c.cfg.Progress != nil {
		c.cfg.Progress(s, done, total)
	}
}

func (c *checker) add(s Stage, name, mode string, v Verdict, figures []Figure, format string, args ...any) {
	// The host attaches the step to every fault of the module, so each stage only has to quote its error.
	detail, script := roundscript.Detach(fmt.Sprintf(format, args...))
	detail, _, _ = strings.Cut(detail, "\n") // the rest is a stack trace, or other workers' errors
	if detail = termtext.Line(detail); script != "" {
		c.scripts[detail] = script
	}
	c.r.Checks = append(c.r.Checks, Result{Stage: s, Name: name, Mode: mode, Verdict: v, Detail: detail, Figures: figures})
}
