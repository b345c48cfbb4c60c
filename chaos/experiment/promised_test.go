package experiment

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/testkit/tier"
)

// TestLong_Promised plays the ready scenarios that GUARANTEES.md and the manual rest on. They
// have to pass. Only a measured latency above its goal is just logged: it depends on the machine.
func TestLong_Promised(t *testing.T) {
	tier.Long(t)
	program := binary(t, "faults")
	for _, name := range []string{
		"cut-off-nearest", "blocked-udp", "shard-without-quorum", "filling-disks", "dead-forwarder",
		"key-service-down", "expired-certificate", "join-token-twice", "replaced-node-returns",
	} {
		t.Run(name, func(t *testing.T) {
			s, text, err := scenario.Ready(name)
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
			defer cancel()
			r, err := Run(ctx, Config{
				Scenario: s, Text: text, Dir: filepath.Join(t.TempDir(), "out"), Executable: program,
				Seed: 7, Game: "comet-spins", StakeMinor: 100, Progress: func(string) {},
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%s %q: %d acknowledged, others %+v", r.Verdict, r.Reasons, r.Acknowledged, r.Others)
			if r.Verdict != Pass && r.Verdict != SLOMissed {
				t.Fail()
			}
			for _, reason := range r.Reasons {
				if !strings.HasPrefix(reason, "recovery took") && !strings.HasPrefix(reason, "players whose shard kept its majority waited") {
					t.Error(reason)
				}
			}
		})
	}
}
