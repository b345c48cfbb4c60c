package canary

import "math"

// OuterBand is like [Law.Band], but uses the Chernoff bound instead of a simulation. It is
// somewhat wider, and cheap enough to compute for every row of a report. If players have
// choices, it holds for every strategy whose RTP is between Worst and Best.
func (l *Law) OuterBand(n uint64, alpha float64) (low, high float64) {
	lower := tilt{atoms: l.atoms, n: float64(n), m: float64(l.Rounds), centre: l.Mean}
	upper, slack := lower, rounding
	switch {
	case l.Choice:
		lower, upper = l.allOrNothing(l.Worst, n), l.allOrNothing(l.Best, n)
		if l.Rounds > 0 { // Worst and Best have a sampling error
			slack += l.SD * math.Sqrt(-2*math.Log(alpha)/float64(l.Rounds))
		}
	case l.Rounds > 0:
		upper.atoms = l.withUnseen()
	}
	return max(0, l.Worst+lower.deviation(-1, alpha)-slack), l.Best + upper.deviation(1, alpha) + slack
}

// allOrNothing describes n rounds of players who gamble every win up to the maximum. No
// strategy with the same RTP has a wider Chernoff bound.
func (l *Law) allOrNothing(rtp float64, n uint64) tilt {
	rtp = max(rtp, rounding)
	greatest := max(l.greatest, l.atoms[len(l.atoms)-1].x, rtp+rounding)
	return tilt{atoms: []atom{{0, 1 - rtp/greatest}, {greatest, rtp / greatest}}, n: float64(n), centre: rtp}
}

// deviation returns the shift of the mean, in the direction of sign, whose bound is alpha.
func (t *tilt) deviation(sign, alpha float64) float64 {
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
