package campaign

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
)

func TestVariant_Continents(t *testing.T) {
	// The mutants start at seeds up to 80, and 540 is the second seed of .ci/run.
	for seed, want := range map[uint64]bool{1: false, 511: false, 540: true, 1079: false} {
		p := Piece{Seed: seed, Virtual: time.Hour}
		if wholeConfig(p).Cluster.Continents != want || shardsConfig(p).Cluster.Continents != want {
			t.Errorf("seed %d: want continents to be %v", seed, want)
		}
		if p.Faults = sim.Plan(seed, p.Virtual, 1, time.Second, 0); p.onContinents() != want {
			t.Errorf("seed %d: its saved plan runs on other links", seed)
		}
	}
}
