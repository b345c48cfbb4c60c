package proof_test

import (
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// A simulation allocates for its instances and for each block, but not for a round.
func TestSimulate_RoundsDoNotAllocate(t *testing.T) {
	for _, name := range []string{"sizzling", "choice"} {
		m := load(t, name)
		stake := m.Manifest().WholeStakeMinor()
		allocations := func(rounds uint64) float64 {
			return testing.AllocsPerRun(1, func() {
				if _, err := proof.Simulate(t.Context(), m, proof.SimulateConfig{
					Mode: "base", StakeMinor: stake, Rounds: rounds, Workers: 1, Strata: true,
					Stakes: func(random *rand.Rand) int64 { return stake * (1 + random.Int64N(100)) },
				}); err != nil {
					t.Fatal(err)
				}
			})
		}
		if each := (allocations(11_000) - allocations(1000)) / 10_000; each > 0.01 {
			t.Errorf("%s: %.3f allocations per round", name, each)
		}
	}
}
