package proof

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
)

// system builds one linear equation per round state and solves the system. extra, if
// not nil, holds an initial constant for each equation.
func (g *graph) system(p policy, extra []*big.Rat, put func(*row, edge)) ([]*big.Rat, error) {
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
	return eliminate(rows, order), nil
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
	return order, nil
}

// eliminate solves x = constant + Σ factor·x by Gaussian elimination in the given
// order. The round can end from every state, so an unknown's factor in its own
// equation is below 1 and no pivot is zero.
func eliminate(rows []*row, order []int) []*big.Rat {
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
		for _, to := range slices.Sorted(maps.Keys(rows[k].factors)) {
			rows[k].constant.Add(rows[k].constant, new(big.Rat).Mul(rows[k].factors[to], rows[to].constant))
		}
	}
	x := make([]*big.Rat, len(rows))
	for i, r := range rows {
		x[i] = r.constant
	}
	return x
}

// improve uses policy iteration to find the best (sign 1) or worst (sign -1) strategy,
// and returns it with the value of each position.
func (g *graph) improve(start policy, value []*big.Rat, sign int) (policy, []*big.Rat, error) {
	p := slices.Clone(start)
	for {
		changed := false
		for at, q := range g.positions {
			if len(q.actions) == 1 {
				continue
			}
			best := value[at]
			for i, a := range q.actions {
				if v := a.worth(value); v.Cmp(best) == sign {
					best, p[at], changed = v, i, true
				}
			}
		}
		if !changed {
			return p, value, nil
		}
		var err error
		if value, err = g.value(p); err != nil {
			return nil, nil, err
		}
	}
}

func (a *action) worth(value []*big.Rat) *big.Rat {
	total, led := new(big.Rat), map[int]*big.Rat{}
	if a.reward != nil {
		total.Set(a.reward)
	}
	for _, e := range a.edges {
		total.Add(total, times(e.weight, e.win))
		if e.to == closed {
			continue
		}
		if led[e.to] == nil {
			led[e.to] = new(big.Rat)
		}
		led[e.to].Add(led[e.to], e.weight)
	}
	for to, v := range led {
		total.Add(total, v.Mul(v, value[to]))
	}
	return total
}
