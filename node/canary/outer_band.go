package canary

import "math"

// OuterBand is like [Law.Band], but uses the Chernoff bound instead of a simulation. It is
// somewhat wider, and cheap enough to compute for every row of a report.
func (l *Law) OuterBand(n uint64, alpha float64) (low, high float64) {
	upper := l.atoms
	if l.Rounds > 0 {
		upper = l.withUnseen()
	}
	deviation := func(atoms []atom, sign float64) float64 {
		t := tilt{atoms: atoms, n: float64(n), m: float64(l.Rounds), centre: l.Mean}
		// The bound falls as the tilt grows, so bisect the tilt on a logarithmic scale.
		inside, outside := 1e-9, 1e6*t.n
		for range 20 {
			mid := math.Sqrt(inside * outside)
			if theta := sign * mid; t.cumulant(theta)-theta*t.mean(theta) > math.Log(alpha) {
				inside = mid
			} else {
				outside = mid
			}
		}
		return t.mean(sign * outside)
	}
	return max(0, l.Worst+deviation(l.atoms, -1)-rounding), l.Best + deviation(upper, 1) + rounding
}
