package tune

import "math"

// estimate is a figure of one variant as a linear function of its shares. Each replicate gives the
// figure at the measured shares, followed by its slope for each share.
type estimate [][]float64

// figure returns the estimate of the mean over all rounds of a sum of rows. factor gives each row's part in it.
func (f *fit) figure(m *mode, variant int, factor func(row int) float64) estimate {
	shares, rows := f.shares[variant], 3*len(m.edges)+1
	width := 1 + len(shares)
	e := make(estimate, len(m.replicates))
	for i, r := range m.replicates {
		line, rounds := make([]float64, width), make([]float64, width)
		for row := range rows {
			part, countsRounds := factor(row), row%3 == 0 && row < rows-1
			for k, x := range r.sums[(variant*rows+row)*width:][:width] {
				if line[k] += part * x; countsRounds {
					rounds[k] += x
				}
			}
		}
		line[0] /= rounds[0]
		slopes := line[1:]
		for k, share := range shares {
			if slopes[k] = (slopes[k] - line[0]*rounds[1+k]) / rounds[0]; share > 0 {
				slopes[k] /= share
			}
		}
		// A table's shares have a fixed sum, so only the differences between their slopes matter.
		for _, t := range f.tables {
			mean := dot(slopes[t.from:t.to], shares[t.from:t.to]) / max(sum(shares[t.from:t.to]), math.SmallestNonzeroFloat64)
			for k := t.from; k < t.to; k++ {
				slopes[k] -= mean
			}
		}
		e[i] = line
	}
	return e
}

// moment returns the mean of a power of the win, counting only the ranges of wins from first to last.
func (f *fit) moment(m *mode, variant, power, first, last int) estimate {
	return f.figure(m, variant, func(row int) float64 {
		if row%3 == power && row/3 >= first && row/3 <= last {
			return math.Pow(m.cost(), -float64(power))
		}
		return 0
	})
}

func (f *fit) estimate(m *mode, variant int, figure Figure) estimate {
	switch figure {
	case RTP:
		e := f.moment(m, variant, 1, 1, len(m.edges)-1)
		for i, r := range m.replicates {
			e[i][0] = r.means[variant] / m.cost() // more precise than the mean of the rounds
		}
		return e
	case HitFrequency:
		return f.moment(m, variant, 0, 1, len(m.edges)-1)
	default:
		return f.figure(m, variant, func(row int) float64 {
			if row == 3*len(m.edges) {
				return 1
			}
			return 0
		})
	}
}

// Interval is a measured value, with half the width of its 99% confidence interval.
type Interval struct {
	Value float64 `json:"value"`
	Half  float64 `json:"half_width_99"`
}

// inverse turns a probability into odds. The width is an approximation that is good if it is small.
func (x Interval) inverse() Interval {
	p := max(x.Value, 1e-15)
	return Interval{1 / p, x.Half / (p * p)}
}

// widened adds an independent error to the interval.
func (x Interval) widened(half float64) Interval { return Interval{x.Value, math.Hypot(x.Half, half)} }

// z99 is the two-sided 99% quantile of the normal distribution.
const z99 = 2.5758293035489004

// interval treats one number from each replicate as a sample.
func (e estimate) interval(of func(line []float64) float64) Interval {
	n := float64(len(e))
	var mean, squares float64
	for _, line := range e {
		mean += of(line) / n
	}
	for _, line := range e {
		squares += (of(line) - mean) * (of(line) - mean)
	}
	student := z99 + 4.92/(n-1) + 8.9/((n-1)*(n-1)) // Fisher's expansion of the t quantile
	return Interval{mean, student * math.Sqrt(squares/(n-1)/n)}
}

// after returns the figure after a change of the shares.
func (e estimate) after(change []float64) Interval {
	return e.interval(func(line []float64) float64 { return line[0] + dot(change, line[1:]) })
}
