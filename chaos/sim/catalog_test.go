package sim

import (
	"maps"
	"testing"

	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
)

// The catalogue lists exactly the kinds that this simulation implements, and each
// released constant resolves to itself.
func TestCatalog_MatchesKinds(t *testing.T) {
	implemented, listed := map[Kind]bool{}, map[Kind]bool{}
	for _, kind := range append(cards(), Clone, Far, Rewind, KillAtWin, UnevenRestore, LoseArea) {
		implemented[kind] = true
		if f, err := (Fault{Kind: kind, Shard: 1}).Resolve(stackName, 1); err != nil || f.Kind != kind {
			t.Errorf("%q resolves to %q, %v", kind, f.Kind, err)
		}
	}
	for _, entry := range faultcatalog.For(faultcatalog.Whole) {
		f, err := Fault{Kind: Kind(entry.Name), Shard: 1}.Resolve(stackName, 1)
		if err != nil {
			t.Error(err)
		}
		listed[f.Kind] = true
	}
	if !maps.Equal(listed, implemented) {
		t.Errorf("listed %v\nimplemented %v", listed, implemented)
	}
}

func TestRun_InvalidPlanIsNoViolation(t *testing.T) {
	for _, f := range []Fault{{Kind: "kil", Shard: 1}, {Kind: Kill, Shard: 9}} {
		r, err := Run(t.Context(), Config{Cluster: ClusterConfig{Dir: t.TempDir()}, Faults: []Fault{f}})
		if err == nil || len(r.Violations) > 0 || r.Virtual > 0 {
			t.Errorf("%v: error %v, violations %q, ran for %s", f, err, r.Violations, r.Virtual)
		}
	}
}
