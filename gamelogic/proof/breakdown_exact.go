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

// tallies reports whether the breakdown needs the wins of an action.
func (x *walker) tallies(a *action) bool {
	if x.w.reader == nil {
		return false
	}
	x.w.mu.Lock()
	p := x.w.positions[a.position]
	x.w.mu.Unlock()
	if len(p.actions) == 1 {
		return true
	}
	// settle asks again, and reports an error.
	name, choice, err := x.sim.Advise(gamelogic.Step{Mode: x.w.cfg.Mode, StakeMinor: x.w.cfg.StakeMinor, State: p.state}, p.offered)
	return err == nil && name == a.name && choice == a.choice
}

// tally adds the latest draw sequence, which count has seen.
func (x *walker) tally(st *gamelogic.Step, parts partsByOdds) {
	if x.out.WinMinor == 0 && x.out.Closed {
		return
	}
	odds := sum{x.last.hi, x.last.lo}
	t := parts[odds]
	if t == nil {
		t = &partTally{}
		parts[odds] = t
	}
	x.w.reader.step(t, st, &x.out) // it keeps no state for a module
}

// collectParts adds a worker's tallies to those of the action.
func (w *walk) collectParts(a *action, parts partsByOdds) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.parts == nil {
		a.parts = parts
		return
	}
	for odds, t := range parts {
		a.parts[odds] = a.parts[odds].plus(t)
	}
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
