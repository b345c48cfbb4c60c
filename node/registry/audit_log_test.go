package registry_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/node/registry"
)

func by(actor string, op registry.Op) registry.Op {
	op.Actor = actor
	return op
}

// trustChange returns a trust record that holds only its last two events.
func trustChange(seq uint64) registry.Op {
	const event = `{"seq":%d,"by":"sre","action":"token issued","about":"%[1]d"}`
	return registry.Op{Trust: &registry.Trust{Seq: seq, Record: []byte(`{"log":[` + fmt.Sprintf(event, seq-1) + "," + fmt.Sprintf(event, seq) + "]}")}}
}

func note(about, node string) registry.Op {
	return registry.Op{Actor: "sre", Note: &registry.Note{Action: "Hold", About: about, Node: node, Outcome: registry.OutcomeApplied}}
}

func logOf(s *registry.State) (lines []string) {
	for e := range s.Events(0) {
		lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(e.Seq, e.Actor, e.Action, e.About, e.Node)), " "))
	}
	return lines
}

func TestAuditLog_KeepsEverything(t *testing.T) {
	d := newDesk()
	d.must(t, "root", trustChange(2))
	d.must(t, "root", addKey("acme", 1))
	d.approved(t, 1)
	if got := logOf(d.state); got != nil {
		t.Fatalf("under the rules of v0.2.0, the state has the events %q", got)
	}
	d.rules = 3
	d.must(t, "ben", by("sre", move("reels", 1, registry.Live)))
	want := []string{
		"1 sre token issued 1", "2 sre token issued 2", "3 studio key added acme " + registry.KeyID(key(1)),
		"4 release draft reels@1.1.0", "5 release checked reels@1.1.0", "6 release approved reels@1.1.0", "7 sre release live reels@1.1.0",
	}
	for seq := uint64(3); seq < 1100; seq++ {
		fork := *d
		d.must(t, "root", trustChange(seq))
		fork.must(t, "root", note("must not overwrite the shared log", ""))
		want = append(want, fmt.Sprint(len(want)+1, " sre token issued ", seq))
	}
	restored, err := registry.Restore(snapshot(t, d.state))
	check(t, err)
	if diff := cmp.Diff(want, logOf(restored)); diff != "" {
		t.Error(diff)
	}
	if sent, err := registry.ForLearner(d.state, registry.MinRules); err != nil || bytes.Contains(sent, []byte(`"log"`)) {
		t.Errorf("an edge receives %.1500s, %v", sent, err)
	}
}

func TestAuditLog_PollingIsLoggedOnce(t *testing.T) {
	d := newDesk()
	d.rules = 3
	for _, op := range []registry.Op{note("on", "a"), note("on", "b"), note("on", "a"), note("off", "b"), note("on", "a")} {
		d.must(t, "node a", op)
	}
	if got, want := logOf(d.state), []string{"1 sre Hold on a", "2 sre Hold on b", "3 sre Hold off b", "4 sre Hold on a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAuditLog_WrongClockDoesNotMisdateLaterEvents(t *testing.T) {
	state, want := registry.NewState(), []int64{1 << 50, 2000, 3000}
	for i, op := range []registry.Op{addKey("acme", 1), addKey("acme", 2), push(release("reels", 1))} {
		op.ID, op.Person, op.Version, op.AtMS = fmt.Sprint("op-", i), "ann", 3, want[i]
		state, _ = state.Apply(&op)
	}
	var got []int64
	for e := range state.Events(0) {
		got = append(got, e.AtMS)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the events have the times %d, want %d", got, want)
	}
}

func TestAuditLog_DoesNotCountTowardTheSizeLimit(t *testing.T) {
	d := newDesk()
	d.rules = 3
	d.must(t, "root", addKey("acme", 1))
	d.must(t, "root", registry.Op{Trust: &registry.Trust{Seq: 1, Record: fmt.Appendf(nil, `{"log":[{"seq":1,"about":"%s"}]}`, strings.Repeat("x", 3<<20))}})
	d.must(t, "root", trustChange(2))
	d.must(t, "ann", push(release("reels", 1)))
}

func TestRequireTokens_Release(t *testing.T) {
	d := newDesk()
	d.must(t, "root", addKey("acme", 1))
	d.approved(t, 1)
	d.must(t, "ben", move("reels", 1, registry.Retired))
	d.must(t, "ann", push(release("reels", 2)))
	d.must(t, "ann", d.verdict(2, true))
	d.rules = 3
	d.must(t, "root", registry.Op{RequireTokens: &registry.RequireTokens{}})
	var err error
	d.state, err = registry.Restore(snapshot(t, d.state))
	check(t, err)

	d.must(t, "ben", by("ben", move("reels", 1, registry.Approved)))
	d.refused(t, "ben", by("ben", move("reels", 2, registry.Approved)), registry.CodeSamePerson)
	d.refused(t, "ann", push(release("reels", 3)), registry.CodeSamePerson)
	d.must(t, "Paul", by("acme/ann", push(release("reels", 3))))
	d.must(t, "Paul", by("acme/eve", push(release("reels", 3))))
	d.must(t, "Paul", d.verdict(3, true))
	for _, actor := range []string{"", "ann", "Ann", "eve"} {
		d.refused(t, "Paula", by(actor, move("reels", 3, registry.Approved)), registry.CodeSamePerson)
	}
	d.must(t, "Paul", by("ben", move("reels", 3, registry.Approved)))
}
