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

func TestVariant_Areas(t *testing.T) {
	for seed, want := range map[uint64]int{1: 0, 540: 0, 1079: 0, 2560: 3, 2561: 2} {
		p := Piece{Seed: seed, Virtual: time.Hour}
		cluster := wholeConfig(p).Cluster
		if p.Faults = sim.Plan(seed, p.Virtual, cluster.Shards, time.Second, 0); cluster.Areas != want || wholeConfig(p).Cluster.Areas != want {
			t.Errorf("seed %d and its saved plan have %d and %d areas, want %d", seed, cluster.Areas, wholeConfig(p).Cluster.Areas, want)
		}
	}
}

func TestVariant_LosesAreas(t *testing.T) {
	for seed, want := range map[uint64]bool{1: false, 2696: false, 5632: true, 5633: true} {
		p := Piece{Stack: Whole, Seed: seed, Virtual: time.Hour}
		if wholeConfig(p).LosesAreas != want {
			t.Errorf("seed %d: want the loss of areas to be %v", seed, want)
		}
		if p.Faults = []sim.Fault{{Kind: sim.LoseArea, Shard: 4}}; !wholeConfig(p).Jackpots || p.Check() != nil {
			t.Errorf("seed %d: a written plan gets %+v, %v", seed, wholeConfig(p), p.Check())
		}
	}
}
