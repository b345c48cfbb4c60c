package gate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// never is true once in 10^15 rounds, which neither a simulation nor a search finds.
var never = tiny.Times(oneIn(100_000), tiny.Times(oneIn(100_000), oneIn(100_000)))

// costly returns a game that is too large to enumerate. A round costs 100 stakes, so few rounds prove its RTP.
func costly(rtp, hit string, maxWinX int64, play []byte, sheet string) trial {
	return trial{
		play: tiny.Join(uncountable, play), sheet: sheet,
		config: func(c *gate.Config) { reduced(c); c.Rounds = 50_000 },
		change: func(g *tiny.Game) {
			declares(rtp, maxWinX)(g)
			g.Manifest.UnitStake, g.Manifest.MaxDraws = 1, 12
			g.Manifest.Modes[0].CostX100, g.Manifest.Modes[0].HitFrequency = 10_000, hit
		},
	}
}

// wantFinding checks the report's verdict, and that it has a finding which says something.
func wantFinding(t *testing.T, r *gate.Report, overall gate.Verdict, name string, verdict gate.Verdict, says string) {
	t.Helper()
	if r.Verdict != overall || !slices.ContainsFunc(r.Checks, func(x gate.Result) bool {
		return x.Name == name && x.Verdict == verdict && strings.Contains(x.Detail, says)
	}) {
		t.Errorf("the verdict is %s, want %s with a %s of %s that says %q: %+v", r.Verdict, overall, verdict, name, says, r.Checks)
	}
}

func TestCheck_TopWinOdds(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	// This game pays 100 stakes once in 1,000 rounds, and otherwise 50.
	game := func(maxWinX int64, sheet string) trial {
		return costly("0.5005", "1.0", maxWinX, tiny.If(oneIn(1000), pays(100), pays(50)), sheet)
	}
	odds := func(top int, oneIn string) string {
		return fmt.Sprintf(`,"top_win_x":"%d","top_win_one_in":%q`, top, oneIn)
	}
	const exact = `,"distribution":[{"win_x":"50","probability":"0.999"},{"win_x":"100","probability":"0.001"}]`
	sampled := func(rounds, top int) string {
		return fmt.Sprintf(`,"sampled_rounds":%d,"distribution":[{"from_x":"0","to_x":"99","win_x":"50","probability":"%g"},{"win_x":"100","probability":"%g"}]`,
			rounds, 1-float64(top)/float64(rounds), float64(top)/float64(rounds))
	}
	for name, c := range map[string]struct {
		trial
		want gate.Verdict
		says string
	}{
		"true odds":                              {game(100, odds(100, "1000")+exact), gate.Pass, "predicts 50.0 such wins in 50000 rounds, and there were"},
		"true odds without a distribution":       {game(100, odds(100, "1000")), gate.Pass, "and there were"},
		"true odds without a prize":              {game(100, `,"top_win_one_in":"1000"`), gate.Pass, "pays 100 stakes"},
		"odds that are too short":                {game(100, odds(100, "400")), gate.Fail, "but there were"},
		"odds that are too long":                 {game(100, odds(100, "2500")), gate.Fail, "but there were"},
		"odds of zero":                           {game(100, odds(100, "0")), gate.Fail, "but there were"},
		"odds from a small sample":               {game(100, odds(100, "1666.7")+sampled(10_000, 6)), gate.Pass, "and there were"},
		"short odds beside a small sample":       {game(100, odds(100, "500")+sampled(10_000, 10)), gate.Fail, "but there were"},
		"the same odds from a large sample":      {game(100, odds(100, "2500")+sampled(1e9, 400_000)), gate.Fail, "but there were"},
		"odds that the sheet's sample denies":    {game(100, odds(100, "1200")+sampled(1e9, 1e6)), gate.Fail, "the computed value is 1000.0"},
		"a prize that never comes":               {game(500, odds(500, "5000")), gate.Fail, "predicts 20.0 such wins in 100000 rounds, but there were 0"},
		"a prize that is not in the sample":      {game(500, odds(500, "5000")+sampled(10_000, 10)), gate.Fail, "but there were 0"},
		"the odds of the last prize for another": {game(500, odds(500, "1000")+exact), gate.Fail, "has no such win"},
		"long odds of a prize that is not there": {game(500, odds(500, "1000000000000")+exact), gate.Fail, "has no such win"},
	} {
		t.Run(name, func(t *testing.T) { wantFinding(t, c.check(t), c.want, "par-top-win-one-in", c.want, c.says) })
	}
	t.Run("wrong odds that only a small sample excuses", func(t *testing.T) {
		wantFinding(t, game(100, odds(100, "2500")+sampled(10_000, 4)).check(t), gate.Pass, "par-top-win-one-in", gate.Warn, "too few wins")
		absent := game(500, odds(500, "3333.3")+`,"sampled_rounds":10000`)
		absent.config = func(c *gate.Config) { reduced(c); c.Rounds = 200_000 }
		wantFinding(t, absent.check(t), gate.Unproved, "par-top-win-one-in", gate.Unproved, "too few wins")
	})
}

func TestCheck_CapBelowTheMaximumNeedsReview(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	// Four wheels add up to the cap once in 20 million rounds.
	wheels := tiny.Keep(tiny.Add(tiny.Add(tiny.Draw(100), tiny.Draw(100)), tiny.Add(tiny.Draw(100), tiny.Draw(100))))
	shown := tiny.Join(wheels, tiny.If(below(tiny.Kept(), 395), tiny.Close(tiny.Kept()), closeShowing(395, `{"v":1,"limit_reached":true}`)))
	silent := tiny.Join(tiny.Keep(tiny.Draw(120)), tiny.If(below(tiny.Kept(), 100), tiny.Close(tiny.Kept()), pays(100)))
	for _, sheet := range []string{"", `,"top_win_x":"1000","top_win_one_in":"1000000000000"`} {
		x := costly("0.495", "1.0", 1000, shown, sheet)
		change := x.change
		x.change = func(g *tiny.Game) { change(g); g.Manifest.Modes[0].CostX100 = 40_000 }
		r := x.check(t)
		wantFinding(t, r, gate.Unproved, "max-win", gate.Unproved, "capped at 395.0000")
		if open := r.Open(); r.Modes[0].Simulated.MaxWinX >= 395 || len(open) != 1 || !strings.Contains(open[0].Repeat, "--repeat base,1,spin:") {
			t.Errorf("want the round that only the search has found, after a largest win of %g: %+v", r.Modes[0].Simulated.MaxWinX, open)
		}
		wantFinding(t, costly("0.579167", "0.991667", 1000, silent, sheet).check(t), gate.Unproved, "max-win", gate.Unproved, "rounds pay exactly that")
	}
}

func TestCheck_RareMaximumPassesUnconfirmed(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const odds = `,"top_win_x":"1000","top_win_one_in":"1000000000000000"`
	jackpot := func(other []byte) []byte { return tiny.If(never, pays(1000), other) }
	spread := tiny.Close(tiny.Draw(100))
	// The search finds these three digits one at a time.
	digits := tiny.Add(tiny.Add(oneIn(200), oneIn(200)), oneIn(200))
	climbable := tiny.Join(tiny.Keep(digits), tiny.If(below(tiny.Kept(), 3), tiny.Close(tiny.Kept()), pays(1000)))
	for name, c := range map[string]struct {
		trial
		says string
	}{
		"with odds":    {costly("0.495", "0.99", 1000, jackpot(spread), odds), "that maximum and its odds were not confirmed: the largest win in 50000 rounds pays 99.0000, and the PAR sheet's odds predict 5e-11 wins"},
		"without odds": {costly("0.495", "0.99", 1000, jackpot(spread), ""), "the PAR sheet gives no odds"},
		"with odds that its sample is too short for": {
			costly("0.5", "1.0", 1000, jackpot(pays(50)), odds+`,"sampled_rounds":10000,"distribution":[{"win_x":"50","probability":"1"}]`), "not confirmed",
		},
		"with a probability that was rounded to zero": {
			costly("0.5", "1.0", 1000, jackpot(pays(50)), odds+`,"distribution":[{"win_x":"50","probability":"1"},{"win_x":"1000","probability":"0.000000000000"}]`), "not confirmed",
		},
		"above a common fixed prize": {costly("0.6455", "0.991", 1000, jackpot(tiny.If(oneIn(10), pays(200), spread)), odds), "not confirmed"},
		"that a search finds":        {costly("0.000151", "0.014925", 1000, climbable, `,"top_win_x":"1000","top_win_one_in":"8000000"`), "a search found a round that pays it, but its odds were not confirmed"},
	} {
		t.Run(name, func(t *testing.T) { wantFinding(t, c.check(t), gate.Pass, "max-win", gate.Warn, c.says) })
	}
}

func TestCheck_SearchReportsAFailingRound(t *testing.T) {
	t.Parallel()
	seven := tiny.Equal(tiny.Draw(200), tiny.I32(7)) // an enumeration would find zeros at once
	digits := tiny.Add(tiny.Add(seven, seven), seven)
	x := costly("0.00015", "0.014925", 1000, tiny.Join(tiny.Keep(digits), tiny.If(below(tiny.Kept(), 3), tiny.Close(tiny.Kept()), tiny.Trap())), "")
	wantFinding(t, x.check(t), gate.Pass, "rare-step", gate.Warn, "failed in the search for its maximum win")
}

func TestCheck_TrueFeatureOddsAreNotContradicted(t *testing.T) {
	t.Parallel()
	r := trial{play: featured(10, coinToss, coinToss), sheet: `,"feature_one_in":"10"`}.check(t)
	wantFinding(t, r, gate.Pass, "par-feature-one-in", gate.Pass, "once in 10 rounds, and ")
}

func TestCheck_UnfinishedGameWithoutChoicesHidesNothing(t *testing.T) {
	t.Parallel()
	r := trial{play: tiny.Join(uncountable, coinToss), config: func(c *gate.Config) { c.Rounds, c.Budget = 1e9, time.Nanosecond }}.check(t)
	if !r.BudgetSpent || hasFinding(r, "timing", gate.Warn) {
		t.Errorf("want a spent budget and no warning about running times: %+v", r.Checks)
	}
}
