package gate_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestCheck_PlayerWhoLooksBeatsTheHouse(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for game, strategy := range map[string]string{"hi-lo": "higher after `{\"card\":0}`", "open-boxes": "pick 2 after"} {
		fails(t, run(t, fromFiles(t, game, game, "0.02")), "player-edge", strategy)
	}
}

func TestCheck_ClosedBoxesPass(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	cfg := fromFiles(t, "closed-boxes", "closed-boxes", "0.05")
	for leaves, says := range map[uint64]string{1000: "0.9600 to 0.9600 with any strategy; this is proved", 1: "openings were sampled"} {
		cfg.MaxLeaves = leaves
		r := run(t, cfg)
		var text strings.Builder
		if err := r.WriteText(&text); err != nil || !r.Passed() || !strings.Contains(text.String(), says) {
			t.Errorf("want a pass that says %q: %v\n%s", says, err, &text)
		}
	}
}

func TestCheck_OpeningChoice(t *testing.T) {
	t.Parallel()
	fails(t, run(t, fromFiles(t, "risk-level", "risk-level", "0.05")), "manifest-opening-choice", "one mode for each choice")
	// The same action may have choices once the round is open.
	r := trial{
		play:   tiny.If(tiny.Load(tiny.StateLength), coinToss, tiny.Open(tiny.I32(0), tiny.I32(0), 1<<1)),
		change: func(g *tiny.Game) { g.Manifest.Actions[0].Choices = 3 },
	}.check(t)
	if !r.Passed() {
		t.Errorf("%s: %+v", r.Verdict, r.Checks)
	}
}

func remainder(a []byte, of int32) []byte { return tiny.Join(a, tiny.I32(of), []byte{0x70}) }

// boxes returns 0.9 to a blind player. The state's remainder by 3 names the box that pays.
func boxes(opening, beforePick []byte, sheet string) trial {
	pick := tiny.Join(beforePick, tiny.If(tiny.Equal(remainder(held, 3), tiny.Load(tiny.Choice)), pays(4), pays(1)))
	return threePicks(opening, pick, sheet)
}

func threePicks(opening, pick []byte, sheet string) trial {
	x := slot("0.9000", "0.4500", 4, tiny.If(tiny.Load(tiny.StateLength), pick, tiny.If(below(tiny.Draw(20), 9), opening, pays(0))), sheet)
	change := x.change
	x.change = func(g *tiny.Game) {
		change(g)
		g.Manifest.UnitStake, g.Manifest.Actions[1].Choices = 1, 3
	}
	return x
}

func hides(state []byte) []byte {
	return tiny.Join(tiny.Keep(state), tiny.Open(tiny.I32(0), tiny.Kept(), offerPick))
}

func TestCheck_WhatThePlayerSees(t *testing.T) {
	playsManyRounds(t)
	t.Parallel()
	gold, isGold := hides(tiny.Draw(3)), tiny.Equal(held, tiny.Load(tiny.Choice))
	// Only the winning box and box 0 are accepted, and a refusal is free.
	tellsByRefusal := tiny.If(isGold, pays(4), tiny.If(tiny.Load(tiny.Choice), tiny.I32(-1), pays(1)))
	// The first pick only fills the boxes, in a step that is enumerated or sampled.
	later := func(fill []byte) trial {
		return threePicks(hides(tiny.I32(3)), tiny.If(above(held, 2), fill, tiny.Join(uncountable, tiny.If(isGold, pays(4), pays(1)))), fair)
	}
	manySights := boxes(withReels(gold, 6, tiny.Kept()), nil, fair)
	manySights.play = bytes.Replace(manySights.play, tiny.Draw(7), tiny.Draw(9), 1)
	manySights.config = func(c *gate.Config) { reduced(c); c.MaxLeaves = 1e8 }
	for name, c := range map[string]struct {
		trial
		want gate.Verdict
		says string
	}{
		"shown":                     {boxes(withReels(gold, 0, tiny.Kept()), nil, fair), gate.Fail, "pick 1 after `{\"reels\":\"\",\"card\":1}`"},
		"shown by a refusal":        {threePicks(gold, tellsByRefusal, fair), gate.Fail, "RTP of 1.8000"},
		"shown behind reels":        {boxes(withReels(gold, 10, tiny.Kept()), nil, fair), gate.Fail, `"card":1}`},
		"shown in plain text":       {boxes(showing(gold, "### box #", tiny.Draw(9), tiny.Draw(9), tiny.Draw(9), tiny.Kept()), nil, fair), gate.Fail, "box 1`"},
		"shown before a large step": {boxes(withReels(gold, 10, tiny.Kept()), uncountable, fair), gate.Fail, `"card":1}`},
		"shown in countless ways":   {manySights, gate.Fail, `"card":1}`},
		"shown by a later step":     {later(withReels(gold, 10, tiny.Kept())), gate.Fail, `"card":1}`},
		"hidden behind reels":       {boxes(withReels(gold, 10, tiny.I32(0)), nil, fair), gate.Pass, "with any strategy"},
		"an earlier sheet":          {boxes(gold, nil, `,"rtp_worst":"0.45","rtp_optimal":"1.8"`), gate.Pass, "needs knowledge of the hidden state"},
		// These cannot be bounded, and what needs the state never fails a game.
		"hidden before a large step":   {boxes(gold, uncountable, fair), gate.Unproved, "draw hidden prizes when they are picked"},
		"hidden by a later step":       {later(gold), gate.Unproved, "the moves that gain most are pick"},
		"hidden by a later large step": {later(withReels(gold, 10, tiny.I32(0))), gate.Unproved, "may return up to 1."},
		"in no byte of the state":      {boxes(hides(tiny.Draw(3<<29)), uncountable, fair), gate.Unproved, "infer the round's state"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, said := c.check(t), ""
			for _, check := range r.Checks {
				said += string(check.Verdict) + " " + check.Detail + "\n"
			}
			if r.Verdict != c.want || !strings.Contains(said, c.says) {
				t.Errorf("the verdict is %s, want %s and %q in\n%s", r.Verdict, c.want, c.says, said)
			}
		})
	}
}

// Every checkpoint, also one between two turns, leads to the same report.
func TestCheck_ResumesWhileSolvingAndSampling(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	gold := hides(tiny.Draw(3))
	for _, x := range []trial{boxes(withReels(gold, 10, tiny.I32(0)), nil, fair), boxes(withReels(gold, 10, tiny.Kept()), uncountable, fair)} {
		cfg, clock := x.settings(t), time.Duration(0)
		var states [][]byte
		cfg.CPUTime = func() time.Duration { clock += time.Minute; return clock }
		cfg.Checkpoint = func(state []byte) { states = append(states, state) }
		want := reportJSON(t, cfg)
		cfg.Checkpoint, cfg.Workers = nil, 3
		for i := len(states) - 2; i >= max(0, len(states)-8); i -= 2 {
			if cfg.Resume = states[i]; !bytes.Equal(reportJSON(t, cfg), want) {
				t.Errorf("checkpoint %d of %d gives another report", i, len(states))
			}
		}
		if len(states) < 8 {
			t.Errorf("there are only %d checkpoints", len(states))
		}
	}
}

func reportJSON(t *testing.T, cfg gate.Config) []byte {
	t.Helper()
	text, err := run(t, cfg).JSON()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// The bonus pays 0.4 of the RTP, but only about 50 of the allowed rounds reach it.
func TestCheck_TooFewOpeningsNeedReview(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	pick := tiny.Join(uncountable, picked(pays(80), pays(2)))
	spin := tiny.If(oneIn(200), hides(tiny.I32(0)), pays(0))
	x := slot("0.4000", "0.0050", 80, tiny.If(tiny.Load(tiny.StateLength), pick, spin), `,"rtp_worst":"0"`)
	for rounds, want := range map[uint64]gate.Verdict{10_000: gate.Unproved, 100_000: gate.Pass} {
		x.config = func(c *gate.Config) { reduced(c); c.MaxRounds = rounds }
		if r := x.check(t); !hasFinding(r, "strategies", want) {
			t.Errorf("with %d rounds, want %s in %+v", rounds, want, r.Checks)
		}
	}
}
