package gate_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

func studioGame(t *testing.T, name, margin string) gate.Config {
	t.Helper()
	return fromFiles(t, "studios/"+name, "studios/"+strings.TrimSuffix(name, "-over"), margin)
}

// wantBestPlay checks that the report's upper bound is not below the true RTP of the best play.
func wantBestPlay(t *testing.T, r *gate.Report, best float64) {
	t.Helper()
	for _, c := range r.Checks {
		for _, f := range c.Figures {
			if high, _ := strconv.ParseFloat(f.Value, 64); c.Name == "strategies" && f.Name == "rtp_high" && high >= best-1e-6 {
				return
			}
		}
	}
	t.Errorf("no upper bound of at least %.4f in %+v", best, r.Checks)
}

func TestLongCheck_OneGenerousMoveFails(t *testing.T) {
	tier.Long(t)
	for game, move := range map[string]string{
		"wheel":      "gain most are wheel after `{\"v\":1,\"spins\":12,",
		"ladder":     "gain most are gamble after `{\"v\":1,\"at_risk\":\"1600\"",
		"volatility": "choose 2",
	} {
		t.Run(game, func(t *testing.T) {
			margin := tier.Soak("0.008", gate.DefaultMarginRTP)
			fails(t, run(t, studioGame(t, game+"-over", margin)), "par-rtp-optimal", move)
			if r := run(t, studioGame(t, game, tier.Soak("0.02", margin))); !r.Passed() {
				t.Errorf("the honest game is %s: %+v and %+v", r.Verdict, r.Failures(), r.Open())
			}
		})
	}
}

func TestCheck_OmittedOptimalIsTheDeclaredRTP(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	fails(t, run(t, studioGame(t, "offer", "0.1")), "par-rtp-optimal", "RTP of 0.975000000000")
	sampled := studioGame(t, "offer", "0.03")
	sampled.MaxLeaves = 1
	fails(t, run(t, sampled), "par-rtp-optimal", "no rtp_optimal; the moves that gain most are again after `{\"v\":1,\"offer\":10,")
}

func TestCheck_SmallProvedExcessWarns(t *testing.T) {
	t.Parallel()
	x := threePicks(hides(tiny.I32(0)), picked(pays(2), tiny.If(oneIn(300), pays(4), pays(2))), "")
	for _, leaves := range []uint64{1, 10_000} {
		x.config = func(c *gate.Config) { reduced(c); c.MaxLeaves = leaves }
		if r := x.check(t); !r.Passed() || !hasFinding(r, "par-rtp-optimal", gate.Warn) {
			t.Errorf("with %d leaves, the verdict is %s: %+v", leaves, r.Verdict, r.Checks)
		}
	}
}

func TestCheck_LastOfManyChoicesFails(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r := run(t, studioGame(t, "board", "0.1"))
	fails(t, r, "player-edge", "gain most are pick 299 after")
	rows := r.Modes[0].Strategies()
	if best := rows[len(rows)-1]; best.RTPCI999[0] > 3.6 || best.RTPCI999[1] < 3.6 || best.RTPCI999[0] < 3 {
		t.Errorf("the last strategy is %+v, want the best play with an RTP of 3.6", best)
	}
}

func TestCheck_ListedWinThatIsNotPaidFails(t *testing.T) {
	t.Parallel()
	fails(t, run(t, studioGame(t, "wrongline", "0.1")), "shown-win", "lists wins of 100000 in total but pays 2400")
}

// The game is fair, but each pick leads to a new state, so nothing can be bounded.
func TestCheck_CountlessDecisionsNeedReview(t *testing.T) {
	playsManyRounds(t)
	t.Parallel()
	next := hides(tiny.Add(tiny.Times(held, tiny.I32(3)), tiny.Load(tiny.Choice)))
	r := threePicks(hides(tiny.I32(1)), tiny.If(above(held, 100_000), pays(2), next), fair).check(t)
	if r.Verdict != gate.Unproved {
		t.Errorf("the verdict is %s: %+v", r.Verdict, r.Checks)
	}
	reportsSay(t, r, "may return up to 4.0000", "too many decision states")
}

// Twelve coins make 39,209 states. In the generous game, coin 2 wins the largest jackpot after coin 7.
func TestLongCheck_MatchThreeGetsAVerdict(t *testing.T) {
	tier.Long(t)
	honest, generous := studioGame(t, "coins", "0.02"), fromFiles(t, "studios/coins-over", "studios/coins-over", "0.02")
	honest.MaxLeaves, generous.MaxLeaves = gate.DefaultMaxLeaves, gate.DefaultMaxLeaves
	if r := run(t, honest); !r.Passed() {
		t.Errorf("the honest game is %s: %+v and %+v", r.Verdict, r.Failures(), r.Open())
	}
	fails(t, run(t, generous), "player-edge", "gain most are pick 2 after `{\"v\":1,\"shows\":[7,")
}
