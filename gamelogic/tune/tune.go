// Package tune finds the weights with which the variants of a game meet a studio's targets, and
// writes their PAR sheets. It measures the game through native samplers. The release check uses
// nothing of it. DESIGN.md describes the method.
package tune

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// Config describes a run. Its result depends on neither the number nor the speed of the samplers.
type Config struct {
	Manifest *gamelogic.Manifest
	Variants []Variant
	// Margin is the most by which an RTP or hit frequency may miss its target, at 99% confidence.
	// The odds of a feature may miss theirs by ten times that part of them.
	Margin float64
	Seed   uint64
	// Samplers are the input and output of processes that run sdk/rust/sampler with the game.
	Samplers []io.ReadWriter
	Progress func(Progress)
}

// Progress reports the finished replicates of a stage, or if Total is 0, the widest interval that it reached.
type Progress struct {
	Stage, Done, Total int
	Half               float64
	Range              *Target // set while the range of a missed target is measured
}

// Result has either all variants or the targets that cannot be met.
type Result struct {
	Variants []Tuned
	Missed   []Missed
	Tables   []string // the names of the tunable tables that the game has drawn from
}

// Tuned is a variant that meets its targets.
type Tuned struct {
	Weights map[string][]uint32 // by table
	Sheet   *gate.PAR
	Modes   []Figures
}

// Run tunes the variants together.
func Run(ctx context.Context, cfg Config) (*Result, error) {
	if slices.ContainsFunc(cfg.Manifest.Actions, func(a gamelogic.Action) bool { return a.Choices > 1 }) {
		return nil, errors.New("the game has an action with choices, but only games without choices can be tuned: use `edgereel studio par` for its sheet")
	}
	f := &fit{
		samplers: make(chan *bufio.ReadWriter, len(cfg.Samplers)), random: rand.New(rand.NewPCG(cfg.Seed, 0)), //nolint:gosec // it must repeat
		progress: cfg.Progress, margin: cfg.Margin, shares: make([][]float64, len(cfg.Variants)),
	}
	for _, s := range cfg.Samplers {
		f.samplers <- bufio.NewReadWriter(bufio.NewReader(s), bufio.NewWriter(s))
	}
	for _, declared := range cfg.Manifest.Modes {
		f.modes = append(f.modes, newMode(cfg.Manifest, declared))
	}
	for _, v := range cfg.Variants {
		var goals []goal
		for _, t := range v.Targets {
			goals = append(goals, f.goalOf(t))
		}
		f.goals = append(f.goals, goals)
	}
	missed, err := f.search(ctx, cfg.Variants)
	if err == nil && slices.ContainsFunc(missed, Missed.isInRange) {
		// The source's weights may be too small to show their effect, so start where the ranges did.
		for v := range f.shares {
			f.shares[v] = f.tables.even()
		}
		for _, m := range f.modes {
			*m = *m.unmeasured()
		}
		missed, err = f.search(ctx, cfg.Variants)
	}
	if err != nil {
		return nil, err
	}
	r := &Result{Missed: missed}
	for _, t := range f.tables {
		r.Tables = append(r.Tables, t.name)
	}
	for v := 0; v < len(cfg.Variants) && r.Missed == nil; v++ {
		r.Variants = append(r.Variants, f.tuned(v, &cfg))
	}
	return r, nil
}

func (f *fit) goalOf(t Target) goal {
	g := t.goal()
	g.mode = f.modes[slices.IndexFunc(f.modes, func(m *mode) bool { return m.Name == t.Mode })]
	return g
}

// goal returns the target as a goal that has no mode yet.
func (t Target) goal() goal {
	g := goal{figure: t.Figure, value: t.Value, unit: 1, slack: otherSlack}
	if t.Figure == RTP {
		g.slack = rtpSlack
	} else if t.Figure == Feature {
		g.value, g.unit = 1/t.Value, 10/t.Value
	}
	return g
}

// Check returns an error if one of the figures misses the variant's target by more than the margin.
func (v Variant) Check(modes []Figures, margin float64) error {
	for _, t := range v.Targets {
		figures := modes[slices.IndexFunc(modes, func(x Figures) bool { return x.Mode == t.Mode })]
		value := figures.of(t.Figure)
		mean := Interval{Value: value}
		if t.Figure == Feature {
			mean = mean.inverse()
		}
		if miss, _ := t.goal().miss(mean); miss > margin {
			return fmt.Errorf("the %s of mode %s is %.6g, which misses the target %.6g by more than the margin",
				t.Figure, t.Mode, value, t.Value)
		}
	}
	return nil
}
