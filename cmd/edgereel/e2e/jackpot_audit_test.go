//go:build unix

package e2e

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_PagesJackpotAudit follows a prize through the console and the auditor's commands.
func TestLong_PagesJackpotAudit(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--jackpot")
	wins := func() []*edgereelv1.JackpotWin {
		list, err := c.client.Operator(c.file.OperatorToken).ListJackpots(t.Context(), &edgereelv1.ListJackpotsRequest{})
		if err != nil || len(list.GetJackpots()) == 0 {
			t.Fatalf("dev has no jackpot: %v", err)
		}
		return list.GetWins()
	}
	var round string
	poll.Until(t, "nobody wins a jackpot", time.Minute, func() bool {
		c.ask(new(any), "play", "--game", "harbor-lines", "--players", "3", "--rounds", "30")
		if list := wins(); len(list) > 0 {
			round = list[0].GetRound()
		}
		return round != ""
	})
	says := func(want string, args ...string) {
		t.Helper()
		r := c.run(args...)
		if t.Log(r.stdout); r.code != 0 || !strings.Contains(r.stdout, want) {
			t.Errorf("%v: exit code %d, want 0 and %q: %s", args, r.code, want, r.stderr)
		}
	}
	says("first", "ledger", "watch", "checkpoints")
	says(`"mini" paid`, "ledger", "export-round", round)
	says("the hit follows from the seeds", "round", "verify", "--round", round, "--keys", "checkpoints/keys")
	says("The round is the same", "studio", "replay", "--round", round)
	says("taken as given: the counters", "ledger", "verify", "--shard", "1")

	env := c.consoleTokens(t, map[string]string{"STAFF": "fay --operator demo --role support,reports", "ANN": "ann --role admin", "BEN": "ben --role admin"})
	run(c.dev, "jackpot-console.test.js", append(env, "EDGEREEL_WINNING_ROUND="+round)...)

	var report verify.Report
	if c.ask(&report, "ledger", "verify"); report.Jackpots.Wins == 0 || report.Jackpots.Redrawn != report.Jackpots.Draws || len(report.Jackpots.Notes) != 0 {
		t.Errorf("an idle cluster: %+v", report.Jackpots)
	}
	launch(t, c.command("play", "--game", "harbor-lines", "--players", "30", "--rounds", "100000", "--cluster", filepath.Join(c.dir, "cluster.json")), syscall.SIGKILL)
	poll.Until(t, "the players win nothing", time.Minute, func() bool { return len(wins()) > report.Jackpots.Wins+20 })
	says("The ledger is right.", "ledger", "verify")
}
