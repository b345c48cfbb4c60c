package gate_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// In one round of 3,200, a bonus can be sold for at least 25.00, which returns 1.01375 at a stake of 0.10.
func TestCheck_MinimumOfferFails(t *testing.T) {
	t.Parallel()
	cfg := studioGame(t, "offer-least", "0.05")
	for cfg.Seed = range uint64(tier.Small(3, 10)) {
		r := run(t, cfg)
		f := r.Failures()
		if len(f) == 0 || !strings.Contains(f[0].Detail, "pays 2500") {
			t.Fatalf("seed %d: %s with %+v", cfg.Seed, r.Verdict, f)
		}
		if f[0].Name == "bet-levels" && (!strings.Contains(f[0].Repeat, "--repeat base,20,spin:0.") || !strings.HasSuffix(f[0].Repeat, ",open:1,open:1,open:1,sell")) {
			t.Errorf("seed %d: the round is %q", cfg.Seed, f[0].Repeat)
		}
	}
}

// atStake selects between two expressions by the whole 64-bit stake.
func atStake(stakeMinor int64, yes, no []byte) []byte {
	equal := tiny.Times(tiny.Equal(stake, tiny.I32(int32(stakeMinor))), tiny.Equal(tiny.Load(20), tiny.I32(int32(stakeMinor>>32))))
	return tiny.If(equal, yes, no)
}

func doubleOrNothing(chance []byte) []byte {
	return tiny.If(tiny.Join(tiny.Draw(100), chance, []byte{0x49}), pays(400), pays(0))
}

var fairDouble = doubleOrNothing(tiny.I32(50))

// rareGamble holds 200 stakes in one round of 4,000. The declared strategy collects them.
func rareGamble(reels, gamble, pick []byte) trial {
	later := tiny.If(acts(2), pick, tiny.If(acts(4), gamble, pays(200)))
	spin := tiny.Join(reels, tiny.If(tiny.Draw(4000), tiny.If(below(tiny.Draw(5), 2), pays(2), pays(0)), holds(tiny.I32(1))))
	x := slot("0.8498", "0.40015", 400, tiny.If(tiny.Load(tiny.StateLength), later, spin), "")
	x.config = func(c *gate.Config) { reduced(c); c.MaxLeaves = 100_000 }
	return x
}

func TestCheck_MoveThatOverpaysAtOneStakeFails(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const largest = math.MaxInt64 / (100 * 400)
	overpays := func(stakeMinor int64) []byte {
		return doubleOrNothing(atStake(stakeMinor, tiny.I32(100), tiny.I32(50)))
	}
	toPick := func(state []byte) []byte { return tiny.Open(tiny.I32(0), state, offerPick) }
	// At one stake, the second outcome of the gamble leads to a better state than the first.
	flagged := toPick(tiny.If(tiny.Draw(2), atStake(500, tiny.I32(3), tiny.I32(2)), tiny.I32(2)))
	for name, c := range map[string]struct {
		trial
		says string
	}{
		"the smallest":         {rareGamble(screen, overpays(1), pays(0)), `"gamble" pays 400 at a stake of 1, which scales to 800 at a stake of 2, but that stake pays 0`},
		"the largest":          {rareGamble(screen, overpays(largest), pays(0)), fmt.Sprint("at a stake of ", largest)},
		"a small multiple":     {rareGamble(screen, overpays(37), pays(0)), "at a stake of 37,"},
		"a round amount":       {rareGamble(screen, overpays(12_500), pays(0)), "at a stake of 12500,"},
		"an enumerated mode":   {rareGamble(nil, overpays(500), pays(0)), "at a stake of 500,"},
		"a shorter draw":       {rareGamble(screen, tiny.If(atStake(500, tiny.Draw(1), tiny.Draw(2)), pays(0), pays(400)), pays(0)), "other odds at a stake of 500"},
		"a further offer":      {rareGamble(screen, atStake(500, toPick(held), pays(0)), pays(400)), "other actions at a stake of 500"},
		"a further choice":     {rareGamble(screen, toPick(held), picked(pays(200), atStake(500, pays(400), tiny.I32(-1)))), "choice 1, is available at only one of the stakes 1 and 500"},
		"a better state":       {rareGamble(screen, flagged, tiny.If(above(held, 2), pays(400), pays(200))), "at a stake of 500,"},
		"a trap at that stake": {rareGamble(screen, atStake(500, tiny.Trap(), fairDouble), pays(0)), "fails at a stake of 500, but not at 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fails(t, c.check(t), "bet-levels", c.says)
		})
	}
}

func TestCheck_ReportNamesItsStakes(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const others = ", and only a sample of steps was compared at others"
	for says, reels := range map[string][]byte{
		"solved exactly; that covers a stake of 1" + others: screen,
		"proved by enumeration; that covers the stakes 1, ": nil,
	} {
		r := rareGamble(reels, fairDouble, pays(0)).check(t)
		if !r.Passed() || !hasFinding(r, "bet-levels", gate.Pass) {
			t.Fatalf("%s: %+v", r.Verdict, r.Checks)
		}
		reportsSay(t, r, "usual bet levels up to 100000000")
		var text strings.Builder
		if err := r.WriteText(&text); err != nil || !strings.Contains(text.String(), says) || !strings.Contains(text.String(), others) {
			t.Errorf("no %q in\n%s%v", says, &text, err)
		}
	}
}

// One of the 100,000 outcomes of a pick differs, which a sample of steps is unlikely to have.
func TestCheck_LargeFeatureIsSolvedAtThreeStakes(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	game := func(prize []byte) trial {
		lucky := tiny.Times(tiny.Equal(tiny.Draw(100), tiny.I32(7)), tiny.Equal(tiny.Load(tiny.Choice), tiny.I32(777)))
		x := choices(offerPick, tiny.If(lucky, prize, pays(2)), pays(0), fair)
		change := x.change
		x.change = func(g *tiny.Game) { change(g); g.Manifest.Actions[1].Choices = 1000 }
		return x
	}
	const largest = math.MaxInt64 / (100 * 256)
	fails(t, game(atStake(largest, pays(256), pays(2))).check(t), "player-edge", fmt.Sprint("at a stake of ", largest))
	r := game(pays(2)).check(t)
	if !r.Passed() {
		t.Fatalf("%s: %+v", r.Verdict, r.Checks)
	}
	reportsSay(t, r, "solved exactly; that covers the stakes 1, ", fmt.Sprint(largest, ", and only"))
}

func TestCheck_AdviceThatDependsOnTheStake(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for sheet, c := range map[string]struct {
		gamble []byte
		want   gate.Verdict
	}{
		fair:                  {tiny.If(tiny.Draw(2), pays(4), pays(0)), gate.Pass},
		`,"rtp_worst":"0.45"`: {pays(1), gate.Unproved},
	} {
		x := choices(offerGamble, pays(0), c.gamble, sheet)
		change := x.change
		x.change = func(g *tiny.Game) { change(g); g.Advise = atStake(500, tiny.I32(4), tiny.I32(3)) }
		if r := x.check(t); r.Verdict != c.want || !hasFinding(r, "bet-levels", c.want) {
			t.Errorf("with %s, the verdict is %s: %+v", sheet, r.Verdict, r.Checks)
		}
	}
}

// A pick ends the round nine times in ten, so no simulation gets to the twentieth, which traps.
func TestCheck_UnlikelyFaultAtEveryStakeWarns(t *testing.T) {
	t.Parallel()
	again := tiny.If(tiny.Draw(10), pays(0), tiny.Open(tiny.I32(0), tiny.Add(held, tiny.I32(1000)), offerPick))
	later := tiny.If(tiny.Equal(held, tiny.I32(19_001)), tiny.Trap(), again)
	spin := tiny.Join(screen, tiny.If(percent(45), tiny.Open(tiny.I32(2), tiny.I32(1), offerPick), pays(0)))
	x := slot("0.9000", "0.4500", 2, tiny.If(tiny.Load(tiny.StateLength), later, spin), "")
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.Actions[1].Choices = 0 }
	if r := x.check(t); !r.Passed() || !hasFinding(r, "rare-step", gate.Warn) {
		t.Errorf("%s: %+v", r.Verdict, r.Checks)
	}
}

// v0.6.0 saved no Levels, and its bounds were averages over stakes.
func TestCheck_EarlierCheckpointKeepsOnlyTheSimulation(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	cfg := pickAndGamble().settings(t)
	var clock time.Duration
	var last []byte
	cfg.CPUTime, cfg.Checkpoint = func() time.Duration { clock += time.Minute; return clock }, func(state []byte) { last = state }
	want := run(t, cfg)

	var saved struct {
		Modes []map[string]json.RawMessage
		Paths json.RawMessage // kept, because TestCheck_ResumesACheckpointWithoutPaths covers its absence
	}
	if err := json.Unmarshal(last[sha256.Size:], &saved); err != nil {
		t.Fatal(err)
	}
	delete(saved.Modes[0], "Levels")
	saved.Modes[0]["Comparison"] = []byte(`{"Done":true,"Rounds":1000000,"Bound":{"Rounds":1000000,"Verdict":"pass"}}`)
	raw, err := json.Marshal(saved)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "5 %s %s %d %+v\n%s", want.ModuleDigest, want.PARDigest, want.Meter, want.Asked, raw))
	cfg.Resume = append(sum[:], raw...)
	cfg.Progress = func(s gate.Stage, done, _ uint64) {
		if s == gate.StageSimulate && done == 0 {
			t.Error("the simulation started again")
		}
	}
	if got := encoded(t, run(t, cfg)); !bytes.Equal(got, encoded(t, want)) {
		t.Errorf("got\n%s\nwant\n%s", got, encoded(t, want))
	}
}

func TestCheck_StakesThatTheBudgetLeftOutNeedReview(t *testing.T) {
	t.Parallel()
	cfg := rareGamble(screen, fairDouble, pays(0)).settings(t)
	cfg.Budget = time.Nanosecond
	if r := run(t, cfg); !r.BudgetSpent || !hasFinding(r, "bet-levels", gate.Unproved) {
		t.Errorf("%s: %+v", r.Verdict, r.Checks)
	}
}
