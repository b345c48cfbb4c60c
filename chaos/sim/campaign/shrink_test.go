package campaign

import (
	"slices"
	"testing"
)

func TestShrink(t *testing.T) {
	all := make([]int, 37)
	for i := range all {
		all[i] = i
	}
	for _, culprits := range [][]int{{0}, {36}, {17}, {3, 4}, {0, 36}, {5, 19, 33}} {
		runs := 0
		got := shrink(all, func(list []int) bool {
			runs++
			return !slices.ContainsFunc(culprits, func(c int) bool { return !slices.Contains(list, c) })
		})
		if !slices.Equal(got, culprits) || runs > 150 {
			t.Errorf("left with %v of %v after %d runs", got, culprits, runs)
		}
	}
}
