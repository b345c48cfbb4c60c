package proof

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"maps"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/internal/timing"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// FuelGap is a difference in the running time of one move, between states that a player cannot tell apart.
type FuelGap = timing.Gap

// span is the least and the most timing.Work of some steps.
type span struct{ least, most int64 }

// workload adds the mean to a span.
type workload struct {
	span
	mean int64
}

// mixture collects the workloads of steps with different probabilities.
type mixture struct {
	workload
	weight, total big.Rat
}

// mixtures holds the work of one move that shows the same, by the position that it leads to.
type mixtures map[int]*mixture

func (s mixtures) add(to int, work workload, weight *big.Rat) {
	if s[to] == nil {
		s[to] = &mixture{workload: work}
	}
	m := s[to]
	m.span = span{min(work.least, m.least), max(work.most, m.most)}
	m.weight.Add(&m.weight, weight)
	m.total.Add(&m.total, new(big.Rat).Mul(weight, big.NewRat(work.mean, 1)))
	mean, _ := new(big.Rat).Quo(&m.total, &m.weight).Float64()
	m.mean = int64(mean)
}

// compareWork widens g.gap by the differences between the positions.
func (g *beliefGraph) compareWork(move string, refused bool, work mixtures) {
	if len(work) < 2 {
		return
	}
	positions := slices.Collect(maps.Keys(work))
	state := func(at int) []byte { return g.game.positions[at].state }
	for _, figure := range []func(int) int64{
		func(at int) int64 { return work[at].least }, func(at int) int64 { return work[at].mean }, func(at int) int64 { return work[at].most },
	} {
		// The indexes of positions depend on the workers, so states break ties.
		order := func(a, b int) int {
			return cmp.Or(cmp.Compare(figure(a), figure(b)), bytes.Compare(state(a), state(b)))
		}
		slow, fast := slices.MaxFunc(positions, order), slices.MinFunc(positions, order)
		if gap := (FuelGap{Fuel: figure(slow) - figure(fast), Refused: refused, Move: move}); gap.Measurable() {
			gap.Slow, gap.Fast = hex.EncodeToString(state(slow)), hex.EncodeToString(state(fast))
			g.gap.Widen(gap)
		}
	}
	// Distributions can differ although these three figures agree.
	all := work[positions[0]].span
	for _, m := range work {
		all = span{min(all.least, m.least), max(all.most, m.most)}
	}
	g.untimed = g.untimed || FuelGap{Fuel: all.most - all.least, Refused: refused}.Measurable()
}

// refusal is a choice that the module refuses at a position.
type refusal struct {
	name   string
	choice uint32
	fuel   int64
}

// hasSlowMove reports whether some move takes long enough to be part of a measurable gap.
func (q *position) hasSlowMove() bool {
	slowEdge := func(e seenEdge) bool { return e.work.most >= timing.MeasurableMove }
	return slices.ContainsFunc(q.refusals, func(r refusal) bool { return r.fuel >= timing.MeasurableRefusal }) ||
		slices.ContainsFunc(q.actions, func(a *action) bool { return slices.ContainsFunc(a.seen, slowEdge) })
}

// compareTimes compares the work of every move and refusal among the members of a belief.
func (g *beliefGraph) compareTimes(b belief) {
	if !slices.ContainsFunc(slices.Collect(maps.Keys(b)), func(at int) bool { return g.game.positions[at].hasSlowMove() }) {
		return
	}
	type result struct {
		name   string
		choice uint32
		sight  // zero for a refusal
	}
	work := map[result]mixtures{}
	add := func(r result, to int, w workload, weight *big.Rat) {
		if work[r] == nil {
			work[r] = mixtures{}
		}
		work[r].add(to, w, weight)
	}
	for member, weight := range b {
		p := g.game.positions[member]
		for _, a := range p.actions {
			for _, e := range a.seen {
				add(result{a.name, a.choice, e.sight}, e.to, e.work, new(big.Rat).Mul(weight, e.weight))
			}
		}
		for _, r := range p.refusals {
			add(result{name: r.name, choice: r.choice}, member, workload{span{r.fuel, r.fuel}, r.fuel}, weight)
		}
	}
	for r, w := range work {
		g.compareWork(roundscript.Step{Action: r.name, Choice: r.choice}.Move(), r.sight == sight{}, w)
	}
}
