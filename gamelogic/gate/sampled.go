package gate

import (
	"math"
	"math/big"
	"slices"
)

// This file allows for the error of a PAR sheet whose figures come from a simulation.

// MinSampledRounds is the smallest sample that a PAR sheet may declare. A smaller one
// would excuse almost any figure.
const MinSampledRounds = 10_000

// sampleSize returns the number of rounds behind the sheet's figures, or 0 if they claim
// to be exact. Whole weights may be counts from a simulation even if the sheet does not
// say so.
func (p *PARMode) sampleSize() float64 {
	if p == nil {
		return 0
	}
	if p.SampledRounds > 0 {
		return float64(p.SampledRounds)
	}
	total, ok := decimal(p.DistributionTotal)
	if !ok || p.RTPFraction != "" || len(p.Distribution) == 0 || float(total) < MinSampledRounds || float(total) > 1e13 {
		return 0
	}
	for _, x := range p.Distribution {
		if weight, ok := decimal(x.Weight); !ok || !weight.IsInt() {
			return 0
		}
	}
	return float(total)
}

// likelySampleSize is like sampleSize, but assumes DefaultRounds for a sheet that has
// nothing but summary figures.
func (p *PARMode) likelySampleSize() float64 {
	if p != nil && p.SampledRounds == 0 && p.RTPFraction == "" && p.HitFraction == "" && len(p.Distribution) == 0 {
		return DefaultRounds
	}
	return p.sampleSize()
}

// sampled widens the gap between a mean of n rounds and an expected value that is itself
// a mean of sample rounds. most is the largest value of a round.
func (g gap) sampled(n, sample, most float64) gap {
	if sample > 0 {
		g.se *= math.Sqrt(1 + n/sample)
		g.jump *= max(1, n/sample)
		g.unseen += 2 * unseenRounds * most / sample
	}
	return g
}

// samplingError bounds the difference between a true or sampled mean and the mean of
// sample rounds, whose values are at most most and have the given variance.
func samplingError(variance, most, sample float64) float64 {
	if sample == 0 {
		return 0
	}
	return zFail*math.Sqrt(2*variance/sample) + 2*unseenRounds*most/sample
}

// leastInSample is the minimum expected count of a category in the smaller of two samples.
const leastInSample = 20

// twoSamples computes the chi-square statistic for the hypothesis that the sheet's sample
// and the simulation have the same distribution. seen is parallel to cells, which must
// include the wins that only the simulation has.
func twoSamples(cells []cell, seen []float64, n, sample float64) (statistic float64, groups int) {
	order := make([]int, len(cells))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cells[a].to.Cmp(cells[b].to) })
	type category struct{ sheet, seen float64 }
	var list []category
	var open category
	for _, i := range order {
		open = category{open.sheet + sample*float(cells[i].probability), open.seen + seen[i]}
		if (open.sheet+open.seen)*min(n, sample)/(n+sample) >= leastInSample {
			list, open = append(list, open), category{}
		}
	}
	for i, x := range list {
		if i == len(list)-1 {
			x = category{x.sheet + open.sheet, x.seen + open.seen}
		}
		d := x.seen*sample - x.sheet*n
		statistic += d * d / (n * sample * (x.seen + x.sheet))
	}
	return statistic, len(list)
}

// nearSample is like near, but allows for the error of a mean of sample rounds whose
// values are at most most.
func nearSample(written string, mean *big.Rat, most, sample float64) bool {
	w, ok := decimal(written)
	return near(written, mean) || ok && math.Abs(float(w)-float(mean)) < samplingError(most*float(mean), most, sample)
}
