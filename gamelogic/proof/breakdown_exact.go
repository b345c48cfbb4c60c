package proof

import (
	"context"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// partsByOdds holds a tally for each product of bounds among the draw sequences of an action.
type partsByOdds map[sum]*partTally

// The limits of a breakdown follow from ExactConfig.BreakdownLeaves.
const (
	leastBreakdownLeaves = 100_000
	readBytesPerLeaf     = 256
	leavesPerRow         = 10
	leastReadBytes       = 32 // what a step counts without its presentation
	collectEveryBytes    = 1 << 20
)

// tallies reports whether the breakdown needs the wins of an action.
func (x *walker) tallies(a *action) bool {
	if x.w.reader == nil {
		return false
	}
	x.w.mu.Lock()
	p, wanted := x.w.positions[a.position], x.w.hasBreakdown()
	x.w.mu.Unlock()
	if !wanted || len(p.actions) == 1 {
		return wanted
	}
	// settle asks again, and reports an error.
	name, choice, err := x.sim.Advise(gamelogic.Step{Mode: x.w.cfg.Mode, StakeMinor: x.w.cfg.StakeMinor, State: p.state}, p.offered)
	return err == nil && name == a.name && choice == a.choice
}

// tally adds the latest draw sequence, which count has seen.
func (x *walker) tally(a *action, st *gamelogic.Step) {
	if x.out.WinMinor == 0 && x.out.Closed {
		return
	}
	odds := sum{x.last.hi, x.last.lo}
	t := x.parts[odds]
	if t == nil {
		t = &partTally{}
		x.parts[odds] = t
	}
	if x.reader == nil {
		x.reader = new(*x.w.reader) // a reader remembers wins, so workers cannot share one
	}
	x.reader.step(t, st, &x.out)
	if x.readBytes += leastReadBytes + uint64(len(x.out.Presentation)); x.readBytes >= collectEveryBytes {
		x.collectParts(a)
	}
}

// collectParts moves a worker's tallies to the action. It ends the worker's tallying if the breakdown is too large.
func (x *walker) collectParts(a *action) {
	if x.parts == nil {
		return
	}
	w := x.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.parts == nil {
		a.parts = partsByOdds{}
	}
	for odds, t := range x.parts {
		if earlier := a.parts[odds]; earlier != nil {
			w.partRows -= earlier.rows()
			t = earlier.plus(t)
		}
		a.parts[odds], w.partRows = t, w.partRows+t.rows()
	}
	clear(x.parts)
	w.readBytes, x.readBytes = w.readBytes+x.readBytes, 0
	if !w.hasBreakdown() {
		x.parts = nil
	}
}

// rows measures a tally's size. It never falls when something is added.
func (t *partTally) rows() uint64 {
	if t.Features.TooMany || t.Symbols.TooMany || t.Symbols.NoFeatures {
		return 1 + 2*maxParts
	}
	return uint64(1 + len(t.Features.Parts) + len(t.Symbols.Parts))
}

// hasBreakdown reports whether a breakdown was asked for, and is within its limits of time and memory. Both
// totals only grow, so the final answer does not depend on the workers. While they run, the caller holds w.mu.
func (w *walk) hasBreakdown() bool {
	leaves := max(w.cfg.BreakdownLeaves, leastBreakdownLeaves)
	return w.reader != nil && w.readBytes/readBytesPerLeaf <= leaves && w.partRows <= leaves/leavesPerRow
}

// fixedPoint is the number of binary places of a draw sequence's weight. None is rarer than one in 2^128
// within its step, and exact fractions would grow with every state.
const fixedPoint = 256

// breakdown weighs the wins of each state's declared action with how often a round passes that state.
func (w *walk) breakdown(ctx context.Context, p policy, costMinor int64) (*breakdown.Parts, error) {
	visits, err := w.visits(ctx, p)
	if err != nil {
		return nil, err
	}
	s := newPartSums()
	for at, q := range w.positions {
		scaled := new(big.Int).Lsh(visits[at].Num(), fixedPoint)
		scaled.Quo(scaled, visits[at].Denom())
		for odds, t := range q.actions[p[at]].parts {
			if scaled.Sign() > 0 {
				s.add(t, new(big.Int).Quo(scaled, odds.int()))
			}
		}
	}
	return s.breakdown(new(big.Int).Lsh(big.NewInt(1), fixedPoint), w.reader.costInUnits(costMinor, w.cfg.StakeMinor)), nil
}

// visits returns how often a round passes each state, on average.
func (g *graph) visits(ctx context.Context, p policy) ([]*big.Rat, error) {
	order, err := g.order(p)
	if err != nil {
		return nil, err
	}
	rows := make([]*row, len(g.positions))
	for at := range rows {
		rows[at] = &row{constant: new(big.Rat), factors: map[int]*big.Rat{}}
	}
	rows[0].constant.SetInt64(1)
	for at, q := range g.positions {
		for _, e := range q.actions[p[at]].edges {
			if e.to != closed {
				rows[e.to].add(at, e.weight)
			}
		}
	}
	return eliminate(ctx, rows, order)
}

// tableBreakdown reads every book of a mode that pays.
func tableBreakdown(ctx context.Context, g *table.Game, cfg ExactConfig, totalWeight uint64, costMinor int64) (*breakdown.Parts, error) {
	r, t := newWinReader(g, cfg.StakeMinor), &partTally{Rounds: totalWeight}
	err := g.WinningBooks(ctx, cfg.Mode, func(prize table.Prize, parts [][]byte) {
		for i, part := range parts {
			r.bookPart(t, part, i == 0, prize.Weight)
		}
		r.payBook(t, prize.PayoutX100, prize.Weight)
	})
	b := t.breakdown(r.costInUnits(costMinor, cfg.StakeMinor))
	if b != nil {
		b.Rounds = 0
	}
	return b, err
}
