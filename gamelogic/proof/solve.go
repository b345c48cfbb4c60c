package proof

import (
	"context"
	"math/big"
	"slices"
)

// policy is a player strategy. For each state of a round, it holds the index of the
// action to take.
type policy []int

// row is a linear equation that expresses one unknown as constant + Σ factor·unknown.
type row struct {
	constant *big.Rat
	factors  map[int]*big.Rat
}

func (r *row) add(to int, v *big.Rat) {
	if old := r.factors[to]; old != nil {
		old.Add(old, v)
		return
	}
	r.factors[to] = new(big.Rat).Set(v)
}

// solve computes the statistics in res from the enumerated graph of round states.
func (w *walk) solve(ctx context.Context, res *ExactResult, costMinor int64) error {
	cost := new(big.Rat).SetInt64(costMinor)
	declared := w.declaredPolicy()
	value, err := w.value(ctx, declared)
	if err != nil {
		return err
	}
	squares, err := w.squares(ctx, declared, value)
	if err != nil {
		return err
	}
	nothing, err := w.nothing(ctx, declared)
	if err != nil {
		return err
	}
	per := func(v *big.Rat) *big.Rat { return new(big.Rat).Quo(v, cost) }
	res.RTP = per(value[0])
	res.HitFrequency = new(big.Rat).Sub(big.NewRat(1, 1), nothing[0])
	res.FeatureFrequency = new(big.Rat)
	for _, e := range w.positions[0].actions[declared[0]].edges {
		if e.to != closed {
			res.FeatureFrequency.Add(res.FeatureFrequency, e.weight)
		}
	}
	variance := new(big.Rat).Sub(squares[0], new(big.Rat).Mul(value[0], value[0]))
	res.Variance = variance.Quo(variance, new(big.Rat).Mul(cost, cost))
	if most, ok := w.maxWin(declared); ok {
		res.MaxWinX = per(new(big.Rat).SetInt64(most))
	}
	if most, ok := w.maxWin(nil); ok {
		res.MaxWinAnyX = per(new(big.Rat).SetInt64(most))
	}
	if w.hasBreakdown() {
		if res.Breakdown, err = w.breakdown(ctx, declared, costMinor); err != nil {
			return err
		}
	}
	res.Wins, res.WhyNoWins = w.distribution(declared)
	if !slices.ContainsFunc(w.positions, func(p *position) bool { return len(p.actions) > 1 }) {
		return nil
	}
	return w.solveChoices(ctx, res, value, cost)
}

func (g *graph) declaredPolicy() policy {
	declared := make(policy, len(g.positions))
	for at, p := range g.positions {
		declared[at] = p.declared
	}
	return declared
}

// value returns, for each round state, the expected win from there to the end of the
// round.
func (g *graph) value(ctx context.Context, p policy) ([]*big.Rat, error) {
	rewards := make([]*big.Rat, len(p))
	for at, q := range g.positions {
		rewards[at] = q.actions[p[at]].reward
	}
	return g.system(ctx, p, rewards, func(r *row, e edge) {
		r.constant.Add(r.constant, times(e.weight, e.win))
		if e.to != closed {
			r.add(e.to, e.weight)
		}
	})
}

// squares returns, for each round state, the expected square of the remaining win. It
// uses E[(x+Y)²] = x² + 2x·E[Y] + E[Y²], where x is the next step's win and Y is the
// win after that.
func (w *walk) squares(ctx context.Context, p policy, value []*big.Rat) ([]*big.Rat, error) {
	// Compute the 2x·E[Y] terms. E[Y] can be a very long fraction, so group the edges
	// by next state and multiply by it once per group.
	mixed := make([]*big.Rat, len(w.positions))
	for at, q := range w.positions {
		led := map[int]*big.Rat{}
		for _, e := range q.actions[p[at]].edges {
			if e.to != closed && e.win != 0 {
				if led[e.to] == nil {
					led[e.to] = new(big.Rat)
				}
				led[e.to].Add(led[e.to], times(e.weight, 2*e.win))
			}
		}
		mixed[at] = new(big.Rat)
		for to, v := range led {
			mixed[at].Add(mixed[at], v.Mul(v, value[to]))
		}
	}
	return w.system(ctx, p, mixed, func(r *row, e edge) {
		r.constant.Add(r.constant, times(times(e.weight, e.win), e.win))
		if e.to != closed {
			r.add(e.to, e.weight)
		}
	})
}

// nothing returns, for each round state, the probability that the rest of the round
// pays nothing.
func (w *walk) nothing(ctx context.Context, p policy) ([]*big.Rat, error) {
	return w.system(ctx, p, nil, func(r *row, e edge) {
		switch {
		case e.win != 0:
		case e.to == closed:
			r.constant.Add(r.constant, e.weight)
		default:
			r.add(e.to, e.weight)
		}
	})
}

func times(r *big.Rat, n int64) *big.Rat { return new(big.Rat).Mul(r, new(big.Rat).SetInt64(n)) }
