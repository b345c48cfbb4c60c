package registry_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
)

func pushWithSeed(r registry.Release, seed uint64) registry.Op {
	r.Check = &registry.Check{Node: "a", Seed: seed}
	return push(r)
}

func accept(report registry.Digest) registry.Op {
	op := move("reels", 1, registry.Approved)
	op.Move.Accept = report
	return op
}

// notPassed returns a registry whose release was pushed with seed 7, and is wrong or unproved.
func notPassed(t *testing.T, wrong bool) *desk {
	t.Helper()
	d := newDesk()
	d.must(t, "root", addKey("acme", 1))
	draft := pushWithSeed(release("reels", 1), 7)
	d.refused(t, "ann", draft, registry.CodeInvalid) // v0.2.0 could not decode it
	d.rules, draft.Actor = 3, "acme/ann"
	d.must(t, "ann", draft)
	op := d.verdict(1, false)
	op.Verdict.Wrong, op.Verdict.Unproved = wrong, !wrong
	d.must(t, "ann", op)
	return d
}

func TestReview_NeedsExplicitAcceptance(t *testing.T) {
	d, report := notPassed(t, false), digest(51)
	d.phase(t, 1, registry.NeedsReview)
	for _, to := range []registry.Phase{registry.Approved, registry.Canary, registry.Live, registry.Retired, registry.RolledBack} {
		d.refused(t, "ben", move("reels", 1, to), registry.CodeWrongState)
	}
	d.refused(t, "ann", accept(report), registry.CodeSamePerson)
	d.refused(t, "ben", accept(digest(9)), registry.CodeStale)
	if _, res := d.state.Apply(&registry.Op{ID: "x", Person: "ben", Reason: " ", Move: accept(report).Move}); res.Refusal == nil {
		t.Error("open points were accepted without a reason")
	}
	d.must(t, "ben", accept(report))
	events := slices.Collect(d.state.Events(0))
	if e := events[len(events)-1]; e.Reason != "ticket" || !strings.HasSuffix(e.About, "accepted_report="+report.String()) {
		t.Errorf("the audit log ends with %+v", e)
	}
	d.refused(t, "ann", push(release("reels", 1)), registry.CodeVersionExists)

	d.must(t, "ben", move("reels", 1, registry.Retired))
	snapshot, err := d.state.Snapshot()
	if err == nil {
		d.state, err = registry.Restore(snapshot)
	}
	if err != nil {
		t.Fatal(err)
	}
	d.refused(t, "ben", move("reels", 1, registry.Approved), registry.CodeWrongState)
	d.must(t, "root", registry.Op{RequireTokens: &registry.RequireTokens{}})
	op := accept(report)
	op.Actor = "ann"
	d.refused(t, "ben", op, registry.CodeSamePerson)
	op.Actor = "ben"
	d.must(t, "ben", op)
}

func TestReview_WrongFilesStayRejected(t *testing.T) {
	d := notPassed(t, true)
	d.refused(t, "ben", accept(digest(51)), registry.CodeWrongState)
	otherModule, otherSheet := release("reels", 1), release("reels", 1)
	otherModule.Module, otherSheet.ParSheet = digest(2), digest(3)
	for _, c := range []struct {
		release  registry.Release
		wantSeed uint64
	}{{otherModule, 8}, {otherSheet, 7}} {
		d.refused(t, "ann", pushWithSeed(release("reels", 1), 8), registry.CodeWrongState)
		d.refused(t, "ann", push(release("reels", 1)), registry.CodeWrongState) // as an old node pushes
		d.must(t, "ann", pushWithSeed(c.release, 8))
		if got := d.state.Release("reels", "1.1.0").Check.Seed; got != c.wantSeed {
			t.Errorf("the seed is %d, want %d", got, c.wantSeed)
		}
	}
}

func TestReview_RejectedReleaseCannotBeAccepted(t *testing.T) {
	d := notPassed(t, false)
	d.must(t, "ben", move("reels", 1, registry.Rejected))
	d.refused(t, "ben", accept(digest(51)), registry.CodeWrongState)
	d.must(t, "ann", pushWithSeed(release("reels", 1), 8))
	d.must(t, "ben", move("reels", 1, registry.Rejected))
	d.refused(t, "ann", d.verdict(1, true), registry.CodeWrongState)
}
