package experiment

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestGuarantees_Scenarios runs every scenario that GUARANTEES.md cites, with all of its faults.
func TestGuarantees_Scenarios(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, name := range citedScenarios(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runBuiltIn(t, name)
			// The verdict covers the other guarantees, but judges these two only by latency.
			switch name {
			case "dead-forwarder":
				checkPlayContinued(t, r)
			case "filling-disks":
				checkWorkWasShed(t, r)
			}
		})
	}
}

// TestLong_Promised runs the scenarios that the other guides rely on.
func TestLong_Promised(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	for _, name := range []string{"cut-off-nearest", "blocked-udp", "shard-without-quorum", "expired-certificate"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runBuiltIn(t, name)
		})
	}
}

// citedScenarios returns the scenarios that GUARANTEES.md cites, as a command or by name.
func citedScenarios(t *testing.T) (names []string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/design/GUARANTEES.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile("(edgereel-chaos run |`)([a-z][a-z-]*)(?:`| --)").FindAllStringSubmatch(string(page), -1) {
		if match[1] != "`" || slices.Contains(scenario.ReadyNames(), match[2]) {
			names = append(names, match[2])
		}
	}
	if len(names) < 6 {
		t.Fatalf("found only %q in GUARANTEES.md; update the pattern if the citations have a new form", names)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// lighten reduces a scenario's load, and removes the limits that depend on the machine.
func lighten(root *yaml.Node) {
	yamledit.Set(yamledit.Value(root, "load"), "players", "3")
	yamledit.Set(yamledit.Value(root, "load"), "think", "200ms")
	yamledit.Set(yamledit.Value(root, "heal"), "within", "2m")
	yamledit.Delete(root, "hypothesis")
	yamledit.Delete(root, "slo")
}

// runBuiltIn runs a built-in scenario, which must pass. A latency above its objective is
// only logged, because it depends on the machine. Only the long tier applies the full load.
func runBuiltIn(t *testing.T, name string) *Result {
	t.Helper()
	_, full, err := scenario.Ready(name)
	if err != nil {
		t.Fatal(err)
	}
	light, err := yamledit.Rewrite(full, lighten)
	if err != nil {
		t.Fatal(err)
	}
	text := tier.Size(light, full)
	s, err := scenario.Parse(name, text)
	if err != nil {
		t.Fatal(err)
	}
	executable := binary(t, "faults")
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	defer cancel()
	r, err := Run(ctx, Config{
		Scenario: s, Text: text, Dir: filepath.Join(t.TempDir(), "out"), Executable: executable,
		Seed: 7, Game: "comet-spins", StakeMinor: 100, Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s %q: %d acknowledged, others %+v", r.Verdict, r.Reasons, r.Acknowledged, r.Others)
	for _, reason := range r.Reasons {
		if !strings.HasPrefix(reason, "recovery took") && !strings.HasPrefix(reason, "players whose shard kept its majority waited") {
			t.Fatalf("%s: %s", r.Verdict, reason)
		}
	}
	return r
}

func checkPlayContinued(t *testing.T, r *Result) {
	t.Helper()
	for _, f := range r.Faults {
		if f.AckedDuring == 0 {
			t.Errorf("nothing was acknowledged until fault %d was healed", f.ID)
		}
	}
}

// checkWorkWasShed looks for a round that could not be played while all disks were full.
// The client retries a rejected round, so it may succeed once a disk has space.
func checkWorkWasShed(t *testing.T, r *Result) {
	t.Helper()
	events := r.Timeline.Events
	freed := events[slices.IndexFunc(events, func(e Event) bool { return e.Kind == EventHeal })].AtNS
	if !slices.ContainsFunc(r.Records, func(rec history.Record) bool {
		return rec.Code == "disk_full" || rec.Attempts > 1 && rec.CallNS < freed && rec.ReturnNS > freed
	}) {
		t.Error("no round was rejected while all disks were full")
	}
}
