package tune

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Missed is a target that cannot be met, with the range of its figure.
type Missed struct {
	Variant string `json:"variant"`
	Target
	Low  Interval `json:"low"`
	High Interval `json:"high"`
	// Dropped: the variant's other targets that the range does not keep.
	Dropped []Target `json:"dropped"`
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
	var met []int
	nearest := map[int]Interval{}
	for i, g := range f.goals[v] {
		if x := g.mode.after(f.estimate(g.mode, v, g.figure), g.figure, f.changes[v]); f.isMissed(g.miss(x)) {
			nearest[i] = x
		} else {
			met = append(met, i)
		}
	}
	var outside, inside []Missed
	for _, i := range slices.Sorted(maps.Keys(nearest)) {
		g := f.goals[v][i]
		if slices.ContainsFunc(outside, func(m Missed) bool { return m.Mode == g.mode.Name }) {
			continue // the target that is out of reach has probably pulled this one away
		}
		r, err := f.reachOf(ctx, f.goals[v], i, met, &variant.Targets[i])
		if err != nil {
			return nil, err
		}
		low, high := r.low, r.high
		// The search for a single target has measured the near end more precisely.
		if x := nearest[i]; len(nearest) == 1 && x.Value < g.value && high.Value-high.Half < g.value {
			high = x
		} else if len(nearest) == 1 && x.Value > g.value && low.Value+low.Half > g.value {
			low = x
		}
		low.Value, high.Value = max(0, min(low.Value, high.Value)), max(low.Value, high.Value)
		m := Missed{Variant: variant.Name, Target: variant.Targets[i], Low: low, High: high, Dropped: []Target{}}
		for k, other := range variant.Targets {
			if k != i && !slices.Contains(r.kept, k) {
				m.Dropped = append(m.Dropped, other)
			}
		}
		if g.figure == Feature {
			m.Low, m.High = high.inverse(), low.inverse()
		}
		if !m.isInRange() {
			outside = append(outside, m)
		} else {
			inside = append(inside, m)
			met = append(met, i)
		}
	}
	if outside == nil {
		return inside, nil
	}
	return outside, nil
}

// reach is the least and the most that a figure can be.
type reach struct {
	low, high Interval
	kept      []int // the indexes of the goals that are met at both ends
}

// reachOf measures the range of goal i. It holds the goals that were met, and if it can, also the
// others of the same mode, because goal i may have pulled them away.
func (f *fit) reachOf(ctx context.Context, goals []goal, i int, met []int, t *Target) (reach, error) {
	held := slices.Clone(met)
	for k, g := range goals {
		if k != i && g.mode == goals[i].mode && !slices.Contains(met, k) {
			held = append(held, k)
		}
	}
	if len(held) > len(met) {
		r, err := f.span(ctx, goals, i, held, t)
		if err != nil && !errors.Is(err, errUnsettled) {
			return reach{}, err
		}
		if len(r.kept) == len(held) {
			return r, nil
		}
	}
	return f.span(ctx, goals, i, met, t)
}

// span pulls the figure of goal i down and up while it tries to hold some other goals.
func (f *fit) span(ctx context.Context, goals []goal, i int, held []int, t *Target) (reach, error) {
	g := goals[i]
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
		for _, k := range append([]int{i}, held...) {
			x := goals[k]
			x.slack = rtpSlack
			if k == i {
				x.value += direction * extremeDistance * g.unit
				x.slack = extremeSlack
			}
			if copies[x.mode] == nil {
				copies[x.mode] = x.mode.unmeasured()
				ends.modes = append(ends.modes, copies[x.mode])
			}
			x.mode = copies[x.mode]
			ends.goals[end] = append(ends.goals[end], x)
		}
	}
	if err := ends.run(ctx); err != nil {
		return reach{}, err
	}
	atEnd := func(end int, x goal) Interval {
		m := copies[x.mode]
		return m.after(ends.estimate(m, end, x.figure), x.figure, ends.changes[end])
	}
	r := reach{low: atEnd(0, g), high: atEnd(1, g)}
	for _, k := range held {
		x := goals[k]
		if !f.isMissed(x.miss(atEnd(0, x))) && !f.isMissed(x.miss(atEnd(1, x))) {
			r.kept = append(r.kept, k)
		}
	}
	return r, nil
}
