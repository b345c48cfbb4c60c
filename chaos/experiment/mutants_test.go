package experiment

import (
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

const cutLeader = `version: 1
name: cut-leader
proves: A leader that is cut off serves no stale read. No request is falsely refused.
load: {players: 6, think: 40ms}
hypothesis: {acked_per_second: 5, for: 1s}
method:
  - {at: 1s, every: 5s, until: 11s, fault: cut, select: role=leader & shard=1, for: 3s}
  - {at: 16s, fault: kill, select: role=leader & shard=1, for: 3s}
length: 21s
`

// TestLong_Mutants runs nodes with a deliberate bug, and the same binary without one.
func TestLong_Mutants(t *testing.T) {
	tier.Long(t)
	s, err := scenario.Parse("cut-leader.yaml", []byte(cutLeader))
	if err != nil {
		t.Fatal(err)
	}
	for mutant, breaks := range map[string]check.Invariant{"": check.Unnamed, "stale-read": check.ReadsInOrder, "false-refusal": check.TrueRefusals} {
		t.Setenv("CHAOS_MUTANT", mutant)
		r, err := Run(t.Context(), Config{
			Scenario: s, Text: []byte(cutLeader), Dir: filepath.Join(t.TempDir(), "out"), Executable: binary(t, "mutants"), Seed: 7, Game: "comet-spins", StakeMinor: 100,
		})
		if err != nil {
			t.Fatal(err)
		}
		if mutant == "" && r.Verdict != Pass || mutant != "" && (r.Verdict != MoneyBroken || r.invariant(breaks).Violations == 0) {
			t.Errorf("mutant %q: %s: %q", mutant, r.Verdict, r.Reasons)
		}
	}
}
