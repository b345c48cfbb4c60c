package canary

import (
	"math"
	"math/rand/v2"
)

// What the tests look into.
var (
	UpperTail    = upperTail
	LowerTail    = lowerTail
	DrawBinomial = func(r *rand.Rand, n uint64, p float64) uint64 { return drawBinomial(r, n, p) }
	LookRounds   = lookRounds
)

// ReturnTail is the tail of the mean return of n rounds.
func (l *Law) ReturnTail(n uint64, observed float64, seed uint64) float64 {
	return l.returnTail(n, observed, [2]uint64{seed, 1})
}

// DrawMean draws the mean return of n healthy rounds.
func (l *Law) DrawMean(r *rand.Rand, n uint64) float64 { return drawMean(r, l.atoms, n) }

// Atoms is how many points the law is drawn from.
func (l *Law) Atoms() int { return len(l.atoms) }

// Bounds of a class's probability.
func (l *Law) Bounds(class int) (low, high float64) { return l.low[class], l.high[class] }

// RoundsToSee estimates how many rounds a Watch needs to detect a faulty game. The
// receiver is the expected win distribution, and the first argument is the game's
// actual one. alpha is the allowed probability of a false alarm, and power is the
// required probability of detection. The result is 0 if 10^10 rounds are not enough.
//
// The estimate is rough, because it uses a normal approximation and considers only the
// most sensitive test.
func (l *Law) RoundsToSee(faulty *Law, alpha, power float64) uint64 {
	w := &Watch{laws: map[string]*Law{l.Mode: l}, alpha: alpha}
	for number := 1; ; number++ {
		n := lookRounds(number)
		if n > 1e10 {
			return 0
		}
		spends, root := w.spend(number), math.Sqrt(float64(n))
		best := normal((math.Abs(faulty.Mean-l.Mean)*root - quantile(returnLevel(spends))*l.SD) / faulty.SD)
		for class := range l.low {
			p, q := l.high[class], faulty.high[class]
			if q > 0 && float64(n)*max(p, q) >= 25 {
				seen := math.Abs(q-p)*root - quantile(classLevel(spends))*math.Sqrt(p*(1-p))
				best = max(best, normal(seen/math.Sqrt(q*(1-q))))
			}
		}
		if best >= power {
			return n
		}
	}
}

// normal is the CDF of the standard normal distribution. quantile returns the z-score
// whose upper tail has probability alpha.
func normal(z float64) float64 { return math.Erfc(-z/math.Sqrt2) / 2 }

func quantile(alpha float64) float64 { return math.Sqrt2 * math.Erfcinv(2*alpha) }

// lookRounds returns how many rounds a mode must reach before the statistical test
// with the given number is due.
func lookRounds(number int) uint64 {
	due := uint64(firstLook)
	for range min(number, maxLooks) - 1 {
		due += due / 2
	}
	return due
}

// Band returns the expected range of the mean return over n rounds. A correct game
// falls outside it with probability alpha on each side.
func (l *Law) Band(n uint64, alpha float64, seed [2]uint64) (low, high float64) {
	edge := func(inside, outside float64) float64 {
		for range 30 {
			mid := (inside + outside) / 2
			if l.returnTail(n, mid, seed) > alpha {
				inside = mid
			} else {
				outside = mid
			}
		}
		return inside
	}
	return edge(l.Worst, 0), edge(l.Best, l.atoms[len(l.atoms)-1].x)
}
