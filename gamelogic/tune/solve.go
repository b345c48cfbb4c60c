package tune

import (
	"math"
	"slices"
)

// equation asks that the slopes times the change of the shares make up a gap. If the equations
// contradict each other, those with more slack give way first.
type equation struct {
	slopes     []float64
	gap, slack float64
}

// mostFactor is the most by which one step multiplies or divides a share.
const mostFactor = 10

// solve returns the smallest relative change of the shares that satisfies the equations, or comes
// closest. The change keeps each table's sum, and stays where a linear estimate is still useful.
// It is the active-set method for a quadratic program.
func (ts tables) solve(shares []float64, equations []equation) []float64 {
	n := len(shares)
	change, low, high, bound := make([]float64, n), ts.floors(), make([]float64, n), make([]bool, n)
	for k, share := range shares {
		low[k], high[k] = min(0, max(low[k], share/mostFactor)-share), (mostFactor-1)*share
	}
	for range 20 * n {
		wanted := ts.solveFree(shares, equations, change, bound)
		part, blocker := 1.0, -1
		for k, x := range wanted {
			limited := min(max(x, low[k]), high[k])
			if outside := !bound[k] && math.Abs(x-limited) > 1e-12; outside && (limited-change[k])/(x-change[k]) < part {
				part, blocker = (limited-change[k])/(x-change[k]), k
			}
		}
		for k, x := range wanted {
			if !bound[k] {
				change[k] = min(max(change[k]+part*(x-change[k]), low[k]), high[k])
			}
		}
		if blocker >= 0 {
			bound[blocker] = true
			continue
		}
		pulledInward, strongest := -1, 1e-12
		for k, x := range wanted {
			atLow := change[k]-low[k] < high[k]-change[k]
			if pull := math.Abs(x - change[k]); bound[k] && pull > strongest && atLow == (x > change[k]) {
				pulledInward, strongest = k, pull
			}
		}
		if pulledInward < 0 {
			break
		}
		bound[pulledInward] = false
	}
	return change
}

// solveFree returns the best change if the bound shares keep theirs and the others have no limits.
// For a bound share it returns the change that the same Lagrange multipliers would give it.
func (ts tables) solveFree(shares []float64, equations []equation, current []float64, bound []bool) []float64 {
	// Each table's free shares take up what its bound ones have lost. An equation moves them by their slopes.
	wanted, moves := make([]float64, len(shares)), make([][]float64, len(equations))
	free := slices.Clone(shares)
	for k := range free {
		if bound[k] {
			free[k] = 0
		}
	}
	for _, t := range ts {
		total, lost := max(sum(free[t.from:t.to]), 1e-300), 0.0
		for k := t.from; k < t.to; k++ {
			if bound[k] {
				lost -= current[k]
			}
		}
		for k := t.from; k < t.to; k++ {
			wanted[k] = lost * shares[k] / total
		}
		for i, e := range equations {
			mean := dot(free[t.from:t.to], e.slopes[t.from:t.to]) / total
			for k := t.from; k < t.to; k++ {
				moves[i] = append(moves[i], shares[k]*(e.slopes[k]-mean))
			}
		}
	}
	system := make([][]float64, len(equations))
	for i, e := range equations {
		system[i] = make([]float64, len(equations)+1)
		system[i][i], system[i][len(equations)] = e.slack, e.gap
		for k, slope := range e.slopes {
			if bound[k] {
				system[i][len(equations)] -= slope * current[k]
				continue
			}
			system[i][len(equations)] -= slope * wanted[k]
			for j := range equations {
				system[i][j] += slope * moves[j][k]
			}
		}
	}
	for i, multiplier := range eliminate(system) {
		for k, move := range moves[i] {
			wanted[k] += multiplier * move
		}
	}
	return wanted
}

// eliminate solves a positive definite system, whose last column is its right side. The system is
// nearly singular if goals contradict each other, so it needs back substitution, which is stable.
func eliminate(system [][]float64) []float64 {
	n := len(system)
	for i, pivot := range system {
		for _, row := range system[i+1:] {
			addScaled(row, -row[i]/pivot[i], pivot)
		}
	}
	solution := make([]float64, n)
	for i, row := range slices.Backward(system) {
		solution[i] = (row[n] - dot(solution[i+1:], row[i+1:n])) / row[i]
	}
	return solution
}
