package restore

import (
	"testing"

	"github.com/edgereel/edgereel/node/backup/lineage"
)

// The backup of b has been deleted, but the record of c still refers to b.
func TestCheckID_ReuseChangesNoOtherCluster(t *testing.T) {
	child := lineage.Origin{Parent: "b"}
	sibling := func(read lineage.Positions) lineage.Origin {
		return lineage.Origin{Parent: "a", Merged: map[string]lineage.Positions{"b": read}}
	}
	for name, c := range map[string]struct {
		was, as lineage.Role
		origin  lineage.Origin
		allowed bool
	}{
		"production would become a copy":  {lineage.Undeclared, lineage.Copy, child, false},
		"a copy would become production":  {lineage.Copy, lineage.Takeover, child, false},
		"new blocks would count as known": {lineage.Undeclared, lineage.Takeover, sibling(lineage.Positions{1: 900}), false},
		"a copy stays a copy":             {lineage.Copy, lineage.Copy, child, true},
		"it never had a backup":           {lineage.Undeclared, lineage.Takeover, sibling(lineage.Positions{}), true},
	} {
		j := &Job{cfg: Config{Role: c.as}}
		j.relatives.tree = lineage.Tree{}.With(
			lineage.Record{Cluster: "b", Revision: 1, Role: c.was, Origin: lineage.Origin{Parent: "a"}},
			lineage.Record{Cluster: "c", Revision: 2, Origin: c.origin},
		)
		if err := j.checkID("b"); (err == nil) != c.allowed {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
