package experiment

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

const small = `version: 1
name: small
proves: The runner works. And so does the verdict.
load: {players: 4, think: 20ms}
hypothesis: {acked_per_second: 5, for: 1s}
method:
  - {at: 500ms, fault: kill, select: role=leader & shard=1, for: 2s}
  - {at: 5s, fault: black_hole, select: role=leader & shard=1, for: 2s}
  - {at: 8500ms, fault: delay, with: {by: 20ms}, select: region=us-east, peer: region=ap-south, for: 1s}
length: 11s
`

// TestRun carries a small scenario out on real processes, and recomputes its
// verdict from the files.
func TestRun(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s, err := scenario.Parse("small.yaml", []byte(small))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "out")
	r, err := Run(t.Context(), Config{
		Scenario: s, Text: []byte(small), Dir: dir, Executable: binary(t, ""), Seed: 7, Game: "comet-spins", StakeMinor: 100,
		Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Verdict != Pass || r.Acknowledged < 50 || len(r.Faults) != 3 || r.RTO.Count == 0 || r.Revealed == 0 || len(r.Invariants) < 8 {
		t.Errorf("%+v", r)
	}
	checkAuditable(t, r)
	again, err := Verify(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	if again.Verdict != r.Verdict || again.Acknowledged != r.Acknowledged || again.RTO != r.RTO {
		t.Errorf("recomputed: %+v", again)
	}
	// A line less in the history is an operation nobody asked for.
	history := filepath.Join(dir, historyFile)
	b, err := os.ReadFile(history)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(b), "\n")
	var kept []string
	dropped := false
	for _, line := range lines {
		if !dropped && strings.Contains(line, `"kind":"play"`) && strings.Contains(line, `"effect":"applied"`) {
			dropped = true
			continue
		}
		kept = append(kept, line)
	}
	if err := os.WriteFile(history, []byte(strings.Join(kept, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	if again, err = Verify(t.Context(), dir); err != nil || again.Verdict != MoneyBroken || again.ExitCode != 10 {
		t.Errorf("with a line less: %+v, %v", again, err)
	}
	if _, err := Run(t.Context(), Config{Scenario: s, Dir: dir}); err == nil {
		t.Error("a run overwrote the results of another")
	}
}

// TestRun_KillsInTurn kills the busiest leader four times, twice after it stood still;
// each comes back with its own disk before the next dies.
func TestRun_KillsInTurn(t *testing.T) {
	tier.Long(t)
	_, text, err := scenario.Ready("kill-busiest-leader")
	if err != nil {
		t.Fatal(err)
	}
	s, text, err := scenario.Times("kill-busiest-leader.yaml", text, 4)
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
	// How fast it was is the machine's affair here.
	if r.Verdict != Pass && r.Verdict != SLOMissed || r.RPO.Operations != 0 || r.Gaps.Return.Count != 12 || r.Gaps.Fault.Count < 4 || r.Gaps.Fault.P50MS <= r.Gaps.Usual.P50MS {
		t.Errorf("%s, %+v, %q", r.Verdict, r.Gaps, r.Reasons)
	}
	returned, still := map[int]int64{}, 0
	for _, e := range r.Timeline.Events {
		switch e.Kind {
		case EventReturned:
			returned[e.ID] = e.AtNS
		case EventInject:
			if e.ID > 1 && returned[e.ID-1] == 0 {
				t.Errorf("fault %d came before the node of the last one was back", e.ID)
			}
		case EventHeal:
			if strings.Contains(e.Text, "was suspended for") {
				still++
			}
		}
	}
	if len(returned) != 4 || still != 2 {
		t.Errorf("%d nodes came back, %d stood still before", len(returned), still)
	}
}

// TestLong_FromLatestRelease rolls a cluster of the latest release to this build
// under play, while leaders of both are killed. Every shard takes up this one's ledger.
func TestLong_FromLatestRelease(t *testing.T) {
	tier.Long(t)
	s, text, err := scenario.Ready("upgrade-with-kills")
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "out")
	r, err := Run(t.Context(), Config{
		Scenario: s, Text: text, Dir: dir, Executable: released.Latest().Program(t), OtherBuild: binary(t, ""), Seed: 7, Game: "comet-spins", StakeMinor: 100,
		Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Verdict != Pass || len(r.Faults) != 9 {
		t.Errorf("%s after %d faults: %q", r.Verdict, len(r.Faults), r.Reasons)
	}
	activated := map[string]bool{}
	for _, m := range s.Target.Members() {
		said, err := os.ReadFile(filepath.Join(dir, logsDir, m.Node+".log"))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(said)) {
			var told struct {
				Msg     string
				Shard   uint32
				Version uint8 `json:"ledger_version"`
			}
			if json.Unmarshal([]byte(line), &told) == nil && told.Msg == "ledger version activated" {
				activated[fmt.Sprintf("%d in shard %d", told.Version, told.Shard)] = true
			}
		}
	}
	for shard := range s.Target.Shards {
		if want := fmt.Sprintf("%d in shard %d", wallet.Version, shard+1); !activated[want] {
			t.Errorf("nobody activated version %s: %v", want, activated)
		}
	}
}

const withinNodes = `version: 1
name: within
proves: Nodes take faults that nobody can make from outside. No money is lost by them.
load: {players: 6, think: 30ms}
hypothesis: {acked_per_second: 5, for: 1s}
method:
  - {at: 1s, fault: clock_jump, with: {by: -1h}, select: role=leader & shard=1, for: 3s}
  - {at: 2s, fault: snapshot}
  - {at: 6s, fault: move_leader, select: role=leader & shard=1}
  - {at: 8s, fault: disk_slow, with: {by: 400ms}, select: role=leader & shard=1, for: 4s}
  - {at: 16s, fault: lose_unsynced, select: role=leader & shard=1, for: 3s}
  - {at: 28s, fault: torn_write, select: role=follower & shard=1 & count=1, for: 3s}
  - {at: 40s, fault: fsync_error, select: role=follower & shard=1 & count=1, for: 3s}
  - {at: 52s, fault: disk_hang, select: role=leader & shard=1, for: 5s}
  - {at: 64s, fault: disk_full, select: role=leader & shard=1, for: 3s}
  - {at: 76s, fault: old_disk, with: {age: 10s}, select: role=follower & shard=1 & count=1, for: 3s}
  - {at: 88s, fault: module_trap, for: 5s}
heal: {within: 1m}
`

// TestLong_Within makes each fault within nodes once. How long players wait is
// not judged here.
func TestLong_Within(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	s, err := scenario.Parse("within.yaml", []byte(withinNodes))
	if err != nil {
		t.Fatal(err)
	}
	r, err := Run(t.Context(), Config{
		Scenario: s, Text: []byte(withinNodes), Dir: filepath.Join(t.TempDir(), "out"), Executable: binary(t, "faults"), Seed: 7, Game: "comet-spins", StakeMinor: 100,
		Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Verdict != Pass || len(r.Faults) != len(s.Method) {
		t.Errorf("%s after %d faults: %q", r.Verdict, len(r.Faults), r.Reasons)
	}
}
