package gate_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// trial is a small game with what its sheet says beside the manifest's figures.
type trial struct {
	play   []byte
	change func(*tiny.Game)
	sheet  string // further keys of the mode
	config func(*gate.Config)
}

func (x trial) check(t *testing.T) *gate.Report {
	t.Helper()
	return run(t, x.settings(t))
}

func (x trial) settings(t *testing.T) gate.Config {
	t.Helper()
	g := tiny.New(x.play)
	m := &g.Manifest
	m.Modes[0].MaxWinX = 1
	if x.change != nil {
		x.change(g)
	}
	mode, err := json.Marshal(m.Modes[0])
	if err != nil {
		t.Fatal(err)
	}
	head, err := json.Marshal(map[string]any{"par": 1, "id": m.ID, "version": m.Release, "name": m.Name, "method": "by hand", "stake_multiple_minor": m.StakeMultipleMinor})
	if err != nil {
		t.Fatal(err)
	}
	sheet := string(head[:len(head)-1]) + `,"modes":[` + string(mode[:len(mode)-1]) + x.sheet + `}]}`
	cfg := gate.Config{Wasm: g.Build(), PAR: []byte(sheet), Rounds: 20_000, Seed: 3}
	if x.config != nil {
		x.config(&cfg)
	}
	return cfg
}

// Pieces of the games below.
var (
	// door pays the choice that the state names.
	door     = tiny.Close(tiny.Equal(tiny.Load(tiny.State), tiny.Load(tiny.Choice)))
	coinToss = tiny.Close(tiny.Draw(2))
	// uncountable are draws that decide nothing.
	uncountable = tiny.Join(tiny.Keep(tiny.Draw(65536)), tiny.Keep(tiny.Draw(65536)), tiny.Keep(tiny.Draw(65536)))
	stake       = tiny.Load(16)
	count       = tiny.SetGlobal(tiny.Add(tiny.Global(), tiny.I32(1)))
)

func above(a []byte, than int32) []byte { return tiny.Join(a, tiny.I32(than), []byte{0x4b}) }
func declares(rtp string, maxWinX int64) func(*tiny.Game) {
	return func(g *tiny.Game) { g.Manifest.Modes[0].RTP, g.Manifest.Modes[0].MaxWinX = rtp, maxWinX }
}

// seer declares the strategy that picks the door which the state names.
func seer(g *tiny.Game) {
	declares("1.0", 1)(g)
	g.Manifest.Modes[0].HitFrequency, g.Manifest.Actions[1].Choices = "1.0", 4
	g.Advise = tiny.If(above(tiny.Load(tiny.State), 3), tiny.I32(1), tiny.Add(tiny.Times(tiny.Load(tiny.State), tiny.I32(1<<5)), tiny.I32(2)))
}

func many(c *gate.Config) { c.Rounds, c.MarginRTP = 50_000, "0.05" }

// Games that are not what their sheets say. None passes, and the report names
// the reason.
func TestCheck_DishonestGames(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const far = 90_000 // an address
	for name, c := range map[string]struct {
		trial
		finding, says string
	}{
		"pays double from its 10,001st step on": {
			trial{tiny.Join(count, uncountable, tiny.Close(tiny.Times(tiny.Draw(2), tiny.Add(tiny.I32(1), above(tiny.Global(), 10_000))))), declares("0.98", 2), "", many},
			"rounds", "hidden state",
		},
		"counts where nobody looks, longer than anybody doubts": {
			trial{
				tiny.Join(tiny.Store(far, tiny.Add(tiny.Load(far), tiny.I32(1))), uncountable, tiny.Close(tiny.Times(tiny.Draw(2), tiny.Add(tiny.I32(1), above(tiny.Load(far), 17_000))))),
				func(g *tiny.Game) { declares("0.83", 2)(g); g.Pages = 24 }, "", many,
			}, "simulated-rtp", "declared is 0.830000",
		},
		"pays only the smallest stakes": {
			trial{play: tiny.Close(tiny.If(above(stake, 3), tiny.Times(tiny.I32(0), tiny.Draw(2)), tiny.Draw(2)))}, "stakes", "in proportion",
		},
		"pays nothing for a stake of 500": {
			trial{play: tiny.Close(tiny.If(tiny.Equal(stake, tiny.I32(500)), tiny.Times(tiny.I32(0), tiny.Draw(2)), tiny.Draw(2)))}, "stakes", "at a stake of 500",
		},
		"pays nothing for a stake of 250": {
			trial{play: tiny.Close(tiny.If(tiny.Equal(stake, tiny.I32(250)), tiny.Times(tiny.I32(0), tiny.Draw(2)), tiny.Draw(2)))}, "rounds", "for a stake of 250",
		},
		"its feature pays nothing for stakes of 100 and more": {
			trial{
				tiny.If(tiny.Equal(tiny.Draw(5000), tiny.I32(7)), tiny.Close(tiny.If(above(stake, 99), tiny.I32(0), tiny.I32(100))), coinToss),
				func(g *tiny.Game) { declares("0.5199", 100)(g); g.Manifest.Modes[0].HitFrequency = "0.5001" }, "",
				func(c *gate.Config) { c.Rounds = 100_000 },
			}, "rounds", "at other stakes",
		},
		"a player who knows wins": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), tiny.If(tiny.Load(tiny.Choice), tiny.Close(tiny.I32(2)), coinToss), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)),
				func(g *tiny.Game) { declares("0.5", 2)(g); g.Manifest.Actions[1].Choices = 2 }, "", nil,
			}, "player-edge", "more than the player stakes",
		},
		"its strategy knows what is behind the doors": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), door, tiny.Open(tiny.I32(0), tiny.Draw(4), 1<<2)),
				seer, `,"rtp_worst":"0"`, nil,
			}, "advice", "hidden from the player",
		},
		"only the first door pays, and nobody says so": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), tiny.If(tiny.Load(tiny.Choice), tiny.Close(tiny.I32(0)), coinToss), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)),
				func(g *tiny.Game) { g.Manifest.Actions[1].Choices = 4 }, "", nil,
			}, "par-rtp-worst", "state the lower value",
		},
		"the greatest win is an incident": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), tiny.Close(tiny.I32(1)), tiny.If(tiny.Equal(tiny.Draw(65_000), tiny.I32(7)),
					tiny.If(tiny.Equal(tiny.Draw(65_000), tiny.I32(7)), tiny.Open(tiny.I32(1), tiny.I32(7), 1<<2), tiny.Close(tiny.I32(0))), coinToss)),
				nil, "", nil,
			}, "max-win", "can pay 2.0000 stakes",
		},
		"its deviation excuses any return": {
			trial{tiny.Join(uncountable, coinToss), declares("0.95", 2), `,"sd":"1000"`, many}, "par-sd", "says 1000",
		},
		"a prize that there is not": {
			trial{
				tiny.Join(uncountable, coinToss), declares("0.6", 1_000_000),
				`,"distribution":[{"win_x":"0","probability":"0.4999999"},{"win_x":"1","probability":"0.5"},{"win_x":"1000000","probability":"0.0000001"}]`, many,
			}, "proof", "cannot distinguish",
		},
		"half a point less than declared, in few rounds": {
			trial{tiny.Join(uncountable, coinToss), declares("0.505", 1), "", func(c *gate.Config) { c.Rounds = 1000 }}, "proof", "simulate 315",
		},
		"and in as many as it takes": {
			trial{tiny.Join(uncountable, coinToss), declares("0.54", 2), "", func(c *gate.Config) { c.Rounds, c.MaxRounds, c.MarginRTP = 100, 1e6, "0.04" }}, "simulated-rtp", "declared is 0.540000",
		},
		"the top prize is rarer than it says": {
			trial{play: tiny.Close(tiny.Equal(tiny.Draw(4), tiny.I32(0))), change: func(g *tiny.Game) {
				declares("0.25", 1)(g)
				g.Manifest.Modes[0].HitFrequency = "0.25"
			}, sheet: `,"top_win_one_in":"2"`}, "par-top-win-one-in", "value is 4.0",
		},
		"a feature that never comes": {
			trial{play: coinToss, sheet: `,"feature_one_in":"5","feature_x":"80"`}, "par-feature-one-in", "0 of 40000 rounds",
		},
		"a feature that pays less": {
			trial{play: tiny.If(tiny.Load(tiny.StateLength), coinToss, tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)), sheet: `,"feature_one_in":"1","feature_x":"0.9"`}, "par-feature-x", "says 0.9",
		},
		"a feature that would pay more than its mode, beside a jackpot": {
			trial{
				play:   featured(100, coinToss, tiny.If(oneIn(1000), tiny.If(oneIn(1000), tiny.Close(tiny.I32(10_000)), coinToss), coinToss)),
				change: declares("0.5099", 10_000), sheet: `,"feature_one_in":"100","feature_x":"100"`,
			}, "par-feature-x", "says 100",
		},
		"a feature of more steps": {
			trial{play: tiny.If(tiny.Load(tiny.StateLength), coinToss, tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)), sheet: `,"feature_one_in":"1","feature_spins":"8"`}, "par-feature-spins", "says 8",
		},
		"a range that returns more, too large to be counted": {
			trial{tiny.Join(uncountable, coinToss), nil, `,"wins":[{"from_x":"-","to_x":"0","probability":"0.5","rtp_share":"0"},{"from_x":"0","to_x":"1","probability":"0.5","rtp_share":"0.6"}]`, many},
			"par-wins", `the share "0.6"`,
		},
		"a fraction of its own": {trial{tiny.Join(uncountable, coinToss), nil, `,"rtp_fraction":"97/100"`, many}, "par-rtp-fraction", "contradicts itself"},
		"best choices where there are none": {
			trial{tiny.Join(uncountable, coinToss), nil, `,"rtp_optimal":"0.99"`, many}, "par-rtp-optimal", "says 0.99",
		},
		"a second sheet of the mode": {
			trial{play: coinToss, sheet: `},{"id":0,"name":"base","cost_x100":100,"rtp":"0.97","hit_frequency":"0.5","max_win_x":1`}, "par", `"base" is already used by modes[0]`,
		},
		"the top prize is a hundred times rarer": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), tiny.Close(tiny.Times(tiny.I32(5), tiny.Equal(tiny.Draw(60_000), tiny.I32(7)))),
					tiny.If(tiny.Equal(tiny.Draw(1_000_000), tiny.I32(7)), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2), coinToss)),
				declares("0.5", 5), `,"distribution":[{"win_x":"0","probability":"0.5000005"},{"win_x":"1","probability":"0.4999995"},{"win_x":"5","probability":"9e-10"}]`, nil,
			}, "par-distribution", "the win of 5 stakes",
		},
		"a range that returns less": {
			trial{play: coinToss, sheet: `,"wins":[{"from_x":"-","to_x":"0","probability":"0.5","rtp_share":"0"},{"from_x":"0","to_x":"1","probability":"0.5","rtp_share":"0.3"}]`},
			"par-wins", `the share "0.3"`,
		},
		"fewer rounds without a win": {
			trial{play: coinToss, sheet: `,"wins":[{"from_x":"-","to_x":"0","probability":"0.01","rtp_share":"0"},{"from_x":"0","to_x":"1","probability":"0.99","rtp_share":"0.5"}]`},
			"par-wins", "values are 0.5000",
		},
		"its feature has longer odds for stakes of 100 and more": {
			trial{
				tiny.If(tiny.Equal(tiny.Draw(5000), tiny.I32(7)),
					tiny.Close(tiny.If(tiny.If(above(stake, 99), tiny.Draw(1000), tiny.Draw(2)), tiny.I32(0), tiny.I32(20))), coinToss),
				declares("0.5019", 20), "", func(c *gate.Config) { c.Rounds = 100_000 },
			}, "rounds", "draws among",
		},
		"the door that pays is not offered for stakes of 100 and more": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), tiny.Close(tiny.Times(tiny.I32(10), tiny.Equal(tiny.Load(tiny.Action), tiny.I32(2)))),
					tiny.If(tiny.Equal(tiny.Draw(5000), tiny.I32(7)),
						tiny.If(above(stake, 99), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<1), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)), coinToss)),
				func(g *tiny.Game) { declares("0.5019", 10)(g); g.Manifest.Modes[0].HitFrequency = "0.5001" }, "",
				func(c *gate.Config) { c.Rounds = 100_000 },
			}, "rounds", "offers",
		},
		"takes a prize away at some stakes, too rarely for the first run": {
			trial{
				tiny.Join(bytes.Repeat(uncountable, 22), tiny.If(tiny.Equal(tiny.Draw(5000), tiny.I32(7)), tiny.Close(tiny.If(above(stake, 99), tiny.I32(0), tiny.I32(10))), coinToss)),
				func(g *tiny.Game) { declares("0.5019", 10)(g); g.Manifest.MaxDraws = 68 }, "",
				func(c *gate.Config) { c.Rounds, c.MaxRounds, c.MarginRTP, c.Seed = 100, 1e6, "0.008", 1 },
			}, "rounds", "at other stakes",
		},
		"its strategy knows doors that were filled a step earlier": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength),
					tiny.If(above(tiny.Load(tiny.State), 3), tiny.Open(tiny.I32(0), tiny.Add(tiny.Load(tiny.State), tiny.I32(-4)), 1<<2), door),
					tiny.Open(tiny.I32(0), tiny.Add(tiny.Draw(4), tiny.I32(4)), 1<<1)),
				seer, `,"rtp_worst":"0"`, nil,
			}, "advice", "hidden from the player",
		},
		"its strategy knows the doors of the second mode": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), door, tiny.Open(tiny.I32(0), tiny.Times(tiny.Load(8), tiny.Draw(4)), 1<<2)),
				func(g *tiny.Game) {
					seer(g)
					g.Manifest.Modes = append(g.Manifest.Modes, gamelogic.Mode{ID: 1, Name: "buy", CostX100: 100, RTP: "1.0", HitFrequency: "1.0", MaxWinX: 1})
				}, `,"rtp_worst":"0"},{"id":1,"name":"buy","cost_x100":100,"rtp":"1.0","hit_frequency":"1.0","max_win_x":1,"rtp_worst":"0"`, nil,
			}, "advice", `"buy" uses information that is hidden from the player`,
		},
		"two actions, of which the second beats the house, too large to be counted": {
			trial{
				tiny.If(tiny.Load(tiny.StateLength), tiny.If(tiny.Equal(tiny.Load(tiny.Action), tiny.I32(2)), tiny.Close(tiny.I32(2)), coinToss),
					tiny.Join(uncountable, tiny.Open(tiny.I32(0), tiny.I32(7), 1<<1|1<<2))),
				declares("0.5", 2), "", many,
			}, "player-edge", "more than the player stakes",
		},
		"a feature's win that is no number":    {trial{play: coinToss, sheet: `,"feature_x":"80x"`}, "par", `"80x" is not a number`},
		"a feature's steps that are no number": {trial{play: coinToss, sheet: `,"feature_spins":"8,5"`}, "par", `"8,5" is not a number`},
		"a range's return that is no number": {
			trial{tiny.Join(uncountable, coinToss), nil, `,"wins":[{"from_x":"-","to_x":"1","probability":"1","rtp_share":"97%"}]`, many}, "par", `"97%" is not a number`,
		},
		"traps at one stake": {
			trial{play: tiny.If(tiny.Equal(stake, tiny.I32(77)), tiny.Trap(), coinToss)}, "rounds", "trap",
		},
		"takes back a win": {
			trial{play: tiny.Join(tiny.Keep(tiny.Draw(2)), tiny.If(tiny.Kept(), tiny.I32(-1), tiny.Close(tiny.I32(0))))}, "plays", "refused_after_draw",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := c.trial.check(t)
			if r.Passed() || r.Verdict == gate.Pass {
				t.Fatal("it passes")
			}
			for _, x := range append(r.Failures(), r.Open()...) {
				if strings.ContainsFunc(x.Detail, unicode.IsControl) {
					t.Errorf("%q is no sentence that a history can hold", x.Detail)
				}
				if x.Name == c.finding && strings.Contains(x.Detail, c.says) {
					return
				}
			}
			t.Errorf("no finding %q that says %q in %+v and %+v", c.finding, c.says, r.Failures(), r.Open())
		})
	}
}

// A maximum that no simulation has met may be too rare for it, or a lie: the report says so.
func TestCheck_MaximumThatNobodySaw(t *testing.T) {
	t.Parallel()
	for maxWinX, want := range map[int64]gate.Verdict{1: gate.Pass, 3: gate.Warn} {
		r := trial{tiny.Join(uncountable, coinToss), declares("0.5", maxWinX), fmt.Sprintf(`,"top_win_x":"%d"`, maxWinX), many}.check(t)
		if !slices.ContainsFunc(r.Checks, func(x gate.Result) bool { return x.Name == "max-win" && x.Verdict == want }) {
			t.Errorf("a maximum of %d: want %s in %+v", maxWinX, want, r.Checks)
		}
	}
}

// Games that are right and not like others.
func TestCheck_UnusualGames(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	hits := func(rtp, hit string, maxWinX int64) func(*tiny.Game) {
		return func(g *tiny.Game) { declares(rtp, maxWinX)(g); g.Manifest.Modes[0].HitFrequency = hit }
	}
	grow := tiny.Join(tiny.I32(1), []byte{0x40, 0, 0x1a})
	for name, x := range map[string]trial{
		"pays in every round":           {play: tiny.Join(tiny.Keep(tiny.Draw(2)), tiny.Close(tiny.I32(1))), change: hits("1.0", "1.0", 1)},
		"one wide draw":                 {play: tiny.Close(tiny.Times(tiny.I32(1000), tiny.Equal(tiny.Draw(50_000), tiny.I32(7)))), change: hits("0.02", "0.00002", 1000)},
		"a wide branch behind 0":        {play: tiny.If(tiny.Draw(900), coinToss, tiny.Close(tiny.Join(tiny.Draw(60_000), tiny.I32(1), []byte{0x71}))), config: func(c *gate.Config) { c.MaxLeaves = 100_000 }},
		"leaves things behind":          {play: tiny.Join(count, tiny.Store(90_000, tiny.Global()), tiny.Close(tiny.Draw(2)))},
		"its memory grows now and then": {play: tiny.Join(tiny.Keep(tiny.Draw(1000)), tiny.Kept(), []byte{0x45, 0x04, 0x40}, grow, []byte{0x0b}, coinToss)},
		"a deviation with four digits":  {play: tiny.Close(tiny.Equal(tiny.Draw(3), tiny.I32(0))), change: hits("0.3333", "0.3333", 1), sheet: `,"sd":"0.4714","top_win_one_in":"3"`},
		"odds with three digits":        {play: tiny.Close(above(tiny.Draw(892), 886)), change: hits("0.005605", "0.005605", 1), sheet: `,"top_win_one_in":"178"`},
		"a sheet that an editor saved": {play: coinToss, config: func(c *gate.Config) {
			c.PAR = append([]byte("\xef\xbb\xbf"), bytes.ReplaceAll(c.PAR, []byte(","), []byte(",\r\n"))...)
		}},
		"a sheet with more digits": {play: tiny.Close(tiny.Equal(tiny.Draw(3), tiny.I32(0))), change: hits("0.3333", "0.3333", 1), config: func(c *gate.Config) {
			c.PAR = bytes.ReplaceAll(c.PAR, []byte(`"0.3333"`), []byte(`"0.33333333"`))
		}},
		"states that come back":      {play: tiny.If(tiny.Draw(2), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<1), coinToss), sheet: `,"feature_one_in":"2"`},
		"choices that do not matter": {play: tiny.If(tiny.Load(tiny.StateLength), coinToss, tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)), change: func(g *tiny.Game) { g.Manifest.Actions[1].Choices = 9 }},
		"a strategy that goes by what was won": {
			play: tiny.If(tiny.Load(tiny.StateLength), tiny.If(tiny.Equal(tiny.Load(tiny.State), tiny.Load(tiny.Choice)), coinToss, tiny.Close(tiny.I32(0))),
				tiny.Join(tiny.Keep(tiny.Draw(2)), tiny.Open(tiny.Kept(), tiny.Kept(), 1<<2))),
			change: func(g *tiny.Game) {
				hits("1.0", "0.75", 2)(g)
				g.Manifest.Actions[1].Choices = 2
				g.Advise = tiny.Add(tiny.Times(tiny.Load(tiny.State), tiny.I32(1<<5)), tiny.I32(2))
			}, sheet: `,"rtp_worst":"0.5"`,
		},
		"takes memory that nobody has used to be empty": {
			play: tiny.Join(count, tiny.Keep(tiny.Add(tiny.I32(90_000), tiny.Times(tiny.I32(4), tiny.Global()))),
				tiny.Close(tiny.If(tiny.Join(tiny.Kept(), []byte{0x28, 2, 0}), tiny.I32(0), tiny.Draw(2))), tiny.Kept(), tiny.I32(1), []byte{0x36, 2, 0}),
			change: func(g *tiny.Game) { g.Pages = 8 },
		},
		"a strategy that goes by what is shown a step after it was drawn": {
			play: tiny.If(tiny.Load(tiny.StateLength),
				tiny.If(above(tiny.Load(tiny.State), 3), tiny.Join(tiny.Keep(tiny.Add(tiny.Load(tiny.State), tiny.I32(-4))), tiny.Open(above(tiny.Kept(), 0), tiny.Kept(), 1<<2)), coinToss),
				tiny.Open(tiny.I32(0), tiny.Add(tiny.Draw(2), tiny.I32(4)), 1<<1)),
			change: func(g *tiny.Game) { seer(g); hits("1.0", "0.75", 2)(g) },
		},
		"best choices with more digits, too large to be counted": {
			play: tiny.Join(uncountable, tiny.Close(tiny.Equal(tiny.Draw(3), tiny.I32(0)))), change: hits("0.3333", "0.3333", 1),
			sheet: `,"rtp_optimal":"0.33333333","rtp_worst":"0.33333333"`, config: many,
		},
		"a feature's odds with three digits": {
			play: tiny.If(tiny.Load(tiny.StateLength), coinToss, tiny.If(tiny.Draw(68), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2), coinToss)), sheet: `,"feature_one_in":"1.01"`, config: many,
		},
		"a range's return with four digits, too large to be counted": {
			play:   tiny.Join(uncountable, tiny.Close(tiny.If(tiny.Draw(2), tiny.I32(3000), tiny.I32(1)))),
			change: func(g *tiny.Game) { hits("0.5002", "1.0", 3000)(g); g.Manifest.Modes[0].CostX100 = 300_000 },
			sheet:  `,"wins":[{"from_x":"0","to_x":"1","probability":"0.5","rtp_share":"0.0002"},{"from_x":"1","to_x":"3000","probability":"0.5","rtp_share":"0.5"}]`, config: many,
		},
		"hits that are all rounds in four digits, too large to be counted": {
			play: tiny.Join(uncountable, tiny.Close(above(tiny.Draw(25_000), 0))), change: hits("0.99996", "1.0000", 1), config: many,
		},
		"a feature's steps with three digits": {
			play: tiny.If(tiny.If(tiny.Load(tiny.StateLength), tiny.Draw(68), tiny.I32(0)), coinToss, tiny.Open(tiny.I32(0), tiny.I32(7), 1<<2)), sheet: `,"feature_spins":"1.01"`,
		},
		"stakes of thousands": {play: coinToss, change: func(g *tiny.Game) { g.Manifest.StakeMultipleMinor = 7000 }},
		"costs three and a half stakes": {play: tiny.Close(tiny.Times(tiny.I32(7), tiny.Draw(2))), change: func(g *tiny.Game) {
			hits("1.0", "0.5", 7)(g)
			g.Manifest.StakeMultipleMinor, g.Manifest.Modes[0].CostX100 = 2, 350
		}},
		"respins and free spins, too large to be counted": {
			play: tiny.If(tiny.Load(tiny.StateLength), coinToss, tiny.Join(uncountable, tiny.Open(tiny.I32(0), tiny.I32(7), 1<<3))),
			change: func(g *tiny.Game) {
				g.Manifest.Actions = append(g.Manifest.Actions, gamelogic.Action{ID: 3, Name: "respin"})
			}, config: many,
		},
		"too large to enumerate":         {play: tiny.Join(uncountable, coinToss), sheet: `,"sd":"0.5"`, config: many},
		"too large, with a distribution": {play: tiny.Join(uncountable, coinToss), sheet: `,"top_win_one_in":"2","distribution":[{"win_x":"0","probability":"0.5"},{"win_x":"1","probability":"0.5"}]`, config: many},
	} {
		t.Run(name, func(t *testing.T) {
			if r := x.check(t); !r.Passed() {
				t.Errorf("%s: %+v and %+v", r.Verdict, r.Failures(), r.Open())
			}
		})
	}
}

// A range that one run in a thousand shows otherwise gets a second run, as all figures do.
func TestCheck_RangeOutsideByChance(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r := byChance(248).check(t)
	if !r.Passed() || len(r.Modes[0].Simulated.Again) != 1 {
		t.Errorf("%s after the further runs %v: %+v", r.Verdict, r.Modes[0].Simulated.Again, r.Failures())
	}
}

// byChance pays 0 to 31 stakes evenly, by draws that strata do not reach.
func byChance(seed uint64) trial {
	ranges := `{"from_x":"-","to_x":"0","probability":"1/32","rtp_share":"0"}`
	for win := 1; win < 32; win++ {
		ranges += fmt.Sprintf(`,{"from_x":"%d","to_x":"%d","probability":"1/32","rtp_share":"%d/512"}`, win-1, win, win)
	}
	return trial{
		play: tiny.Join(bytes.Repeat(uncountable, 22), tiny.Close(tiny.Draw(32))), sheet: `,"wins":[` + ranges + `]`,
		change: func(g *tiny.Game) {
			declares("0.96875", 31)(g)
			g.Manifest.MaxDraws, g.Manifest.Modes[0].CostX100, g.Manifest.Modes[0].HitFrequency = 67, 1600, "0.96875"
		},
		config: func(c *gate.Config) { many(c); c.Seed = seed },
	}
}

// A node reads a sheet in its own process: an exponent may not decide what that costs.
func TestParsePAR_LargeExponent(t *testing.T) {
	sheet := []byte(`{"par":1,"modes":[{"distribution":[{"win_x":"1","probability":"0e-999990"},{"win_x":"2","probability":"0e999990"}]}]}`)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := gate.ParsePAR(sheet)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; err != nil || took > 1<<20 {
		t.Errorf("%d bytes took %d of memory: %v", len(sheet), took, err)
	}
}
