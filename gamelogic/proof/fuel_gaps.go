package proof

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/internal/timing"
	"github.com/edgereel/edgereel/internal/util/roundscript"
)

// FuelGap is a difference in the running time of one move, between states that a player cannot tell apart.
type FuelGap = timing.Gap

// span is the least and the most timing.Work of some steps.
type span struct{ least, most int64 }

// spans holds the work of one move that shows the same, by the position that it leads to.
type spans map[int]span

func (s spans) add(to int, work span) {
	if old, ok := s[to]; ok {
		work = span{min(work.least, old.least), max(work.most, old.most)}
	}
	s[to] = work
}

// compareWork widens g.gap by the differences between the positions.
func (g *beliefGraph) compareWork(move string, refused bool, work spans) {
	if len(work) < 2 {
		return
	}
	positions := slices.Collect(maps.Keys(work))
	state := func(at int) []byte { return g.game.positions[at].state }
	for _, end := range []func(span) int64{func(s span) int64 { return s.least }, func(s span) int64 { return s.most }} {
		// The indexes of positions depend on the workers, so states break ties.
		order := func(a, b int) int {
			return cmp.Or(cmp.Compare(end(work[a]), end(work[b])), bytes.Compare(state(a), state(b)))
		}
		slow, fast := slices.MaxFunc(positions, order), slices.MinFunc(positions, order)
		if gap := (FuelGap{Fuel: end(work[slow]) - end(work[fast]), Refused: refused, Move: move}); gap.Measurable() {
			gap.Slow, gap.Fast = hex.EncodeToString(state(slow)), hex.EncodeToString(state(fast))
			g.gap.Widen(gap)
		}
	}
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
	work := map[result]spans{}
	add := func(r result, to int, w span) {
		if work[r] == nil {
			work[r] = spans{}
		}
		work[r].add(to, w)
	}
	for member := range b {
		p := g.game.positions[member]
		for _, a := range p.actions {
			for _, e := range a.seen {
				add(result{a.name, a.choice, e.sight}, e.to, e.work)
			}
		}
		for _, r := range p.refusals {
			add(result{name: r.name, choice: r.choice}, member, span{r.fuel, r.fuel})
		}
	}
	for r, w := range work {
		g.compareWork(roundscript.Step{Action: r.name, Choice: r.choice}.Move(), r.sight == sight{}, w)
	}
}
