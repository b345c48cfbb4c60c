package registry_test

import (
	"bytes"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
)

// deskAfterRollback has rolled back r1. Before that, r2 was approved and r3 was pushed.
func deskAfterRollback(t *testing.T, rules int) *desk {
	t.Helper()
	d := deskWithLiveRelease(t)
	d.rules = rules
	d.must(t, "ann", revise(11))
	d.must(t, "ben", moveRevision(1, registry.Approved))
	d.must(t, "ben", moveRevision(1, registry.Live))
	d.must(t, "ann", revise(12))
	d.must(t, "ben", moveRevision(2, registry.Approved))
	d.must(t, "ann", revise(13))
	d.must(t, "ben", moveRevision(1, registry.RolledBack))
	snapshot, err := d.state.Snapshot()
	check(t, err)
	d.state, err = registry.Restore(snapshot)
	check(t, err)
	return d
}

func accepting(number int, digest registry.Digest) registry.Op {
	op := moveRevision(number, registry.Approved)
	op.Move.Accept = digest
	return op
}

func TestRevision_NeedsANewReviewOnceOutdated(t *testing.T) {
	for _, pushedUnder := range []int{6, 7} {
		d := deskAfterRollback(t, pushedUnder)
		d.rules = 7
		d.must(t, "root", registry.Op{Found: &registry.Found{}})
		comparison := func(version string) registry.Digest {
			return d.state.NewComparison(d.state.ReleaseOrRevision("reels", version))
		}
		d.refused(t, "ben", moveRevision(2, registry.Live), registry.CodeStale)
		d.refused(t, "ben", moveRevision(3, registry.Approved), registry.CodeStale)
		d.refused(t, "ben", accepting(3, digest(51)), registry.CodeStale) // the report
		d.refused(t, "ben", accepting(3, comparison("1.1.0+r2")), registry.CodeStale)
		d.refused(t, "ann", accepting(2, comparison("1.1.0+r2")), registry.CodeSamePerson)
		d.must(t, "ben", moveRevision(1, registry.Approved)) // what it was compared with is back

		read := comparison("1.1.0+r3")
		d.must(t, "ben", accepting(2, comparison("1.1.0+r2")))
		d.refused(t, "ben", accepting(2, digest(51)), registry.CodeWrongState)
		d.must(t, "ben", moveRevision(2, registry.Live))
		d.refused(t, "ben", accepting(3, read), registry.CodeStale)
		d.refused(t, "ben", moveRevision(1, registry.Live), registry.CodeStale)

		again := revise(13)
		again.Revise.Against = "1.1.0"
		d.refused(t, "ann", again, registry.CodeStale)
		again.Revise.Against = "1.1.0+r2"
		d.must(t, "ann", again)
		d.refused(t, "ann", again, registry.CodeVersionExists)
		d.must(t, "ben", moveRevision(4, registry.Approved))
		d.must(t, "ben", moveRevision(4, registry.Live))

		d.must(t, "ben", moveRevision(4, registry.RolledBack)) // a rollback never needs a review
		d.must(t, "ben", moveRevision(2, registry.RolledBack))
		d.refused(t, "ben", moveRevision(2, registry.Approved), registry.CodeWrongState)
		d.must(t, "ben", accepting(2, digest(51)))
	}
}

// The log of v0.6.0 must give the state that it gave there.
func TestRevision_IsNeverOutdatedUnderRules6(t *testing.T) {
	d := deskAfterRollback(t, 6)
	d.refused(t, "ben", moveRevision(2, registry.Approved), registry.CodeWrongState)
	d.refused(t, "ann", revise(13), registry.CodeVersionExists)
	d.must(t, "ben", moveRevision(2, registry.Live))
	d.must(t, "ben", moveRevision(3, registry.Approved))
	snapshot, err := d.state.Snapshot()
	check(t, err)
	if bytes.Contains(snapshot, []byte(`"against"`)) {
		t.Errorf("v0.6.0 cannot read %s", snapshot)
	}
}
