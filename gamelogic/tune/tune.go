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
	"maps"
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

// Missed is a target that cannot be met, with the range of its figure. That range keeps the
// variant's targets that can be met.
type Missed struct {
	Variant string `json:"variant"`
	Target
	Low  Interval `json:"low"`
	High Interval `json:"high"`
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
	if err := f.run(ctx); err != nil {
		return nil, err
	}
	r := &Result{}
	for _, t := range f.tables {
		r.Tables = append(r.Tables, t.name)
	}
	for v, variant := range cfg.Variants {
		missed, err := f.missed(ctx, v, variant)
		if err != nil {
			return nil, fmt.Errorf("measure what variant %s can reach: %w", variant.Name, err)
		}
		r.Missed = append(r.Missed, missed...)
	}
	for v := 0; v < len(cfg.Variants) && r.Missed == nil; v++ {
		r.Variants = append(r.Variants, f.tuned(v, &cfg))
	}
	return r, nil
}

func (f *fit) goalOf(t Target) goal {
	g := goal{figure: t.Figure, value: t.Value, unit: 1, slack: otherSlack}
	g.mode = f.modes[slices.IndexFunc(f.modes, func(m *mode) bool { return m.Name == t.Mode })]
	if t.Figure == RTP {
		g.slack = rtpSlack
	} else if t.Figure == Feature {
		g.value, g.unit = 1/t.Value, 10/t.Value
	}
	return g
}

// missed returns the targets of a variant that are out of reach. One that only gives way to another is left out.
func (f *fit) missed(ctx context.Context, v int, variant Variant) ([]Missed, error) {
	var met []goal
	nearest := map[int]Interval{}
	for i, g := range f.goals[v] {
		if x := f.estimate(g.mode, v, g.figure).after(f.changes[v]); f.isMissed(g.miss(x)) {
			nearest[i] = x
		} else {
			g.slack = rtpSlack
			met = append(met, g)
		}
	}
	var outside, conflicting []Missed
	for _, i := range slices.Sorted(maps.Keys(nearest)) {
		g := f.goals[v][i]
		low, high, err := f.span(ctx, g, met, &variant.Targets[i])
		if err != nil {
			return nil, err
		}
		// The search for the target has measured one end more precisely, unless another target pulled at it too.
		if x := nearest[i]; x.Value < g.value && (len(nearest) == 1 || x.Value > high.Value) {
			high = x
		} else if x.Value > g.value && (len(nearest) == 1 || x.Value < low.Value) {
			low = x
		}
		low.Value, high.Value = max(0, min(low.Value, high.Value)), max(low.Value, high.Value)
		m := Missed{Variant: variant.Name, Target: variant.Targets[i], Low: low, High: high}
		if g.figure == Feature {
			m.Low, m.High = high.inverse(), low.inverse()
		}
		if g.value < low.Value || g.value > high.Value {
			outside = append(outside, m)
		} else {
			conflicting = append(conflicting, m)
		}
	}
	if outside == nil {
		return conflicting, nil
	}
	return outside, nil
}

// span measures the least and the most that a figure can be while other goals are met.
func (f *fit) span(ctx context.Context, g goal, met []goal, t *Target) (low, high Interval, err error) {
	ends := *f
	ends.margin, ends.stage, ends.modes, ends.goals, ends.tables = coarse/2, 0, nil, make([][]goal, 2), slices.Clone(f.tables)
	ends.shares = [][]float64{f.tables.source(), f.tables.source()}
	ends.progress = func(p Progress) { p.Range = t; f.progress(p) }
	copies := map[*mode]*mode{}
	for end, direction := range []float64{-1, 1} {
		extreme := g
		extreme.value, extreme.slack = g.value+direction*20*g.unit, extremeSlack
		for _, x := range append([]goal{extreme}, met...) {
			if copies[x.mode] == nil {
				copies[x.mode] = x.mode.unmeasured()
				ends.modes = append(ends.modes, copies[x.mode])
			}
			x.mode = copies[x.mode]
			ends.goals[end] = append(ends.goals[end], x)
		}
	}
	if err := ends.run(ctx); err != nil {
		return low, high, err
	}
	low, high = ends.estimate(copies[g.mode], 0, g.figure).after(ends.changes[0]), ends.estimate(copies[g.mode], 1, g.figure).after(ends.changes[1])
	return low, high, nil
}
