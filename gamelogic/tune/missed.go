package tune

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// Missed is a target that cannot be met, with the range of its figure. That range keeps the
// variant's targets that can be met.
type Missed struct {
	Variant string `json:"variant"`
	Target
	Low  Interval `json:"low"`
	High Interval `json:"high"`
}

func (m Missed) isInRange() bool { return m.Low.Value < m.Value && m.Value < m.High.Value }

// search moves the shares towards the targets, and returns those that it cannot meet.
func (f *fit) search(ctx context.Context, variants []Variant) (all []Missed, err error) {
	if err := f.run(ctx); err != nil {
		return nil, err
	}
	for v, variant := range variants {
		missed, err := f.missed(ctx, v, variant)
		if err != nil {
			return nil, fmt.Errorf("measure what variant %s can reach: %w", variant.Name, err)
		}
		all = append(all, missed...)
	}
	return all, nil
}

// missed returns the targets of a variant that are out of reach. One that was missed only because of
// a later one is held while the later ranges are measured, and is left out.
func (f *fit) missed(ctx context.Context, v int, variant Variant) ([]Missed, error) {
	var met []goal
	nearest := map[int]Interval{}
	for i, g := range f.goals[v] {
		if x := g.mode.after(f.estimate(g.mode, v, g.figure), g.figure, f.changes[v]); f.isMissed(g.miss(x)) {
			nearest[i] = x
		} else {
			g.slack = rtpSlack
			met = append(met, g)
		}
	}
	var outside, inside []Missed
	for _, i := range slices.Sorted(maps.Keys(nearest)) {
		g := f.goals[v][i]
		if slices.ContainsFunc(outside, func(m Missed) bool { return m.Mode == g.mode.Name }) {
			continue // the target that is out of reach has probably pulled this one away
		}
		low, high, err := f.span(ctx, g, met, &variant.Targets[i])
		if err != nil {
			return nil, err
		}
		// The search for a single target has measured the near end more precisely.
		if x := nearest[i]; len(nearest) == 1 && x.Value < g.value && high.Value-high.Half < g.value {
			high = x
		} else if len(nearest) == 1 && x.Value > g.value && low.Value+low.Half > g.value {
			low = x
		}
		low.Value, high.Value = max(0, min(low.Value, high.Value)), max(low.Value, high.Value)
		m := Missed{Variant: variant.Name, Target: variant.Targets[i], Low: low, High: high}
		if g.figure == Feature {
			m.Low, m.High = high.inverse(), low.inverse()
		}
		if !m.isInRange() {
			outside = append(outside, m)
		} else {
			g.slack = rtpSlack
			inside, met = append(inside, m), append(met, g)
		}
	}
	if outside == nil {
		return inside, nil
	}
	return outside, nil
}

// span measures the least and the most that a figure can be while other goals are met.
func (f *fit) span(ctx context.Context, g goal, met []goal, t *Target) (low, high Interval, err error) {
	ends := *f
	ends.margin, ends.stage, ends.modes, ends.goals, ends.tables = coarse/4, 0, nil, make([][]goal, 2), slices.Clone(f.tables)
	ends.shares = [][]float64{f.tables.even(), f.tables.even()}
	ends.ranging = true
	if g.figure != RTP { // then the time goes into the RTPs that are held
		ends.margin = coarse
	}
	ends.progress = func(p Progress) { p.Range = t; f.progress(p) }
	copies := map[*mode]*mode{}
	for end, direction := range []float64{-1, 1} {
		extreme := g
		extreme.value, extreme.slack = g.value+direction*extremeDistance*g.unit, extremeSlack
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
