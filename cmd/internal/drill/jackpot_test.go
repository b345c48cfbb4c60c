package drill_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Every round wins the seed of 1 and its own contribution of 1.
func TestJackpot_SurvivesRestoresAndAddedShards(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		l, dir, catalogue := newTarget(t), t.TempDir(), filepath.Join(t.TempDir(), "catalogue.yaml")
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		c := startCluster(t, dir)
		const text = "games: [{game: %s}]\njackpots: [{id: gold, currency: EUR, games: [%[1]s], tiers: [{name: grand, rate_ppm: 10000, seed_minor: 1, odds_minor: 100}]}]"
		check(t, os.WriteFile(catalogue, fmt.Appendf(nil, text, game), 0o600))
		c.run("operator", "catalogue", "set", "acme", catalogue, "--reason", "launch")
		wallet := c.funded(anna)
		session := c.sitDown(anna, wallet)
		playWholeRound(t, session)
		at := c.divideTime(wallet)
		undone := playWholeRound(t, session)
		c.run("backup", "now")
		c.stop()
		run(t, 0, l.command("drill")...)

		for _, role := range []string{"copy", "takeover"} {
			r := l.copy(t).restore(t, "prod-2", "--time", at, "--as", role)
			if rounds := r.Undone.Rounds; len(rounds) != 1 || rounds[0].NetMinor != undone.GetRoundWinMinor()-100 || !slices.Equal(r.Restored.HeldJackpots, []string{"acme"}) {
				t.Errorf("%s: {%v} is undone as %+v, and %q are held", role, undone, rounds, r.Restored.HeldJackpots)
			}
			c = startCluster(t, r.dir)
			c.resumeJackpot(wallet)
			c.stop()
		}
	})
}

// resumeJackpot expects a held pool with two wins, of which the second was undone.
func (c *cluster) resumeJackpot(wallet string) {
	t, session := c.t, c.sitDown(anna, wallet)
	list := func() *edgereelv1.ListJackpotsResponse {
		return must(c.ListJackpots(t.Context(), &edgereelv1.ListJackpotsRequest{}))(t)
	}
	if held := playWholeRound(t, session); held.GetJackpot() != nil {
		t.Errorf("a held pool has paid {%v}", held)
	}
	patience.Until(t, "the pots are compared with the shards", func() bool { return !list().GetRestoring() })
	const unpaid = "has awarded 0.01 EUR that no wallet has"
	before := c.run("operator", "jackpots", "list")
	c.run("operator", "set", "acme", "--resume-jackpots", "--reason", "reconciled")
	if after := c.run("operator", "jackpots", "list"); !strings.Contains(before, unpaid) || strings.Contains(after, "no wallet") {
		t.Errorf("want the unpaid amount only until the pool is resumed, got\n%s\nand\n%s", before, after)
	}
	if won := playWholeRound(t, session); won.GetJackpot().GetPrizeMinor() != 2 {
		t.Errorf("the first round after the restore is {%v}", won)
	}
	c.run("cluster", "rebalance", "--add-shards", "eu=1", "--yes", "--pause", "0s")
	c.modulePlayedIn(4)
	if a := list().GetAccounts()[0]; a.GetPaidMinor() != 4 || a.GetUnpaidMinor() != 1 || a.GetRestored().GetMinor() != 1 || a.GetReadings()[4].GetMinor() != 1 {
		t.Errorf("the pot is {%v}", a)
	}
	if wins := list().GetWins(); len(wins) != 4 || !wins[2].GetUndone() || wins[3].GetUndone() {
		t.Errorf("the wins are %v", wins)
	}
	c.run("ledger", "verify")
}
