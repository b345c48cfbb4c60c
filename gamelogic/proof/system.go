package proof

import (
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
)

// system builds one linear equation per round state and solves the system. extra, if
// not nil, holds an initial constant for each equation.
func (g *graph) system(ctx context.Context, p policy, extra []*big.Rat, put func(*row, edge)) ([]*big.Rat, error) {
	order, err := g.order(p)
	if err != nil {
		return nil, err
	}
	rows := make([]*row, len(g.positions))
	for at, q := range g.positions {
		rows[at] = &row{constant: new(big.Rat), factors: map[int]*big.Rat{}}
		if extra != nil && extra[at] != nil {
			rows[at].constant.Set(extra[at])
		}
		for _, e := range q.actions[p[at]].edges {
			put(rows[at], e)
		}
	}
	return eliminate(ctx, rows, order)
}

// order lists the round states by their distance from the end of the round. A state
// usually leads to states closer to the end, as when free spins count down, so solving
// in this order keeps the equations short. It returns ErrEndless if the round cannot
// end from some state.
func (g *graph) order(p policy) ([]int, error) {
	before := make([][]int, len(g.positions))
	seen := make([]bool, len(g.positions))
	var order []int
	for at, q := range g.positions {
		led := map[int]bool{}
		for _, e := range q.actions[p[at]].edges {
			if e.to == closed && !seen[at] {
				seen[at] = true
				order = append(order, at)
			}
			if e.to != closed && !led[e.to] {
				led[e.to] = true
				before[e.to] = append(before[e.to], at)
			}
		}
	}
	for i := 0; i < len(order); i++ {
		for _, at := range before[order[i]] {
			if !seen[at] {
				seen[at] = true
				order = append(order, at)
			}
		}
	}
	if at := slices.Index(seen, false); at >= 0 {
		return nil, fmt.Errorf("%w: the end of the round cannot be reached from state %x", ErrEndless, g.positions[at].state)
	}
	// Distance does not order a gamble, in which every state is one step from the end.
	first, waiting := acyclic(before)
	return append(first, slices.DeleteFunc(order, func(at int) bool { return waiting[at] == 0 })...), nil
}

// acyclic lists the states that lead to no cycle, each after all its successors. before holds each
// state's predecessors, and waiting counts its successors that are not listed.
func acyclic(before [][]int) (order, waiting []int) {
	waiting = make([]int, len(before))
	for _, list := range before {
		for _, at := range list {
			waiting[at]++
		}
	}
	for at, n := range waiting {
		if n == 0 {
			order = append(order, at)
		}
	}
	for i := 0; i < len(order); i++ {
		for _, at := range before[order[i]] {
			if waiting[at]--; waiting[at] == 0 {
				order = append(order, at)
			}
		}
	}
	return order, waiting
}

// eliminate solves x = constant + Σ factor·x by Gaussian elimination in the given
// order. The round can end from every state, so an unknown's factor in its own
// equation is below 1 and no pivot is zero.
func eliminate(ctx context.Context, rows []*row, order []int) ([]*big.Rat, error) {
	users := make([]map[int]bool, len(rows)) // rows that mention an unknown
	for i := range users {
		users[i] = map[int]bool{}
	}
	for i, r := range rows {
		for to := range r.factors {
			users[to][i] = true
		}
	}
	gone := make([]bool, len(rows))
	for _, k := range order {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		r := rows[k]
		if self := r.factors[k]; self != nil {
			delete(r.factors, k)
			scale := new(big.Rat).Sub(big.NewRat(1, 1), self)
			scale.Inv(scale)
			r.constant.Mul(r.constant, scale)
			for _, v := range r.factors {
				v.Mul(v, scale)
			}
		}
		gone[k] = true
		for i := range users[k] {
			if gone[i] {
				continue
			}
			f := rows[i].factors[k]
			delete(rows[i].factors, k)
			rows[i].constant.Add(rows[i].constant, new(big.Rat).Mul(f, r.constant))
			for to, v := range r.factors {
				rows[i].add(to, new(big.Rat).Mul(f, v))
				users[to][i] = true
			}
		}
	}
	for _, k := range slices.Backward(order) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		for _, to := range slices.Sorted(maps.Keys(rows[k].factors)) {
			rows[k].constant.Add(rows[k].constant, new(big.Rat).Mul(rows[k].factors[to], rows[to].constant))
		}
	}
	x := make([]*big.Rat, len(rows))
	for i, r := range rows {
		x[i] = r.constant
	}
	return x, nil
}

// improve finds the best (sign 1) or worst (sign -1) strategy, and returns it with the value of
// each position. It changes a move of start only for a strictly better one.
func (g *graph) improve(ctx context.Context, start policy, sign int) (policy, []*big.Rat, error) {
	p, order := slices.Clone(start), g.backwards()
	if len(order) < len(p) {
		return g.iterate(ctx, p, sign)
	}
	value := make([]*big.Rat, len(p))
	for _, at := range order {
		if ctx.Err() != nil {
			return nil, nil, context.Cause(ctx)
		}
		q := g.positions[at]
		p[at], value[at] = q.choose(p[at], q.actions[p[at]].worth(value), value, sign)
	}
	return p, value, nil
}

// backwards lists the positions from which no moves lead to a cycle, each after its successors.
func (g *graph) backwards() []int {
	before := make([][]int, len(g.positions))
	for at, q := range g.positions {
		for _, a := range q.actions {
			for _, e := range a.edges {
				if e.to != closed {
					before[e.to] = append(before[e.to], at)
				}
			}
		}
	}
	order, _ := acyclic(before)
	return order
}

// iterate improves p by policy iteration, which a graph with cycles needs.
func (g *graph) iterate(ctx context.Context, p policy, sign int) (policy, []*big.Rat, error) {
	for {
		value, err := g.value(ctx, p)
		if err != nil {
			return nil, nil, err
		}
		old := slices.Clone(p)
		for at, q := range g.positions {
			if ctx.Err() != nil {
				return nil, nil, context.Cause(ctx)
			}
			p[at], _ = q.choose(p[at], value[at], value, sign)
		}
		if slices.Equal(p, old) {
			return p, value, nil
		}
	}
}

// choose returns the best or worst action with its worth, given the current one with its worth.
func (q *position) choose(current int, worth *big.Rat, value []*big.Rat, sign int) (int, *big.Rat) {
	chosen := current
	for i, a := range q.actions {
		if i == current || a.equals(q.actions[current], value) {
			continue
		}
		if v := a.worth(value); v.Cmp(worth) == sign {
			chosen, worth = i, v
		}
	}
	return chosen, worth
}

// maxComparedEdges limits the quadratic work of action.equals.
const maxComparedEdges = 32

// equals reports whether two actions have pairwise equal outcomes, like the positions of a fair board.
// That is much cheaper to see than their worth. It may miss that they do.
func (a *action) equals(b *action, value []*big.Rat) bool {
	if len(a.edges) != len(b.edges) || len(a.edges) > maxComparedEdges || a.reward != nil || b.reward != nil {
		return false
	}
	var buffer [maxComparedEdges]edge
	unmatched := append(buffer[:0], b.edges...)
	for _, e := range a.edges {
		i := slices.IndexFunc(unmatched, func(f edge) bool {
			return e.win == f.win && e.weight == f.weight && (e.to == f.to || e.to != closed && f.to != closed && same(value[e.to], value[f.to]))
		})
		if i < 0 {
			return false
		}
		unmatched = slices.Delete(unmatched, i, i+1)
	}
	return true
}

// same compares two fractions without the multiplications of big.Rat.Cmp.
func same(a, b *big.Rat) bool { return a.Num().Cmp(b.Num()) == 0 && a.Denom().Cmp(b.Denom()) == 0 }

func (a *action) worth(value []*big.Rat) *big.Rat {
	var total products
	var whole big.Rat
	if a.reward != nil {
		total.add(whole.SetInt64(1), a.reward)
	}
	for _, e := range a.edges {
		total.add(e.weight, whole.SetInt64(e.win))
	}
	for _, e := range a.edges { // last, because values can be very long fractions
		if e.to != closed {
			total.add(e.weight, value[e.to])
		}
	}
	return total.sum()
}
