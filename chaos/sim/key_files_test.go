package sim_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestRun_FindsADepositThatWasReversedTwice(t *testing.T) {
	tier.CI(t)
	cfg := sim.Config{Seed: 1, Players: 3, Faults: []sim.Fault{{Kind: sim.Kill, Shard: 1, Pause: 30 * time.Second, Hold: time.Second}}}
	var deposit string
	cfg.History = func(records []history.Record) {
		for i, r := range records {
			if key, isSecond := strings.CutSuffix(r.Key, "-again"); isSecond {
				deposit, records[i].Effect = key, history.Applied
				return
			}
		}
	}
	got := slices.DeleteFunc(bubble(t, cfg).Violations, func(v string) bool { return !strings.HasPrefix(v, "duplicated reversal") })
	if want := "duplicated reversal of deposit " + deposit; !slices.Equal(got, []string{want}) {
		t.Errorf("got %q, want %q", got, want)
	}
}
