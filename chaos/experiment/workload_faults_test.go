package experiment

import (
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

const shortOverloads = `version: 1
name: short-overloads
proves: A short overload has all of its players. Their wallets are opened in advance.
load: {players: 2, think: 50ms}
hypothesis: {acked_per_second: 5, for: 1s}
method: [{at: 1s, fault: overload, with: {players: 60}, for: 1s, every: 5s, until: 6s}, {at: 1s, fault: overload, with: {players: 3}, for: 1s}]
`

// TestRun_OpensWalletsBeforeAnOverload checks that a fault spends its time on play.
// Each injection has its own players, even if two share a line and a time.
func TestRun_OpensWalletsBeforeAnOverload(t *testing.T) {
	tier.CI(t)
	s, err := scenario.Parse("short-overloads.yaml", []byte(shortOverloads))
	if err != nil {
		t.Fatal(err)
	}
	r, err := Run(t.Context(), Config{
		Scenario: s, Text: []byte(shortOverloads), Dir: filepath.Join(t.TempDir(), "out"), Executable: binary(t, ""), Seed: 7, Game: "comet-spins", StakeMinor: 100,
		Progress: func(text string) { t.Log(text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Verdict != Pass || len(r.Faults) != 3 {
		t.Fatalf("%s after %d faults: %q", r.Verdict, len(r.Faults), r.Reasons)
	}
	injected, players := r.Timeline.BeganNS+seconds(r.Faults[0].AtSeconds), map[string]bool{}
	for _, op := range r.Records {
		switch {
		case op.Kind != history.KindDeposit:
			players[op.Wallet] = true
		case op.ReturnNS > injected && op.AmountMinor == fundsMinor:
			t.Fatalf("wallet %s was funded after the first overload began", op.Wallet)
		}
	}
	if len(players) != 2+2*60+3 {
		t.Errorf("%d players took part", len(players))
	}
}
