package gate

import (
	"math"
	"testing"
)

// binomialSum adds up the probabilities of from to to successes, term by term.
func binomialSum(from, to int, n, p float64) (sum float64) {
	logTerm := n * math.Log1p(-p)
	for k := range to + 1 {
		if k >= from {
			sum += math.Exp(logTerm)
		}
		logTerm += math.Log((n - float64(k)) / float64(k+1) * p / (1 - p))
	}
	return sum
}

func TestCountTail(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ k, n, p, sample, want float64 }{
		{0, 9e7, 1e-7, 0, math.Exp(-9)},
		{3, 2e9, 1e-8, 0, binomialSum(0, 3, 2e9, 1e-8)},
		{1, 1e6, 1e-15, 0, 1e-9},
		{40, 1e8, 2e-7, 0, binomialSum(40, 200, 1e8, 2e-7)},
		{49_400, 1e5, 0.5, 0, binomialSum(0, 49_400, 1e5, 0.5)},
		{100, 100, 1, 0, 1},
		{99, 100, 1, 0, 0},
		{0, 3e6, 1e-5, 1e6, math.Pow(0.25, 10)},
		{30, 1e6, 1e-5, 1e6, binomialSum(30, 40, 40, 0.5)},
		{0, 9e7, 1e-7, 1e19, math.Exp(-9)},
	} {
		if got := countTail(c.k, c.n, c.p, c.sample); !(math.Abs(got-c.want) <= 1e-3*c.want) {
			t.Errorf("%+v: got %g", c, got)
		}
	}
}

func TestOddsOf_IntervalLeavesHalfAPercentOnEachSide(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ count, rounds int }{{0, 1e6}, {1, 1e9}, {14, 1e5}, {5000, 1e6}} {
		o, n := OddsOf(uint64(c.count), uint64(c.rounds)), float64(c.rounds)
		fewer, more := binomialSum(0, c.count, n, 1/o.OneInLow), 0.005
		if c.count > 0 {
			more = 1 - binomialSum(0, c.count-1, n, 1/o.OneInHigh)
		}
		if !(math.Abs(fewer-0.005) < 1e-5 && math.Abs(more-0.005) < 1e-5) {
			t.Errorf("%+v: %+v leaves %g and %g", c, o, fewer, more)
		}
	}
	if o := OddsOf(1000, 1000); o.OneIn != 1 || o.OneInLow != 1 || math.Abs(o.OneInHigh-math.Pow(200, 0.001)) > 1e-9 {
		t.Errorf("an event of every round has the odds %+v", o)
	}
}
