package strategy

import (
	"context"
	"maps"
	"math"
	"slices"
)

const (
	// zMove is the evidence, in standard errors, on which a move replaces the declared one.
	zMove = 3.5
	// maxTreeDepth is the number of facts on which a move can depend.
	maxTreeDepth = 8
	// These limits bound the memory for facts that differ in every round.
	maxValuesPerFact = 2048
	maxFactGains     = 4 << 20
	// negligibleGain is above the error of floating point and of negligibleStakes.
	negligibleGain = 1e-6
)

// Learn fits a decision tree to each kind of decision, and reports whether that improves on the
// strategy of the training. The result is only a guess until it is valued on other rounds. It is
// incomplete if ctx is done.
func Learn(ctx context.Context, parts []*Examples) (s Strategy, improved bool) {
	kinds := map[string]*kind{}
	for _, part := range parts {
		for name, k := range part.kinds {
			if kinds[name] == nil {
				kinds[name] = &kind{offered: k.offered, numbered: k.numbered, moves: k.moves}
			}
			kinds[name].examples = append(kinds[name].examples, k.examples...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		k := kinds[name]
		f := newFitter(ctx, k)
		if tree := f.fit(ctx, k.examples, 0); tree != nil && len(s) < maxKinds {
			s, improved = append(s, Rule{Offered: k.offered, Numbered: k.numbered, Tree: tree}), improved || f.improvement.positive()
		}
		for _, e := range k.examples {
			e.facts = nil
		}
	}
	return s, improved
}

// moments tests a sum against its own terms, so that one jackpot is never evidence.
type moments struct{ sum, square float64 }

func (m *moments) add(v float64) {
	if math.Abs(v) > negligibleGain {
		m.sum, m.square = m.sum+v, m.square+v*v
	}
}

func (m *moments) positive() bool { return m.sum > zMove*math.Sqrt(m.square) }

type fact struct {
	name   string
	source Source
	values map[string]int32 // indexes into fitter.groups
}

// group stands for the examples in which a fact has one value.
type group struct {
	fact  *fact
	value string
	// These fields describe the node that is being split.
	examples   int
	deviations []moments // of each move's gain from its mean
}

// fitter grows the tree for one kind of decision.
type fitter struct {
	moves       []Move
	groups      []group
	improvement moments
}

func newFitter(ctx context.Context, k *kind) *fitter {
	f := &fitter{moves: k.moves}
	facts := [...]map[string]*fact{Shown: {}, State: {}, Trial: {}}
	var source Source
	var found []int32
	r := factReader{emit: func(name, value []byte) {
		x, full := facts[source][string(name)], len(f.groups)*(4+len(f.moves)) >= maxFactGains
		if x == nil {
			if full {
				return
			}
			x = &fact{string(name), source, map[string]int32{}}
			facts[source][x.name] = x
		}
		id, known := x.values[string(value)]
		if !known {
			if full || len(x.values) == maxValuesPerFact {
				return
			}
			id = int32(len(f.groups))
			f.groups = append(f.groups, group{fact: x, value: string(value), deviations: make([]moments, len(f.moves))})
			x.values[f.groups[id].value] = id
		}
		found = append(found, id)
	}}
	for _, e := range k.examples {
		if ctx.Err() != nil {
			break
		}
		source, found = Shown, found[:0]
		r.shown(e.position, e.stakeMinor)
		if e.trial != "" {
			source = State
			r.state(e.state)
			source = Trial
			r.emit([]byte(trialFact), []byte(e.trial))
		}
		e.facts = slices.Clone(found)
	}
	return f
}

func (f *fitter) fit(ctx context.Context, examples []*example, depth int) *Tree {
	var cases []int32
	if depth < maxTreeDepth && ctx.Err() == nil {
		if cases = f.split(examples, math.Inf(1)); len(cases) == 0 {
			if t := f.leaf(examples); t != nil {
				return t
			}
			// A few jackpots can drown a pattern that all the ordinary wins show.
			cases = f.split(examples, ordinaryGain(examples))
		}
	}
	if len(cases) == 0 {
		return f.leaf(examples)
	}
	parts, rest := map[int32][]*example{}, []*example(nil)
	by := f.groups[cases[0]].fact
	for _, e := range examples {
		if i := slices.IndexFunc(e.facts, func(id int32) bool { return f.groups[id].fact == by && slices.Contains(cases, id) }); i >= 0 {
			parts[e.facts[i]] = append(parts[e.facts[i]], e)
		} else {
			rest = append(rest, e)
		}
	}
	t := &Tree{Fact: by.name, Source: by.source, Cases: map[string]*Tree{}}
	for _, id := range cases {
		t.Cases[f.groups[id].value] = f.fit(ctx, parts[id], depth+1)
	}
	if len(rest) > 0 {
		t.Else = f.fit(ctx, rest, depth+1)
	}
	if t = f.prune(t, cases, len(rest) > 0); t == nil {
		return f.leaf(examples) // together, the parts may be evidence enough
	}
	return t
}

func clip(gain, limit float64) float64 { return max(-limit, min(gain, limit)) }

// totals sums the gains of each move, which count up to limit.
func (f *fitter) totals(examples []*example, limit float64) []moments {
	gains := make([]moments, len(f.moves))
	for _, e := range examples {
		for i, gain := range e.gains {
			gains[i].add(clip(gain, limit))
		}
	}
	return gains
}

// ordinaryGain returns the gain or loss that one in ten of the examples with any exceeds.
func ordinaryGain(examples []*example) float64 {
	sizes := []float64{0}
	for _, e := range examples {
		if size := max(slices.Max(e.gains), -slices.Min(e.gains)); size > negligibleGain {
			sizes = append(sizes, size)
		}
	}
	slices.Sort(sizes)
	return sizes[len(sizes)*9/10]
}

// prune replaces a node by a leaf if all its examples get the same move.
func (f *fitter) prune(t *Tree, cases []int32, hasRest bool) *Tree {
	var children []*Tree
	for _, id := range cases {
		children = append(children, t.Cases[f.groups[id].value])
	}
	if hasRest {
		children = append(children, t.Else)
	}
	if !slices.ContainsFunc(children, func(child *Tree) bool { return child != nil }) {
		return nil
	}
	leaf := &Tree{}
	for _, child := range children {
		if child == nil || child.Move == nil || leaf.Move != nil && *leaf.Move != *child.Move {
			return t
		}
		leaf.Move, leaf.Gain = child.Move, leaf.Gain+child.Gain
	}
	return leaf
}

func (f *fitter) leaf(examples []*example) *Tree {
	best, gains := -1, f.totals(examples, math.Inf(1))
	for i, g := range gains {
		if g.positive() && (best < 0 || g.sum > gains[best].sum) {
			best = i
		}
	}
	if best < 0 {
		return nil
	}
	for _, e := range examples {
		f.improvement.add(e.gains[best] - e.current)
	}
	return &Tree{Move: &f.moves[best], Gain: gains[best].sum}
}

// split finds the fact that explains the gains best, and returns the groups in which they differ
// from the mean by more than chance would cause among so many groups. Gains count up to limit.
func (f *fitter) split(examples []*example, limit float64) []int32 {
	gains := f.totals(examples, limit)
	var present []int32
	n, overall := float64(len(examples)), make([]moments, len(gains))
	deviations := make([]float64, len(gains))
	for _, e := range examples {
		for i, gain := range e.gains {
			deviations[i] = clip(gain, limit) - gains[i].sum/n
			overall[i].add(deviations[i])
		}
		for _, id := range e.facts {
			g := &f.groups[id]
			if g.examples++; g.examples == 1 {
				present = append(present, id)
			}
			for i, d := range deviations {
				g.deviations[i].add(d)
			}
		}
	}
	chance := 2*math.Log(float64(1+len(present)*len(gains))) + 6
	scores, cases := map[*fact]float64{}, map[*fact][]int32{}
	for _, id := range present {
		g, score := &f.groups[id], 0.0
		for i, d := range g.deviations {
			if d.square > 0 {
				score = max(score, d.sum*d.sum/max(d.square, float64(g.examples)*overall[i].square/n))
			}
		}
		if score > chance {
			scores[g.fact], cases[g.fact] = scores[g.fact]+score-chance, append(cases[g.fact], id)
		}
		g.examples = 0
		clear(g.deviations)
	}
	var best *fact
	for _, id := range present { // in order, so that the plainest of equal facts wins
		if x := f.groups[id].fact; scores[x] > scores[best] {
			best = x
		}
	}
	return cases[best]
}
