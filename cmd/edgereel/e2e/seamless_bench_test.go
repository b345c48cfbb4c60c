//go:build unix

package e2e

import (
	"testing"

	benchmarks "github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLong_BenchSeamless(t *testing.T) {
	tier.Long(t)
	var r benchmarks.SeamlessReport
	bench(t, &r, "seamless", "--players", "3", "--stranded", "30", "--pairs", "1", "--seconds", "5")
	if r.Latency.Ratio <= 0 || len(r.CPU.SeamlessUS) != 1 || r.Hung.OutboxItems == 0 || r.CasinoRounds == 0 || r.Verified < r.CasinoRounds {
		t.Errorf("%+v", r)
	}
}
