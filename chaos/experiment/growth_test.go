package experiment

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The scenario must pass, apart from its recovery time, which depends on the machine. Its
// verdict must then notice each piece of evidence that is taken away.
func TestLong_GrowAndShrink(t *testing.T) {
	tier.Long(t)
	s, text, err := scenario.Ready("grow-and-shrink")
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "out")
	r, err := Run(t.Context(), Config{
		Scenario: s, Text: text, Dir: dir, Executable: binary(t, ""), Seed: 7, Game: "comet-spins", StakeMinor: 100,
		Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %d acknowledged, recovery %+v, shards %+v", r.Verdict, r.Acknowledged, r.RTO, r.Shards)
	if slices.ContainsFunc(r.Reasons, func(reason string) bool { return !strings.HasPrefix(reason, "recovery took") }) {
		t.Fatalf("%q", r.Reasons)
	}
	if killed := r.Faults[1].Nodes; !slices.Equal(killed, []string{"eu-west-1", "eu-west-2"}) {
		t.Errorf("the kill hit %q", killed)
	}
	for want, change := range map[string]func(e *evidence, grown Cluster){
		"no shard with active players moved": func(e *evidence, grown Cluster) { copy(grown.Shards, e.cluster().Shards) },
		"is still a voter at the end":        func(e *evidence, grown Cluster) { e.cluster().Shards = grown.Shards },
		"instead of one voter per region":    func(_ *evidence, grown Cluster) { grown.Shards[0].Nodes = grown.Nodes[:4] },
		"at us-east-2 was not copied": func(e *evidence, _ Cluster) {
			e.copies = slices.DeleteFunc(e.copies, func(n verify.Node) bool { return n.Name() == "us-east-2" })
		},
		"did not fall between the first move and the last": func(e *evidence, _ Cluster) {
			after, _ := (&method{timeline: &e.timeline}).event(EventMoves, 2)
			after.Moves.Done = after.Moves.Planned
		},
	} {
		e, err := runDir(dir).read()
		if err != nil {
			t.Fatal(err)
		}
		grown, _ := e.timeline.grown()
		change(e, grown)
		if r, err = e.judge(t.Context()); err != nil {
			t.Fatal(err)
		}
		if r.Verdict != Aborted || !strings.Contains(strings.Join(r.Reasons, "\n"), want) {
			t.Errorf("%s %q, want %q", r.Verdict, r.Reasons, want)
		}
	}
}
