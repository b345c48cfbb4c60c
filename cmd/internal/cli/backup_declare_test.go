package cli

import (
	"io"
	"testing"

	"github.com/edgereel/edgereel/node/backup/lineage"
)

// b has run as a takeover, and c was never started.
func TestDeclare_SeedsStayKnownWhenATakeoverBecomesACopy(t *testing.T) {
	fromA := lineage.Origin{Parent: "a"}
	f := family{backedUp: []string{"a", "b"}, tree: lineage.Tree{}.With(
		lineage.Record{Cluster: "b", Revision: 1, Role: lineage.Takeover, Replaces: []string{"a"}, Origin: fromA},
		lineage.Record{Cluster: "c", Revision: 2, Role: lineage.Takeover, Replaces: []string{"a", "b"}, Origin: fromA},
		lineage.Record{Cluster: "b", Revision: 3, Role: lineage.Copy},
	)}
	next := f.tree.With(lineage.Record{Cluster: "a", Revision: 4, Role: lineage.Takeover, Replaces: []string{"c"}})
	for _, allowed := range []bool{false, true} {
		if err := (&backupDeclare{AllowKnownSeeds: allowed}).checkResumed(io.Discard, f, next); (err == nil) != allowed {
			t.Errorf("with --allow-known-seeds=%t: got %v", allowed, err)
		}
	}
}
