package gate_test

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// screen uses up the stratified draws, and makes a game too large to enumerate.
var screen = bytes.Repeat(tiny.Keep(tiny.Draw(1000)), 8)

func below(a []byte, than int32) []byte { return tiny.Join(a, tiny.I32(than), []byte{0x49}) }
func pays(stakes int32) []byte          { return tiny.Close(tiny.I32(stakes)) }
func percent(n int32) []byte            { return below(tiny.Draw(100), n) }

// reduced has ten times a cluster's margin, which takes a hundredth of the rounds.
func reduced(c *gate.Config) {
	c.Rounds, c.MaxRounds, c.MarginRTP, c.MaxLeaves = 10_000, gate.UnlimitedRounds, "0.05", 1000
}

func slot(rtp, hit string, maxWinX int64, play []byte, sheet string) trial {
	return trial{play: play, sheet: sheet, config: reduced, change: func(g *tiny.Game) {
		declares(rtp, maxWinX)(g)
		g.Manifest.MaxDraws, g.Manifest.Modes[0].HitFrequency = 12, hit
		g.Manifest.Actions = []gamelogic.Action{{ID: 1, Name: "spin"}, {ID: 2, Name: "pick", Choices: 2}, {ID: 3, Name: "collect"}, {ID: 4, Name: "gamble"}}
	}}
}

const (
	offerPick   = 1 << 2
	offerGamble = 1<<3 | 1<<4
	fair        = `,"rtp_worst":"0.9000","rtp_optimal":"0.9000"`
)

var held = tiny.Load(tiny.State)

func acts(id int32) []byte           { return tiny.Equal(tiny.Load(tiny.Action), tiny.I32(id)) }
func holds(stakes []byte) []byte     { return tiny.Open(tiny.I32(0), stakes, offerGamble) }
func picked(zero, one []byte) []byte { return tiny.If(tiny.Load(tiny.Choice), one, zero) }

// doubles is a gamble that can be repeated until the win is above 128.
func doubles(wins []byte) []byte {
	twice := tiny.Times(held, tiny.I32(2))
	return tiny.If(wins, tiny.If(above(held, 64), tiny.Close(twice), holds(twice)), pays(0))
}

// choices returns 0.9 if its feature, which 45% of the rounds open, is worth two stakes.
func choices(offer int32, pick, gamble []byte, sheet string) trial {
	later := tiny.If(above(held, 128), tiny.I32(-3), tiny.If(acts(2), pick, tiny.If(acts(4), gamble, tiny.Close(held))))
	spin := tiny.Join(screen, tiny.If(percent(45), tiny.Open(tiny.I32(0), tiny.I32(2), offer), pays(0)))
	return slot("0.9000", "0.4500", 256, tiny.If(tiny.Load(tiny.StateLength), later, spin), sheet)
}

// volatilityPick holds two stakes, or six with a chance of one in three.
var volatilityPick = picked(holds(held), tiny.If(oneIn(3), holds(tiny.I32(6)), pays(0)))

func pickAndGamble() trial { return choices(offerPick, volatilityPick, doubles(percent(50)), fair) }

func TestCheck_FairChoicesPass(t *testing.T) {
	t.Parallel()
	r := pickAndGamble().check(t)
	if !r.Passed() || hasFinding(r, "player-choices", gate.Pass) {
		t.Fatalf("%s: %+v", r.Verdict, r.Checks)
	}
	var names []string
	for _, s := range r.Modes[0].Strategies() {
		names = append(names, s.Name)
		// Played plainly, a ladder to 256 would be off by about 0.15 after these rounds.
		if math.Abs(s.RTP-0.9) > 0.01 || s.Rounds > 20_000 {
			t.Errorf("%+v", s)
		}
	}
	const gamble = " gamble (of collect, gamble)"
	for _, want := range []string{"always pick 1", "always" + gamble, "once" + gamble, "always" + gamble + " and always pick 1"} {
		if !slices.Contains(names, want) {
			t.Errorf("no strategy %q in %q", want, names)
		}
	}
	reportsSay(t, r, "evidence and not proof", "always pick 1", "RTP margin 0.05")
}

// reportsSay checks the text and HTML reports, ignoring case.
func reportsSay(t *testing.T, r *gate.Report, phrases ...string) {
	t.Helper()
	var text, page strings.Builder
	if a, b := r.WriteText(&text), r.WriteHTML(&page); a != nil || b != nil {
		t.Fatal(a, b)
	}
	for _, report := range []string{text.String(), page.String()} {
		for _, phrase := range phrases {
			if !strings.Contains(strings.ToLower(report), strings.ToLower(phrase)) {
				t.Errorf("no %q in\n%s", phrase, report)
			}
		}
	}
}

func TestCheck_UnfairChoicesFail(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	firstRung := tiny.Equal(held, tiny.I32(2))
	for name, c := range map[string]struct {
		trial
		finding, says string
	}{
		"a pick beats the house":   {choices(offerPick, picked(pays(2), pays(3)), pays(0), ""), "player-edge", "always pick 1"},
		"a gamble beats the house": {choices(offerGamble, pays(0), doubles(percent(53)), fair), "player-edge", "always gamble"},
		"only the first gamble does": {
			choices(offerGamble, pays(0), doubles(tiny.If(firstRung, percent(70), percent(30))), `,"rtp_worst":"0"`), "player-edge", "once gamble",
		},
		"only after the other pick": {
			choices(offerPick, volatilityPick, doubles(tiny.If(tiny.Equal(held, tiny.I32(6)), percent(75), percent(50))), fair), "player-edge", "and always pick 1",
		},
		"behind a gamble": {
			choices(offerGamble, picked(pays(2), pays(3)), tiny.Open(tiny.I32(0), held, offerPick), fair), "player-edge", "and always pick 1",
		},
		"only at real stakes": {choices(offerPick, picked(pays(2), tiny.If(above(stake, 99), pays(4), pays(2))), pays(0), fair), "stakes", "choice 1"},
		"above rtp_optimal":   {choices(offerPick, picked(pays(2), tiny.If(oneIn(5), pays(3), pays(2))), pays(0), fair), "par-rtp-optimal", "says 0.9"},
		"below rtp_worst":     {choices(offerGamble, pays(0), doubles(percent(45)), fair), "par-rtp-worst", "always gamble"},
		"no rtp_worst":        {choices(offerPick, picked(pays(2), pays(1)), pays(0), ""), "par-rtp-worst", "state the lower value"},
		"a round never ends":  {choices(offerGamble, pays(0), holds(held), fair), "strategies", "does not close"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fails(t, c.check(t), c.finding, c.says)
		})
	}
}

// Only "always pick 0" exceeds rtp_optimal, and it is the same as the declared strategy.
func TestCheck_DeclaredStrategyOutsideTheSheetFails(t *testing.T) {
	t.Parallel()
	x := choices(offerPick, picked(pays(2), pays(1)), pays(0), `,"rtp_worst":"0.45","rtp_optimal":"0.75"`)
	fails(t, x.check(t), "par-rtp-optimal", "says 0.75")
}

// A gamble that keeps 96% on each of seven rungs has a known RTP.
func TestCheck_StrategyEstimateIsUnbiased(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r := choices(offerGamble, pays(0), doubles(percent(48)), `,"rtp_worst":"0.6763"`).check(t)
	if !r.Passed() || len(r.Modes[0].Strategies()) != 2 {
		t.Fatalf("%s: %+v", r.Verdict, r.Checks)
	}
	for i, want := range []float64{0.9 * math.Pow(0.96, 7), 0.9 * 0.96} {
		if s := r.Modes[0].Strategies()[i]; want < s.RTPCI999[0] || want > s.RTPCI999[1] || s.RTPCI999[1]-s.RTPCI999[0] > 0.1 {
			t.Errorf("%+v, want %.4f", s, want)
		}
	}
}

func TestCheck_RefusedChoiceIsSkipped(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	if r := choices(offerPick, picked(pays(2), tiny.I32(-1)), pays(0), fair).check(t); !r.Passed() {
		t.Errorf("%s: %+v", r.Verdict, r.Checks)
	}
}

// All picks are worth the same and no step pays more than the maximum of four, so the bound has no
// objection. Only a strategy that plays whole rounds sees that a run of pick 1 can pay six.
func TestCheck_OtherStrategyAboveTheMaximumWinFails(t *testing.T) {
	t.Parallel()
	twice := tiny.If(oneIn(2), tiny.Open(tiny.I32(3), tiny.I32(1), offerPick), pays(0))
	climb := tiny.If(tiny.Equal(tiny.Load(tiny.Choice), tiny.I32(1)), hides(tiny.Add(held, tiny.I32(1))), pays(1))
	pick := tiny.If(above(held, 12), tiny.If(oneIn(3), pays(3), pays(0)), tiny.If(held, climb, picked(pays(2), twice)))
	fails(t, threePicks(tiny.Join(uncountable, hides(tiny.I32(0))), pick, fair).check(t), "strategies", "always pick 1")
}
