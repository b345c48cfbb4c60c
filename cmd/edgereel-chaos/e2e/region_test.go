package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// smallRegionKill has no latency objectives, because they depend on the machine. It
// leaves the numbers of shards and players to --shards.
const smallRegionKill = `version: 1
name: small-region-kill
proves: The cluster survives the loss of a region. No money is lost.
load: {think: 400ms}
method:
  - {at: 1s, fault: kill, select: region=eu-west, for: 30s}
blast_radius: {await_return: true}
heal: {within: 2m}
`

// TestRegionKill runs the README's command with a lighter scenario.
func TestRegionKill(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "small.yaml")
	if err := os.WriteFile(file, []byte(smallRegionKill), 0o600); err != nil {
		t.Fatal(err)
	}
	command := readmeCommand(t)
	checkRegionKill(t, append(command[:len(command)-1], file, "--shards", "12"))
}

// TestLong_RegionKill runs the README's command with its own scenario. It is not
// parallel, because five loaded nodes need both CPUs of a small machine.
func TestLong_RegionKill(t *testing.T) {
	tier.Long(t)
	checkRegionKill(t, append(readmeCommand(t), "--times", "1"))
}

// readmeCommand returns the words of the README's chaos command. The last is the scenario.
func readmeCommand(t *testing.T) []string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(root, "README.md"))
	command := regexp.MustCompile(`(?m)^go run \./cmd/edgereel-chaos run \S+$`).Find(page)
	if command == nil {
		t.Fatalf("README.md has no command that runs a scenario: %v", err)
	}
	return strings.Fields(string(command))
}

// checkRegionKill runs a command in the clone, with a broken edgereel first in PATH. It
// checks that each of 12 shards served a player while the region was down.
func checkRegionKill(t *testing.T, command []string) {
	t.Helper()
	inputs.Packages(t, "..", "../../edgereel")
	stale, dir := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(stale, "edgereel"), []byte("#!/bin/sh\nexit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), command[0], append(command[1:], "--out", dir)...)
	cmd.Dir, cmd.Env = root, append(os.Environ(), "PATH="+stale+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, exit := cmd.CombinedOutput()
	t.Logf("%s", out)
	r, err := experiment.Verify(t.Context(), dir)
	if err != nil {
		t.Fatal(exit, err)
	}
	for _, reason := range r.Reasons {
		if !strings.HasPrefix(reason, "recovery took") { // which depends on the machine
			t.Fatalf("%s: %s", r.Verdict, reason)
		}
	}
	report := filepath.Join(dir, "report.html")
	if (exit == nil) != (r.Verdict == experiment.Pass) || !strings.Contains(string(out), string(r.Verdict)+". The report is "+report) {
		t.Errorf("the command (%v) did not end with the recomputed verdict, %s", exit, r.Verdict)
	}
	if page, err := os.ReadFile(report); err != nil || !strings.Contains(string(page), "kill eu-west-1") {
		t.Errorf("the report does not show the kill: %v", err)
	}
	if played := shardsPlayedDuringFault(r); len(played) != 12 || len(r.Shards) != 12 {
		t.Errorf("%d shards were verified, and these served players during the fault: %v", len(r.Shards), played)
	}
}

// shardsPlayedDuringFault counts each shard's acknowledged steps during a run's only fault.
func shardsPlayedDuringFault(r *experiment.Result) map[uint32]int {
	at := map[string]int64{}
	for _, e := range r.Timeline.Events {
		at[e.Kind] = e.AtNS
	}
	played := map[uint32]int{}
	for _, rec := range r.Records {
		if rec.Kind == history.KindPlay && rec.Effect == history.Applied && !strings.HasPrefix(rec.Node, "eu-west") &&
			rec.CallNS > at[experiment.EventInject] && rec.ReturnNS < at[experiment.EventHeal] {
			played[rec.Shard]++
		}
	}
	return played
}
