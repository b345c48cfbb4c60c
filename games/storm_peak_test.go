package games_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/games/par"
	"github.com/edgereel/edgereel/testkit/tier"
)

func stormPeak(t *testing.T) games.Game {
	t.Helper()
	wasm, wasmErr := os.ReadFile("storm-peak/storm-peak.wasm")
	sheet, sheetErr := os.ReadFile("storm-peak/par.json")
	if err := errors.Join(wasmErr, sheetErr); err != nil {
		t.Fatal(err)
	}
	return games.Game{ID: "storm-peak", Wasm: wasm, Par: sheet}
}

// stormDesign is the design as the PAR sheet publishes it.
type stormDesign struct {
	par.Cascade
	Scatter           string
	Scatters, Gambles int
	BuyStops          [par.Reels]int `json:"buy_stops"`
	Multipliers       []int64
	BaseWeights       []uint32 `json:"base_weights"`
	MaxWinX           int64    `json:"max_win_x"`
	Plans             []struct {
		Name    string
		Spins   int
		Weights []uint32
	}
}

// stormStep is what the rules say about one step.
type stormStep struct {
	draws          []uint32
	grids          [][][]string
	uncapped, paid int64
	offered        []string
}

// stormRound is a model of a round that shares no code with the module.
type stormRound struct {
	*stormDesign
	random             *rand.Rand
	bought             bool
	won                int64
	gambles, spinsLeft int
	weights            []uint32 // of the chosen plan
}

func (r *stormRound) choices() (actions []string) {
	for _, plan := range r.Plans {
		actions = append(actions, plan.Name)
	}
	if r.gambles < r.Gambles {
		actions = append(actions, "gamble")
	}
	return actions
}

// draw takes the first or the last value of any multiplier's range. That tests every
// boundary, and makes large wins common.
func (r *stormRound) draw(s *stormStep, weights []uint32) (stops [par.Reels]int, multiplier int64) {
	for reel, strip := range r.Strips {
		stops[reel] = r.random.IntN(len(strip))
		s.draws = append(s.draws, uint32(stops[reel]))
	}
	i := r.random.IntN(len(weights))
	for weights[i] == 0 {
		i = r.random.IntN(len(weights))
	}
	value := r.random.Uint32N(2) * (weights[i] - 1)
	for _, weight := range weights[:i] {
		value += weight
	}
	s.draws = append(s.draws, value)
	return stops, r.Multipliers[i]
}

func (r *stormRound) cascade(s *stormStep, stops [par.Reels]int, multiplier int64) (feature bool) {
	screen, ladder := r.At(stops), r.Ladders[0]
	for tumble := 0; ; tumble++ {
		grid, scatters := make([][]string, par.Reels), 0
		for reel, cells := range &screen.Cells {
			for _, symbol := range cells {
				if symbol < len(r.Symbols) {
					grid[reel] = append(grid[reel], r.Symbols[symbol].Name)
				} else {
					grid[reel], scatters = append(grid[reel], r.Scatter), scatters+1
				}
			}
		}
		s.grids = append(s.grids, grid)
		units, paying := r.Pay(&screen)
		if paying == 0 {
			return scatters >= r.Scatters
		}
		s.uncapped += units * multiplier * ladder[min(tumble, len(ladder)-1)]
		r.Fall(&screen, paying)
	}
}

func (r *stormRound) gamble() stormStep {
	if r.random.IntN(2) == 0 {
		return stormStep{draws: []uint32{0}, grids: [][][]string{{{"sun"}}}}
	}
	r.gambles++
	return stormStep{draws: []uint32{1}, grids: [][][]string{{{r.Scatter}}}, offered: r.choices()}
}

func (r *stormRound) play(action string) (s stormStep) {
	for _, plan := range r.Plans {
		if plan.Name == action {
			r.weights, r.spinsLeft = plan.Weights, plan.Spins<<r.gambles
		}
	}
	switch {
	case action == "gamble":
		return r.gamble()
	case r.spinsLeft > 0:
		stops, multiplier := r.draw(&s, r.weights)
		r.cascade(&s, stops, multiplier)
		if r.spinsLeft--; r.spinsLeft > 0 {
			s.offered = []string{"spin"}
		}
	case r.bought:
		r.cascade(&s, r.BuyStops, 1)
		s.offered = r.choices()
	default:
		if stops, multiplier := r.draw(&s, r.BaseWeights); r.cascade(&s, stops, multiplier) {
			s.offered = r.choices()
		}
	}
	s.paid = s.uncapped
	if room := r.MaxWinX*r.UnitsPerStake - r.won; s.paid >= room {
		s.paid, s.offered, r.spinsLeft = room, nil, 0
	}
	r.won += s.paid
	return s
}

// compare checks a step's win, its next actions and its presentation against the model.
func (r *stormRound) compare(t *testing.T, want stormStep, stakeMinor int64, out *gamelogic.Outcome) {
	t.Helper()
	var p struct {
		shown
		SpinsLeft    int  `json:"free_spins_left"`
		LimitReached bool `json:"limit_reached"`
	}
	if err := json.Unmarshal(out.Presentation, &p); err != nil {
		t.Fatalf("presentation %s: %v", out.Presentation, err)
	}
	got := stormStep{draws: want.draws, grids: [][][]string{p.Grid}, paid: p.Win, offered: slices.Concat(out.NextActions)}
	for _, fall := range p.Falls {
		got.grids = append(got.grids, fall.Grid)
	}
	for _, win := range p.Wins {
		got.uncapped += win.Win
	}
	if !reflect.DeepEqual(got, want) || p.SpinsLeft != r.spinsLeft || p.LimitReached != (r.won == r.MaxWinX*r.UnitsPerStake) {
		t.Fatalf("the module shows %s and offers %v, want %+v with %d spins left", out.Presentation, out.NextActions, want, r.spinsLeft)
	}
	scaled, unit := want.paid*stakeMinor, r.UnitsPerStake
	if out.WinMinor != scaled/unit || out.WinFraction != scaled%unit*(gamelogic.FractionsPerMinor/unit) {
		t.Fatalf("%d units at a stake of %d pay %d and %d fractions", want.paid, stakeMinor, out.WinMinor, out.WinFraction)
	}
}

func TestStormPeak_FollowsItsPublishedRules(t *testing.T) {
	game := stormPeak(t)
	module, _ := loadModule(t, game)
	var sheet struct{ Design stormDesign }
	if err := json.Unmarshal(game.Par, &sheet); err != nil {
		t.Fatal(err)
	}
	random, seen := rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	for i := range tier.Size(3000, 100_000) {
		model := stormRound{stormDesign: &sheet.Design, random: random, bought: i%10 == 0}
		step := gamelogic.Step{Mode: "base", StakeMinor: 1 + random.Int64N(500)}
		if model.bought {
			step.Mode = "buy"
		}
		for offered := []string{"spin"}; len(offered) > 0; {
			step.Action = offered[random.IntN(len(offered))]
			want := model.play(step.Action)
			step.Draws = gamelogic.NewScriptedDraws(want.draws)
			out, err := module.Play(t.Context(), step)
			if err != nil {
				t.Fatalf("round %d, %s: %v", i, step.Action, err)
			}
			model.compare(t, want, step.StakeMinor, &out)
			step.AddWin(out.WinMinor, out.WinFraction)
			step.State, offered = out.State, want.offered
			seen[step.Mode+" "+step.Action] = true
			seen["capped win"] = seen["capped win"] || want.paid < want.uncapped
			seen["last gamble"] = seen["last gamble"] || model.gambles == model.Gambles
		}
	}
	for _, event := range []string{"base squall", "base drizzle", "base tempest", "base gamble", "buy gamble", "capped win", "last gamble"} {
		if !seen[event] {
			t.Errorf("no round had a %s", event)
		}
	}
}

// The gate compares the calculated figures with a simulation of the module. The default
// margin would take 36 times as many rounds.
func TestLong_StormPeakPassesTheGate(t *testing.T) {
	tier.Long(t)
	game := stormPeak(t)
	report, err := gate.Check(t.Context(), gate.Config{Wasm: game.Wasm, PAR: game.Par, MarginRTP: "0.03", Rounds: 50_000, MaxRounds: gate.UnlimitedRounds, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if report.Verdict != gate.Pass {
		t.Fatalf("verdict %s: %+v %+v", report.Verdict, report.Failures(), report.Open())
	}
	for _, mode := range report.Modes {
		if len(mode.Strategies()) < 8 {
			t.Errorf("mode %s: %d strategies were compared, want the 8 other ways to play", mode.Mode, len(mode.Strategies()))
		}
	}
}

func TestStormPeak_InvalidDesignsAreRejected(t *testing.T) {
	design, err := os.ReadFile("storm-peak/design.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, want string }{
		{`"gambles"`, `"gamble"`, "unknown field"},
		{`"base_weights": [`, `"base_weights": [1`, "with a sum of 100000"},
		{`"spins": 8`, `"spins": 0`, "at least one spin"},
		{`"scatters": 4`, `"scatters": 6`, "buy_stops must start the feature"},
	} {
		_, err := par.Generate(bytes.Replace(design, []byte(c.from), []byte(c.to), 1))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.to, err, c.want)
		}
	}
}
