package gate_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// prizeGame hides a prize in one of its boxes when a round opens, and lets the player pick after some
// steps without a choice. The pick wins the number of that box, and 20 stakes for each box if it is right.
type prizeGame struct {
	Boxes    int32               `json:"boxes"`
	Manifest *gamelogic.Manifest `json:"manifest"`
	Wasm     []byte              `json:"wasm"`
}

func newPrizeGame(seed uint64) (*prizeGame, trial) {
	const offerNext, perWait = 1 << 3, 8
	r := rand.New(rand.NewPCG(seed, 59))
	g, waits := &prizeGame{Boxes: 3 + r.Int32N(3)}, int32(seed%3)
	// The number of draws, and so the fuel, also depends on the prize.
	keep := func(state []byte) []byte {
		code := tiny.Keep(state)
		for box := range g.Boxes {
			code = tiny.Join(code, tiny.If(below(remainder(tiny.Kept(), perWait), box), tiny.Draw(1), tiny.I32(0)), []byte{0x1a})
		}
		open := func(offer int32) []byte { return tiny.Open(tiny.I32(0), tiny.Kept(), offer) }
		return tiny.Join(code, tiny.If(below(tiny.Kept(), perWait), open(offerPick), open(offerNext)))
	}
	pick := tiny.Close(tiny.Add(held, tiny.Times(tiny.Equal(held, tiny.Load(tiny.Choice)), tiny.I32(20*g.Boxes))))
	later := tiny.If(below(held, perWait), pick, keep(tiny.Add(held, tiny.I32(-perWait))))
	return g, trial{
		play:   tiny.If(tiny.Load(tiny.StateLength), later, keep(tiny.Add(tiny.Draw(g.Boxes), tiny.I32(waits*perWait)))),
		config: reduced,
		change: func(x *tiny.Game) {
			declares(fmt.Sprintf("%.4f", (20+float64(g.Boxes-1)/2)/25), int64(21*g.Boxes-1))(x)
			m := &x.Manifest
			m.ID, m.UnitStake, m.MaxDraws, m.Modes[0].CostX100, m.Modes[0].HitFrequency = fmt.Sprintf("prize-%d", seed), 1, 8, 2500, "1.0"
			m.Actions = []gamelogic.Action{{ID: 1, Name: "spin"}, {ID: 2, Name: "pick", Choices: uint32(g.Boxes)}, {ID: 3, Name: "next"}}
			g.Manifest, g.Wasm = m, x.Build()
		},
	}
}

// The first games are stored for TestHiddenPrizes in package node, which plays them on a cluster.
func TestCheck_GeneratedPrizesAreSecret(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	var games []*prizeGame
	for seed := range tier.Size[uint64](4, 30) {
		g, x := newPrizeGame(seed)
		if r := x.check(t); !r.Passed() || r.Modes[0].HiddenDraws != "secret" || !r.NeedsSecrecy() {
			t.Errorf("seed %d: the hidden draws are %q: %+v", seed, r.Modes[0].HiddenDraws, append(r.Failures(), r.Open()...))
		}
		games = append(games, g)
	}
	want, err := json.MarshalIndent(games[:4], "", " ")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join("testdata", "prize-games.json")
	if *update {
		if err := os.WriteFile(path, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date (%v): run this test with -update", path, err)
	}
}

func TestCheck_HiddenDraws(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	gold, shown := hides(tiny.Draw(3)), withReels(hides(tiny.Draw(3)), 0, tiny.Kept())
	luck := tiny.If(oneIn(3), pays(4), pays(1))
	// The first pick only fills the boxes, so the opening has no secret.
	second := tiny.If(above(held, 2), gold, tiny.If(tiny.Equal(held, tiny.Load(tiny.Choice)), pays(4), pays(1)))
	// The prize is drawn early, but every box has it.
	same := tiny.If(held, pays(1), pays(4))
	for name, c := range map[string]struct {
		trial
		want string
	}{
		"a prize that is drawn early":          {boxes(gold, nil, fair), "secret"},
		"the same behind countless screens":    {boxes(tiny.Join(screen, gold), nil, fair), "secret"},
		"the same before a countless step":     {boxes(gold, uncountable, fair), "secret"},
		"a prize that is drawn after a choice": {threePicks(tiny.Join(screen, hides(tiny.I32(3))), second, fair), "secret"},
		"a prize that no pick changes":         {threePicks(tiny.Join(screen, gold), same, fair), "harmless"},
		"a prize that is drawn at the pick":    {threePicks(shown, luck, fair), "harmless"},
		"a gamble behind countless screens":    {pickAndGamble(), "harmless"},
		"no choices":                           {trial{play: coinToss}, ""},
		"no choices, and too large to count":   {slot("0.9000", "0.4500", 2, tiny.Join(screen, tiny.If(percent(45), pays(2), pays(0))), ""), ""},
	} {
		if r := c.check(t); r.Verdict == gate.Fail || r.Modes[0].HiddenDraws != c.want || r.NeedsSecrecy() != (c.want == "secret") {
			t.Errorf("%s: the hidden draws are %q, want %q; secrecy is needed: %t; %+v", name, r.Modes[0].HiddenDraws, c.want, r.NeedsSecrecy(), r.Failures())
		}
	}
}

func TestNeedsSecrecy_EarlierReports(t *testing.T) {
	const (
		counted = `"modes":[{"mode":"buy","exact":{"countable":true}},{"mode":"base","simulated":{},"exact":`
		large   = `"asked":{"margin_rtp":"0.005"},` + counted + `{}}]`
		finds   = large + `,"checks":[{"mode":"base","name":%q,"verdict":%q,"detail":%q}]`
	)
	for fields, want := range map[string]bool{
		`"modes":[]`:                     true,
		counted + `{"countable":true}}]`: false,
		counted + `{"countable":true,"rtp_optimal":"24/25"}}]`: true,
		counted + `{}}]`: true, // v0.1.0
		large:            false,
		fmt.Sprintf(finds, "player-choices", "pass", ""):                                                                               false,
		fmt.Sprintf(finds, "player-choices", "unproved", ""):                                                                           true,
		fmt.Sprintf(finds, "strategies", "unproved", ""):                                                                               true,
		fmt.Sprintf(finds, "strategies", "pass", "9 openings were sampled and only what follows them was solved exactly"):              true,
		fmt.Sprintf(finds, "strategies", "pass", "9 openings were sampled and the moves that follow them were compared by simulation"): false,
	} {
		r, err := gate.ParseReport([]byte(`{"kind":"edgereel.gate-report","schema":1,` + fields + `}`))
		if err != nil || r.NeedsSecrecy() != want {
			t.Errorf("want %t for %s (%v)", want, fields, err)
		}
	}
}
