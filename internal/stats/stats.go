// Package stats holds the statistics that the chaos packages share.
package stats

import "cmp"

// Quantile returns the nearest-rank percentile of a sorted slice, or zero if the slice
// is empty. The percentage must be positive.
func Quantile[T cmp.Ordered](sorted []T, percent int) T {
	if len(sorted) == 0 {
		var zero T
		return zero
	}
	return sorted[min((len(sorted)*percent+99)/100, len(sorted))-1]
}
