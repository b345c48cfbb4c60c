package canary

import (
	"math"
	"math/rand/v2"
)

// trials is the number of Monte Carlo trials per tail estimate. It results in a
// relative error of a few per cent.
const trials = 2000

// rounding is the largest error in an observed mean return. The error arises because
// the ledger stores returns in whole millionths.
const rounding = 1e-6

// estimateBelow is the threshold for running a Monte Carlo estimate. If a cheap upper
// bound on a tail probability exceeds it, that bound is used instead.
const estimateBelow = 0.3

// returnTail returns the one-sided p-value of the mean return observed over n rounds:
// the probability that a correct game deviates at least that far. Small p-values are
// Monte Carlo estimates, and large ones are upper bounds.
//
// Plain sampling would almost never reach a small tail, so the estimate uses
// exponential tilting. With M as the moment generating function and S as the sum of a
// trial's n wins:
//
//	probability of drawing win x = p(x) * exp(t*x) / M(t)
//	weight of the trial          = exp(-t*S) * M(t)^n
//
// The parameter t is chosen so that trials land near the observed return, and the
// weights remove the resulting bias. If the report's distribution was itself
// simulated, each trial also resamples that simulation and compares the two means.
func (l *Law) returnTail(n uint64, observed float64, seed [2]uint64) float64 {
	atoms, centre := l.atoms, l.Mean
	switch {
	case observed > l.Best:
		observed -= l.Best - l.Mean
	case observed < l.Worst-rounding:
		observed += l.Mean - l.Worst + rounding
	default:
		return 1
	}
	upper := observed > centre
	if upper && l.Rounds > 0 {
		atoms = l.withUnseen()
	}
	t := tilt{atoms: atoms, n: float64(n), m: float64(l.Rounds), centre: centre}
	theta, ok := t.solve(observed-centre, upper)
	if !ok {
		return 0 // the distribution cannot produce such a mean
	}
	logWeight := t.cumulant(theta)
	bound := math.Exp(logWeight - theta*(observed-centre))
	if bound > estimateBelow {
		return min(1, bound)
	}
	r := rand.New(rand.NewPCG(seed[0], seed[1])) //nolint:gosec // the same evidence must give the same decision
	shape, mirror := tilted(atoms, theta/t.n), []atom(nil)
	if t.m > 0 {
		mirror = tilted(atoms, -theta/t.m)
	}
	var sum float64
	for range trials {
		d := drawMean(r, shape, n) - centre
		if t.m > 0 {
			d = drawMean(r, shape, n) - drawMean(r, mirror, l.Rounds)
		}
		if upper == (d >= observed-centre) || d == observed-centre {
			sum += math.Exp(logWeight - theta*d)
		}
	}
	return min(1, sum/trials)
}

// withUnseen returns the distribution's points plus a point for the maximum declared
// win. A simulation can miss a rare prize, and the first player to win that prize must
// not cause a rollback. The added point has probability 3/Rounds, the 95% upper
// confidence bound for an event that was never observed.
func (l *Law) withUnseen() []atom {
	unseen := 3 / float64(l.Rounds)
	last := l.atoms[len(l.atoms)-1]
	if l.greatest <= last.x {
		return l.atoms
	}
	atoms := make([]atom, 0, len(l.atoms)+1)
	for _, a := range l.atoms {
		atoms = append(atoms, atom{a.x, a.p * (1 - unseen)})
	}
	return append(atoms, atom{l.greatest, unseen})
}

// tilt describes the test statistic that returnTail samples. n is the number of rounds
// played, and m is the number of rounds simulated for the report. The statistic is:
//
//	mean(n rounds) - centre          if m == 0 (the report is exact)
//	mean(n rounds) - mean(m rounds)  otherwise
type tilt struct {
	atoms        []atom
	n, m, centre float64
}

// solve finds the exponential tilting parameter theta that shifts the test statistic's
// mean to d. It returns false if there is no such value.
func (t *tilt) solve(d float64, upper bool) (theta float64, ok bool) {
	sign := 1.0
	if !upper {
		sign = -1
	}
	past := func(theta float64) bool { return sign*(t.mean(theta)-d) >= 0 }
	high := sign * t.n * 1e-9
	for range 200 {
		if past(high) {
			low := 0.0
			for range 200 {
				if mid := (low + high) / 2; past(mid) {
					high = mid
				} else {
					low = mid
				}
			}
			return high, true
		}
		high *= 2
	}
	return 0, false
}

// mean returns the statistic's mean under the tilt theta. cumulant returns the
// logarithm of its moment generating function.
func (t *tilt) mean(theta float64) float64 {
	m := t.centre
	if t.m > 0 {
		m = meanOf(tilted(t.atoms, -theta/t.m))
	}
	return meanOf(tilted(t.atoms, theta/t.n)) - m
}

func (t *tilt) cumulant(theta float64) float64 {
	k := t.n * logMGF(t.atoms, theta/t.n)
	if t.m > 0 {
		return k + t.m*logMGF(t.atoms, -theta/t.m)
	}
	return k - theta*t.centre
}

func logMGF(atoms []atom, t float64) float64 {
	top := max(t*atoms[0].x, t*atoms[len(atoms)-1].x)
	var sum float64
	for _, a := range atoms {
		sum += a.p * math.Exp(t*a.x-top)
	}
	return top + math.Log(sum)
}

func tilted(atoms []atom, t float64) []atom {
	log := logMGF(atoms, t)
	out := make([]atom, len(atoms))
	for i, a := range atoms {
		out[i] = atom{a.x, a.p * math.Exp(t*a.x-log)}
	}
	return out
}

func meanOf(atoms []atom) (m float64) {
	for _, a := range atoms {
		m += a.p * a.x
	}
	return m
}

// drawMean samples the mean return of n rounds. Instead of drawing each round, it
// draws how often each value in atoms occurs.
func drawMean(r *rand.Rand, atoms []atom, n uint64) float64 {
	left, rest := n, 1.0
	var sum float64
	for i, a := range atoms {
		if left == 0 {
			break
		}
		count := left
		if i < len(atoms)-1 {
			count = drawBinomial(r, left, min(1, a.p/max(rest, math.SmallestNonzeroFloat64)))
		}
		sum += float64(count) * a.x
		left, rest = left-count, rest-a.p
	}
	return sum / float64(n)
}

// classTail returns the one-sided p-value for the number of rounds in a win class
// (histogram bucket). The result is min(P(X >= count), P(X <= count)), where X is the
// number of such rounds among n rounds of a correct game.
func (l *Law) classTail(class int, count, n uint64) float64 {
	if l.Rounds > 0 {
		// The report is a sample too, so compare the two samples. For a correct game,
		// the rounds of this class are split binomially between the samples, in
		// proportion to the sample sizes. This model overestimates the variance for a
		// common class, but never underestimates it.
		share := float64(n) / (float64(n) + float64(l.Rounds))
		both := count + uint64(math.Round(l.low[class]*float64(l.Rounds)))
		most := count + uint64(math.Round(l.high[class]*float64(l.Rounds)))
		return min(upperTail(count, most, share), lowerTail(count, both, share))
	}
	return min(upperTail(count, n, l.high[class]), lowerTail(count, n, l.low[class]))
}
