package tune

import (
	"cmp"
	"math"
	"slices"
)

// clearSlopes returns the slopes of some figures without their noise, which the solver would take
// for a way to reach a goal. If a table affects two figures alike, their slopes come out parallel.
func (ts tables) clearSlopes(shares []float64, figures []estimate) [][]float64 {
	slopes := make([][]float64, len(figures))
	for _, t := range ts {
		rows, noises := make([][]float64, len(figures)), make([]float64, len(figures))
		for i, e := range figures {
			rows[i], noises[i] = e.standardSlopes(t, shares)
		}
		directions := clearDirections(rows)
		for i, row := range rows {
			kept := make([]float64, len(row))
			for _, direction := range directions {
				if part := dot(row, direction); math.Abs(part) > 3 {
					addScaled(kept, part*noises[i], direction)
				}
			}
			for k, x := range kept {
				slopes[i] = append(slopes[i], x/math.Sqrt(max(shares[t.from+k], 1e-300)))
			}
		}
	}
	return slopes
}

// standardSlopes returns a table's slopes times the roots of their shares, which gives them about
// the same standard error, and divided by that error.
func (e estimate) standardSlopes(t table, shares []float64) (row []float64, noise float64) {
	var variance, used float64
	for k := t.from; k < t.to; k++ {
		x := e.interval(func(line []float64) float64 { return line[1+k] * math.Sqrt(shares[k]) })
		row, variance = append(row, x.Value), variance+x.Half*x.Half/(z99*z99)
		if shares[k] > 0 {
			used++
		}
	}
	noise = max(math.Sqrt(variance/max(1, used-1)), 1e-12)
	for k := range row {
		row[k] /= noise
	}
	return row, noise
}

// clearDirections returns orthonormal vectors that explain the rows up to their noise. It is
// Gram-Schmidt with pivoting, which stops at the first row that noise could account for.
func clearDirections(rows [][]float64) (directions [][]float64) {
	var rests [][]float64
	for _, row := range rows {
		rests = append(rests, slices.Clone(row))
	}
	for range rests {
		longest := slices.MaxFunc(rests, func(a, b []float64) int { return cmp.Compare(dot(a, a), dot(b, b)) })
		// A rest has the noise of its row, and at most as much again from each earlier direction.
		length := math.Sqrt(dot(longest, longest))
		if free := len(longest) - 1 - len(directions); free < 1 || length < (math.Sqrt(float64(free))+2.5)*math.Sqrt(float64(1+len(directions))) {
			break
		}
		direction := make([]float64, len(longest))
		addScaled(direction, 1/length, longest)
		for _, rest := range rests {
			addScaled(rest, -dot(rest, direction), direction)
		}
		directions = append(directions, direction)
	}
	return directions
}

func addScaled(to []float64, factor float64, x []float64) {
	for k := range to {
		to[k] += factor * x[k]
	}
}
