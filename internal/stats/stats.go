// Package stats computes medians and percentiles.
package stats

import (
	"cmp"
	"slices"
)

// Quantile returns the nearest-rank percentile of a sorted slice, or zero if the slice
// is empty. The percentage must be positive.
func Quantile[T cmp.Ordered](sorted []T, percent int) T {
	if len(sorted) == 0 {
		var zero T
		return zero
	}
	return sorted[min((len(sorted)*percent+99)/100, len(sorted))-1]
}

// Median returns the median of the values, or 0 if there are none.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	v := slices.Sorted(slices.Values(values))
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}
