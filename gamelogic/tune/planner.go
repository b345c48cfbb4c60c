package tune

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

const (
	// The keys of all states without a plan, and of a round's opening, as in states.rs.
	others, opening = 0, 1
	// levels is the number of steps between no win and the maximum win.
	levels = 16
	// A state gets a plan of its own after leastSpins, if it is among the mostPlans that were played most.
	leastSpins, mostPlans = 30, 1 << 14
)

// planner learns from the samples of a mode what each state is worth, and how often to play it.
// Its plans affect only how precise the later samples are, and never their mean.
type planner struct {
	states      map[float64]spins // by key
	levelVisits [levels]float64

	plans        []float64 // a key, a value and repeats for each state
	levelRepeats [levels]float64
}

// spins sums up the spins from a state. All sums but count are weighted by the part of a round that a spin stands for.
type spins struct{ count, weight, rest, winSquare, gainSquare float64 }

func (s spins) plus(x spins) spins {
	return spins{s.count + x.count, s.weight + x.weight, s.rest + x.rest, s.winSquare + x.winSquare, s.gainSquare + x.gainSquare}
}

// variance guesses what even draws leave of a spin's variance: that of its win, and a little of that of the next state's value.
func (s spins) variance() float64 { return (s.winSquare + 0.15*s.gainSquare) / max(s.weight, 1e-300) }

func newPlanner() *planner {
	return &planner{states: map[float64]spins{}, plans: []float64{others, 0, 0, opening, 0, 0}}
}

func (p *planner) add(r response) {
	for x := range slices.Chunk(r.states, 6) {
		if s, known := p.states[x[0]]; known || len(p.states) < 8*mostPlans {
			p.states[x[0]] = s.plus(spins{x[1], x[2], x[3], x[4], x[5]})
		}
	}
	for level, visits := range r.levels {
		p.levelVisits[level] += visits
	}
}

// plan gives each state repeats in proportion to its standard deviation, which is Neyman's allocation.
func (p *planner) plan() {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(p.states)), func(key float64) bool { return key <= opening || p.states[key].count < leastSpins })
	slices.SortFunc(keys, func(a, b float64) int {
		return cmp.Or(cmp.Compare(p.states[b].count, p.states[a].count), cmp.Compare(a, b))
	})
	keys = append([]float64{others, opening}, keys[:min(len(keys), mostPlans)]...)
	var later spins
	deviations := 0.0
	for _, key := range keys {
		if key != opening {
			s := p.states[key]
			later, deviations = later.plus(s), deviations+s.weight*math.Sqrt(s.variance())
		}
	}
	p.plans = nil
	// Once the openings are a small part of the work, more repeats would only make each round dearer.
	perOpening := later.weight / max(p.states[opening].weight, 1e-300)
	reference := max(math.Sqrt(p.states[opening].variance()), deviations/max(later.weight, 1e-300)*perOpening/max(3, 1.5*perOpening), 1e-9)
	steps := 0.0
	for _, key := range keys {
		s := p.states[key]
		// A state with few spins has missed its rare wins, so it is partly taken to be like the average one.
		variance := (s.count*s.variance() + leastSpins*later.variance()) / (s.count + leastSpins)
		repeats := min(1000, math.Sqrt(variance)/reference)
		if p.plans = append(p.plans, key, s.rest/max(s.weight, 1e-300), repeats); key != opening {
			steps += s.weight * max(1, repeats)
		}
	}
	if later.count >= leastSpins {
		p.planLevels(steps, steps/later.weight)
	}
	// Older spins fade, because they had other weights and values, and other states counted among the others.
	for key, s := range p.states {
		p.states[key] = spins{s.count, s.weight / 4, s.rest / 4, s.winSquare / 4, s.gainSquare / 4}
	}
	for level := range p.levelVisits {
		p.levelVisits[level] /= 4
	}
}

// planLevels gives each level a small part of all steps, so that rounds reach a rare maximum win.
func (p *planner) planLevels(steps, repeatsBelow float64) {
	for level, visits := range p.levelVisits {
		// A level may have been seen too seldom by chance, so its repeats grow only gradually.
		p.levelRepeats[level] = min(0.01*steps/visits, 4*repeatsBelow)
		if visits*p.levelRepeats[level] >= leastSpins {
			repeatsBelow = max(repeatsBelow, p.levelRepeats[level])
		}
	}
}
