package gate

import (
	"cmp"
	"math"
)

// This file sizes the turns of a bound whose moves are sampled.

const (
	// maxGrowth limits the work of a turn, relative to the one before.
	maxGrowth = 24
	// reserve enlarges a turn beyond the prediction, because one that is too small is wasted. The
	// prediction is usually too low, since a small sample lacks the rare situations and prizes.
	reserve = 2
)

// work returns the size of the turn, as the number of rounds whose moves it tries.
func (m *sampling) work() float64 { return float64(m.Size) * m.Effort }

// targetError returns the sum of bias and error at which an honest mode is likely to pass.
func (j strategyJob) targetError() float64 {
	b, margin := &j.s.Comparison.Bound, j.c.margin
	if j.c.measuring {
		return margin
	}
	declared, _, optimal := j.claims()
	_, half := b.Best.mean(b.Rounds)
	biasShare := b.gap() / max(b.gap()+half, finest)
	target := 1.5 * margin
	for target > margin/2 && !j.sampleFits(optimal-declared+biasShare*target, (1-biasShare)*target, 2*j.c.unseen(j.s)) {
		target -= margin / 64
	}
	return target
}

// neededWork predicts the work of a turn that settles the verdict. More turns narrow the interval, but only
// larger estimates reduce their bias. If biased is set, the earlier ones must therefore be discarded.
func (j strategyJob) neededWork() (work float64, biased bool) {
	b, target, unseen := &j.s.Comparison.Bound, j.targetError(), j.c.unseen(j.s)
	gain, half := b.Best.mean(b.Rounds)
	last, gap, short := b.Sampling.work(), b.gap(), b.Rounds < unseen
	doublingSuffices := gap+j.withUnseen(half)/math.Sqrt2 <= target || !j.c.measuring && j.sampleFits(gain, half/math.Sqrt2, 2*b.Rounds)
	biased = gap > target/2 && (short || !doublingSuffices) || gap > half && b.Rounds >= 4*unseen
	work = max(last, float64(b.Rounds))
	if biased {
		work = last * max(math.Pow((gap+half)/target, 2)*reserve, 2)
	}
	if short {
		work = max(work, 1.5*float64(unseen))
	}
	return work, biased
}

// lastTurnIsNext reports whether one more turn is expected to settle the verdict.
func (j strategyJob) lastTurnIsNext() bool {
	work, _ := j.neededWork()
	return work <= maxGrowth*j.s.Comparison.Bound.Sampling.work()
}

// nextTurn sizes the next turn, and reports whether the limits allow one.
func (j strategyJob) nextTurn() bool {
	c, b, m := j.c, &j.s.Comparison.Bound, j.s.Comparison.Bound.Sampling
	work, biased := j.neededWork()
	last := m.work()
	if work > maxGrowth*last { // too far to predict, so play a turn that is cheap to discard
		work = min(maxGrowth*last, work/(maxGrowth/2))
	}
	// The estimates of a situation divide its rounds among them, so each may have all that are allowed.
	work = min(work, mostEstimates*float64(c.cfg.MaxRounds))
	if biased = biased && work > 1.5*last; !biased && b.Rounds >= c.cfg.MaxRounds {
		return false
	}
	if b.TooLarge = float64(m.Steps)+float64(m.Steps-m.Before)*min(work/last, 4) > float64(j.maxSamplingSteps()); b.TooLarge {
		return false
	}
	size := max(2*c.unseen(j.s), rounds(work/16))
	if !biased {
		size = min(max(size, b.Rounds), c.cfg.MaxRounds-b.Rounds)
	}
	// The effort would never grow if the work were spread over more openings than a sample can hold.
	most := min(b.mostOpenings(), cmp.Or(m.Full, math.MaxUint64))
	m.Size = min(size, rounds(work), c.cfg.MaxRounds, most)
	if !biased && m.Size == most {
		work = max(last, float64(m.Size))
	}
	if m.Effort = work / float64(m.Size); biased {
		j.restartBound()
	}
	return true
}
