package rebuild

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/config"
)

// Later restores would ignore the self-exclusions of a cluster that has the ID of a rehearsal.
func TestPrepare_RefusesTheIDOfATestCopy(t *testing.T) {
	cfg := Config{
		Node: config.Config{Cluster: "prod", Node: "n1", Data: t.TempDir()}, Cluster: "prod-2", OtherDirs: []string{t.TempDir()},
		Report: func(map[uint32]uint64, []string) any { return nil },
	}
	tree := lineage.Tree{}.With(lineage.Record{Cluster: "prod-2", Revision: 1, Role: lineage.Copy, Origin: lineage.Origin{Parent: "prod"}})
	tree = tree.With(lineage.Record{Cluster: "first-attempt", Origin: lineage.Origin{Parent: "prod"}})
	if err := tree.Save(cfg.OtherDirs[0]); err != nil {
		t.Fatal(err)
	}
	if err := Prepare(t.Context(), cfg); !errors.Is(err, errUsedID) {
		t.Errorf("got %v, want %v", err, errUsedID)
	}
	for _, cfg.Cluster = range []string{"prod-3", "first-attempt"} {
		if err := cfg.checkID(tree); err != nil {
			t.Error(err)
		}
	}
}
