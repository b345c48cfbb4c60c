package gate_test

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// slowIf is a statement that uses about ten times the given fuel if the condition holds.
func slowIf(condition []byte, tens int32) []byte { return burn(tiny.Times(condition, tiny.I32(tens))) }

// doors is like boxes, but offers the choices 3 to 5 too, and refuses them after a statement.
func doors(opening, beforeRefusal, beforePick []byte) trial {
	x := boxes(opening, beforePick, fair)
	x.play = tiny.If(above(tiny.Load(tiny.Choice), 2), tiny.Join(beforeRefusal, tiny.I32(-1)), x.play)
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.Actions[1].Choices = 6 }
	return x
}

// waits adds a step without a choice before the pick. The opening must be made with beforeWait.
func waits(x trial, during []byte) trial {
	x.play = tiny.If(tiny.Equal(tiny.Load(tiny.Action), tiny.I32(3)), tiny.Join(during, hides(held)), x.play)
	change := x.change
	x.change = func(g *tiny.Game) {
		change(g)
		g.Manifest.Actions = append(g.Manifest.Actions[:2], gamelogic.Action{ID: 3, Name: "wait"})
	}
	return x
}

func beforeWait(state []byte) []byte {
	return tiny.Join(tiny.Keep(state), tiny.Open(tiny.I32(0), tiny.Kept(), 1<<3))
}

func TestCheck_RunningTimeRevealsAPrize(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	gold, asked := hides(tiny.Draw(3)), tiny.Equal(tiny.Add(held, tiny.I32(3)), tiny.Load(tiny.Choice))
	first := tiny.Equal(held, tiny.I32(0))
	slowDraw := tiny.Join(tiny.SetGlobal(tiny.Draw(3)), slowIf(tiny.Equal(tiny.Global(), tiny.I32(0)), 5000), hides(tiny.Global()))
	// Only one of 60,000 values leads to the slow state, by the same path as the others.
	rare := tiny.Join(tiny.SetGlobal(tiny.Draw(60_000)), hides(tiny.Add(remainder(tiny.Global(), 3), tiny.Times(tiny.Equal(tiny.Global(), tiny.I32(31_234)), tiny.I32(3)))))
	for name, c := range map[string]struct {
		trial
		says   string // empty for an honest game
		screen bool   // it is also tried behind countless screens, and with a countless pick
	}{
		"a slow refusal":                  {doors(gold, slowIf(asked, 1000), nil), "refusing the move", true},
		"a slow draw of the prize":        {doors(slowDraw, nil, nil), `the move "spin"`, true},
		"a slow step before the pick":     {waits(doors(beforeWait(tiny.Draw(3)), nil, nil), slowIf(first, 5000)), `the move "wait"`, true},
		"a slow refusal after a step":     {waits(doors(beforeWait(tiny.Draw(3)), slowIf(asked, 1000), nil), nil), "refusing the move", true},
		"a slow refusal in a rare state":  {doors(rare, slowIf(above(held, 2), 1000), nil), "refusing the move", false},
		"refusals that are equally slow":  {doors(gold, slowIf(tiny.I32(1), 1000), nil), "", true},
		"a refusal that is a little slow": {doors(gold, slowIf(asked, 20), nil), "", true},
		"work that ignores the prize":     {doors(tiny.Join(slowIf(tiny.Draw(2), 5000), gold), nil, nil), "", true},
		"a slow last step":                {doors(gold, nil, slowIf(first, 3000)), "", false},
	} {
		methods := map[string]trial{"enumerated": c.trial}
		if c.screen {
			behind, countless := c.trial, c.trial
			behind.play = tiny.Join(tiny.If(tiny.Add(tiny.Load(tiny.StateLength), tiny.Load(tiny.Choice)), tiny.I32(0), tiny.Join(screen, tiny.I32(0))), []byte{0x1a}, c.play)
			countless.play = tiny.Join(tiny.If(above(tiny.Load(tiny.Choice), 2), tiny.I32(0), tiny.Join(uncountable, tiny.I32(0))), []byte{0x1a}, c.play)
			methods["sampled openings"], methods["sampled moves"] = behind, countless
		}
		for method, x := range methods {
			t.Run(name+"/"+method, func(t *testing.T) {
				t.Parallel()
				cfg := x.settings(t)
				cfg.MarginRTP = "0.2"
				r := run(t, cfg)
				got, want := named(t, r, "timing"), gate.Unproved
				if c.says == "" {
					want = gate.Pass
				}
				if got.Verdict != want || !strings.Contains(got.Detail, c.says) || r.Verdict == gate.Fail || method == "enumerated" && r.Verdict != want {
					t.Errorf("%s: %+v; %+v", r.Verdict, got, r.Open())
				}
				if c.screen && c.says != "" && got.Repeat == "" {
					t.Errorf("no command repeats %+v", got)
				}
			})
		}
	}
}

func TestCheck_RunningTimeIsHarmlessIfNoPickGains(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	// The prize is drawn early and slowly, but every box has it.
	opening := tiny.Join(tiny.SetGlobal(tiny.Draw(3)), slowIf(tiny.Equal(tiny.Global(), tiny.I32(0)), 3000), hides(tiny.Global()))
	for method, beforePick := range map[string][]byte{"enumerated": nil, "sampled moves": uncountable} {
		cfg := threePicks(opening, tiny.Join(beforePick, tiny.If(held, pays(1), pays(4))), fair).settings(t)
		cfg.MarginRTP = "0.2"
		r := run(t, cfg)
		if got := named(t, r, "timing"); !r.Passed() || !strings.Contains(got.Detail, "gains nothing") {
			t.Errorf("%s: %s: %+v; %+v", method, r.Verdict, got, r.Open())
		}
	}
}

func TestCheck_RunningTimeVariesForEveryPrize(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	// The step before the pick draws one of 20 values, and is slow for the given ones.
	game := func(slow []byte) trial {
		x := waits(doors(beforeWait(tiny.Draw(3)), nil, nil), tiny.Join(tiny.SetGlobal(tiny.Draw(20)), slowIf(slow, 5000)))
		config := x.config
		x.config = func(c *gate.Config) { config(c); c.MarginRTP = "0.2" }
		return x
	}
	rarely := tiny.Equal(tiny.Global(), tiny.I32(0))
	r := game(rarely).check(t)
	if got := named(t, r, "timing"); !r.Passed() || !strings.Contains(got.Detail, "in a sample") {
		t.Errorf("the same odds for every prize: %s: %+v", r.Verdict, got)
	}

	// The search of a check would find this gap too, unless the game hides it. So ask the solver.
	wasm := game(tiny.Equal(rarely, above(held, 0))).settings(t).Wasm
	host, err := gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{sha256.Sum256(wasm)}})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	m, err := host.Load(t.Context(), wasm)
	if err != nil {
		t.Fatal(err)
	}
	exact, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: m.Manifest().Modes[0].Name, StakeMinor: 100})
	if err != nil {
		t.Fatal(err)
	}
	if gap := exact.Playable.FuelGap; !gap.Measurable() || gap.Move != "wait" {
		t.Errorf("one prize is usually slow and the others are rarely slow, but the gap is %+v", gap)
	}
}

func TestCheck_RunningTimeNamesTheStakeThatWasCovered(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	x := doors(hides(tiny.Draw(3)), nil, nil)
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.UnitStake = 0 }
	cfg := x.settings(t)
	cfg.MarginRTP = "0.2"
	if got := named(t, run(t, cfg), "timing"); got.Verdict != gate.Pass || !strings.Contains(got.Detail, "at the smallest stake") {
		t.Errorf("%+v", got)
	}
}

func TestCheck_RunningTimeRevealsAPrizeAtOneStake(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	asked := tiny.Equal(tiny.Add(held, tiny.I32(3)), tiny.Load(tiny.Choice))
	isRigged := tiny.Equal(stake, tiny.I32(7500))
	x := doors(hides(tiny.Draw(3)), slowIf(tiny.Times(asked, isRigged), 1000), nil)
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.UnitStake = 0 }
	cfg := x.settings(t)
	cfg.MarginRTP = "0.2"
	if got := named(t, run(t, cfg), "timing"); got.Verdict != gate.Unproved {
		t.Errorf("%+v", got)
	}
}
