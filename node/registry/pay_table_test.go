package registry_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/node/registry"
)

func TestRevision_KeepsItsPayTableFindings(t *testing.T) {
	d := deskWithLiveRelease(t)
	op := revise(11, "a wrong prize")
	op.Revise.PayTable = &registry.PayTableFindings{Open: []string{"a wrong prize"}, Warnings: []string{"an unseen one"}}
	d.rules = 9
	d.refused(t, "ann", op, registry.CodeInvalid)
	d.rules = 10
	d.must(t, "ann", op)
	snapshot, err := d.state.Snapshot()
	check(t, err)
	restored, err := registry.Restore(snapshot)
	check(t, err)
	if diff := cmp.Diff(op.Revise.PayTable, restored.ReleaseOrRevision("reels", "1.1.0+r1").PayTable); diff != "" {
		t.Error(diff)
	}
}
