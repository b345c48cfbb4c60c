package experiment

import (
	"maps"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
)

// The catalogue lists exactly the faults that the process runner implements.
func TestCatalog_MatchesMakers(t *testing.T) {
	if implemented := slices.Sorted(maps.Keys(injectors())); !slices.Equal(implemented, scenario.FaultNames()) {
		t.Errorf("listed %v\nimplemented %v", scenario.FaultNames(), implemented)
	}
	for name, f := range scenario.Faults() {
		if f.Name != name {
			t.Errorf("package scenario has no properties for %s", name)
		}
	}
}
