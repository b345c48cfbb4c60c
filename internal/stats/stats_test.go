package stats

import "testing"

func TestMedian(t *testing.T) {
	if Median([]float64{4, 1, 3}) != 3 || Median([]float64{4, 1, 3, 2}) != 2.5 || Median(nil) != 0 {
		t.Error("wrong median")
	}
}

func TestQuantile(t *testing.T) {
	var sorted []int
	for i := range 100 {
		sorted = append(sorted, i+1)
	}
	if Quantile(sorted, 50) != 50 || Quantile(sorted, 99) != 99 || Quantile(sorted[:1], 99) != 1 || Quantile(sorted[:0], 50) != 0 {
		t.Error("wrong rank")
	}
}
