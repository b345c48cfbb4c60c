//go:build unix

package e2e

import (
	"path/filepath"
	"runtime"
	"testing"

	benchmarks "github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/cmd/internal/bench/benchsuite"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestBench_Suite(t *testing.T) {
	tier.Long(t)
	saved := filepath.Join(t.TempDir(), "run.json")
	var first, second benchsuite.Report
	bench(t, &first, "suite", "--runs", "1", "--save", saved, "--against", released.Latest().Program(t))
	if len(first.Results) != 8 {
		t.Fatalf("want 8 results: %+v", first)
	}
	for _, r := range first.Results {
		if r.Median <= 0 || r.Baseline == nil || r.Baseline.Median <= 0 {
			t.Errorf("not measured for both binaries: %+v", r)
		}
	}
	bench(t, &second, "--runs=1", "--only", "spins", "--compare", saved)
	if len(second.Results) != 3 || second.Results[0].Baseline.Median != first.Results[0].Median {
		t.Errorf("not compared with the saved run: %+v", second)
	}
}

func TestBench_Capacity(t *testing.T) {
	tier.Long(t)
	if runtime.GOOS != "linux" {
		t.Skip("the benchmark reads /proc")
	}
	var r benchmarks.CapacityReport
	bench(t, &r, "capacity", "--rate", "200", "--pairs", "1", "--seconds", "2")
	for _, c := range []benchmarks.RoundCost{r.Three[0], r.Six[0]} {
		if c.BusiestCPUUS <= 0 || c.TotalCPUUS <= c.BusiestCPUUS || c.JournalBytes <= 0 || c.NetworkBytes <= 0 || float64(r.Verified) < c.RoundsPerS {
			t.Errorf("%+v", r)
		}
	}
}
