package registry_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/node/registry"
)

// revise gives reels@1.1.0 the front end digest(n).
func revise(n byte, open ...string) registry.Op {
	return registry.Op{Revise: &registry.Revise{
		Game: "reels", Version: "1.1.0", Module: digest(1), KeyID: registry.KeyID(key(1)), Envelope: digest(n + 100), ParSheet: digest(201), FrontEnd: digest(n), Open: open,
	}}
}

func moveRevision(number int, to registry.Phase) registry.Op {
	op := move("reels", 1, to)
	op.Move.Version += fmt.Sprint("+r", number)
	return op
}

func withActor(actor string, op registry.Op) registry.Op {
	op.Actor = actor
	return op
}

func deskWithLiveRelease(t *testing.T) *desk {
	t.Helper()
	d := newDesk()
	d.rules = 5
	d.must(t, "root", addKey("acme", 1))
	d.approved(t, 1)
	d.must(t, "ben", move("reels", 1, registry.Live))
	d.refused(t, "ann", revise(11), registry.CodeInvalid)
	d.rules = 6
	return d
}

func TestRevision_ChangesOnlyWhatPlayersSee(t *testing.T) {
	d := deskWithLiveRelease(t)
	original, desired := d.state.Release("reels", "1.1.0"), d.state.AllDesired()
	var want []registry.Switch
	switches := func(op registry.Op, version string) {
		t.Helper()
		earlier := d.state.Release("reels", "1.1.0")
		was := earlier.InForce()
		d.must(t, "ben", op)
		snapshot, err := d.state.Snapshot()
		check(t, err)
		d.state, err = registry.Restore(snapshot)
		check(t, err)
		want = append(want, registry.Switch{Version: version, AtMS: d.state.AtMS()})
		if r := d.state.Release("reels", "1.1.0"); r.InForce().Version != version || !slices.Equal(r.Switches, want) || earlier.InForce() != was {
			t.Fatalf("%s is in force after %v, want %v and an unchanged earlier state", r.InForce().Version, r.Switches, want)
		}
	}
	for number := 1; number <= 2; number++ {
		d.must(t, "ann", revise(byte(10+number)))
		d.must(t, "ben", moveRevision(number, registry.Approved))
		switches(moveRevision(number, registry.Live), fmt.Sprint("1.1.0+r", number))
	}
	d.refused(t, "ben", moveRevision(2, registry.Retired), registry.CodeWrongState)
	switches(moveRevision(2, registry.RolledBack), "1.1.0+r1")
	d.refused(t, "ben", moveRevision(2, registry.RolledBack), registry.CodeWrongState)
	switches(moveRevision(1, registry.RolledBack), "1.1.0")

	after := *d.state.Release("reels", "1.1.0")
	after.Revisions, after.Switches = nil, nil
	if diff := cmp.Diff(original, &after) + cmp.Diff(desired, d.state.AllDesired()); diff != "" {
		t.Errorf("revisions changed the release or its shards: %s", diff)
	}
	if !slices.Contains(d.state.Hold().Blobs, digest(12)) {
		t.Error("a front end that players had is no longer kept")
	}
	var audited []string
	for e := range d.state.Events(0) {
		if strings.HasPrefix(e.About, "reels@1.1.0+r2 ") && strings.Contains(e.About, digest(12).String()) {
			audited = append(audited, e.Person+": "+e.Action)
		}
	}
	if got := strings.Join(audited, ", "); got != "ann: revision draft, ann: revision checked, ben: revision approved, ben: revision live, ben: revision rolled_back" {
		t.Errorf("the audit log has %s", got)
	}
}

func TestRevision_NeedsASecondPersonAndAnActiveKey(t *testing.T) {
	d := deskWithLiveRelease(t)
	d.must(t, "cleo", withActor("acme/cleo", revise(11, "a new figure")))
	d.refused(t, "dan", revise(11), registry.CodeVersionExists)
	d.refused(t, "ben", moveRevision(1, registry.Live), registry.CodeWrongState)
	d.refused(t, "ben", moveRevision(2, registry.Approved), registry.CodeUnknownVersion)
	approval := moveRevision(1, registry.Approved)
	d.refused(t, "ben", approval, registry.CodeWrongState)
	approval.Move.Accept = digest(51)
	d.refused(t, "Cleo", approval, registry.CodeSamePerson)
	d.must(t, "root", registry.Op{RequireTokens: &registry.RequireTokens{}})
	d.refused(t, "ann", revise(12), registry.CodeSamePerson)
	d.refused(t, "ben", withActor("cleo", approval), registry.CodeSamePerson)
	d.must(t, "ben", withActor("ben", approval))
	d.refused(t, "ben", moveRevision(1, registry.Canary), registry.CodeWrongState)
	d.must(t, "root", registry.Op{RevokeKey: &registry.RevokeKey{Studio: "acme", KeyID: registry.KeyID(key(1))}})
	d.refused(t, "ben", moveRevision(1, registry.Live), registry.CodeKeyRevoked)
	d.refused(t, "ann", withActor("acme/ann", revise(12)), registry.CodeKeyRevoked)
}

func TestRevision_LimitsUnapprovedFiles(t *testing.T) {
	d := deskWithLiveRelease(t)
	for n := range byte(8) {
		d.must(t, "ann", revise(11+n))
	}
	d.refused(t, "ann", revise(20), registry.CodeTooMany)
	d.must(t, "ben", moveRevision(1, registry.Rejected))
	d.must(t, "ann", revise(20))
	if slices.Contains(d.state.Hold().Blobs, digest(11)) {
		t.Error("the voters keep a rejected front end")
	}
}

func TestRevision_NoPusherOfTheSameFilesApproves(t *testing.T) {
	for _, byToken := range []bool{false, true} {
		d := deskWithLiveRelease(t)
		if byToken {
			d.must(t, "root", registry.Op{RequireTokens: &registry.RequireTokens{}})
		}
		d.must(t, "cleo", withActor("cleo", revise(11)))
		d.must(t, "cleo", withActor("cleo", moveRevision(1, registry.Rejected)))
		d.must(t, "dan", withActor("dan", revise(11)))
		d.must(t, "ben", withActor("ben", revise(12)))
		d.refused(t, "cleo", withActor("cleo", moveRevision(2, registry.Approved)), registry.CodeSamePerson)
		d.must(t, "ben", withActor("ben", moveRevision(2, registry.Approved)))
	}
}
