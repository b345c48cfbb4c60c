package proof

import (
	"math"
	"slices"
)

// widths estimates the number of draw sequences of one action from random samples. The
// mean of the samples' widths is an unbiased estimate of that number (Knuth, 1975).
// Unlike the smallest width, it notices cascades, where most sequences are short but
// the rest branch without end.
type widths struct {
	count   float64
	largest [8]float64 // ascending
	rest    float64    // sum of the other widths
}

func (w *widths) add(width uint64) {
	v := float64(width)
	w.count++
	if v > w.largest[0] {
		v, w.largest[0] = w.largest[0], v
		slices.Sort(w.largest[:])
	}
	w.rest += v
}

// atLeast returns a cautious lower bound. One lucky sample of a rare, wide branch
// inflates the mean, so the largest samples are either left out or heavily discounted.
func (w *widths) atLeast() uint64 {
	sum := max(w.rest/2, w.largest[len(w.largest)-1]/1000)
	return uint64(min(sum/w.count, math.MaxInt64))
}

// sampledAction identifies an action during the survey.
type sampledAction struct {
	position int
	name     string
	choice   uint32
}

// treeSample holds the widths of the steps that a survey has played.
type treeSample map[sampledAction]*widths

func (t treeSample) add(a sampledAction, width uint64) {
	if t[a] == nil {
		t[a] = &widths{}
	}
	t[a].add(width)
}

func (t treeSample) leaves() (n uint64) {
	for _, w := range t {
		n = saturate(n, w.atLeast())
	}
	return n
}
