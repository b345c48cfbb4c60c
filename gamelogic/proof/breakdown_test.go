package proof_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// showing is a game that pays one stake in every round, whatever it shows.
type showing struct {
	reels
	shown func(draw uint64) string
}

func (g showing) Play(_ context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	if err := s.Draws.Claim(g.Digest()); err != nil {
		return gamelogic.Outcome{}, err
	}
	n, err := s.Draws.Draw64(1 << 20)
	return gamelogic.Outcome{Closed: true, WinMinor: s.StakeMinor, Presentation: []byte(g.shown(n))}, err
}

func (g showing) Replay(ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error) {
	return g.Play(ctx, s)
}

func simulatedParts(t *testing.T, g gamelogic.Game, cfg proof.SimulateConfig) *breakdown.Parts {
	t.Helper()
	cfg.Mode, cfg.StakeMinor, cfg.Breakdown = "base", 100, true
	res, err := proof.Simulate(t.Context(), g, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return res.Breakdown
}

func TestBreakdown_ReadsOnlyTheListOfWins(t *testing.T) {
	const none = "[{base 1 1}] [] 1"
	for shown, want := range map[string]string{
		``:                                none,
		`not JSON`:                        none,
		`{"wins":[{"symbol":"a","win":"5`: none,
		`{"falls":[{"wins":[{"symbol":"a","win":"50"}]}],"note":"\"wins\":[{"}`:            none,
		`{"wins":[{"symbol":"a","win":"-5"},{"win":"5"},{"symbol":{},"win":5},7,[]]}`:      none,
		` { "wins" : [ { "symbol" : 7 , "count" : 3 , "win" : 25 } ] , "feature" : "x" } `: "[{x 1 1}] [{7 3 0.25 1 0 0}] 0.75",
		`{"lines":[{"symbol":"\u00e9]","win":"50"},{"symbol":"é]","win":"100"}]}`:          "[{base 1 1}] [{é] 0 1.5 2 0 0}] -0.5",
		`{"lines":10,"wins":[],"scatters":3,"scatter_win":"100"}`:                          "[{base 1 1}] [{scatter 3 1 1 0 0}] 0",
	} {
		b := simulatedParts(t, showing{shown: func(uint64) string { return shown }}, proof.SimulateConfig{Rounds: 10})
		if got := fmt.Sprint(b.Features, b.Symbols, b.Unattributed); got != want {
			t.Errorf("%s: %s, want %s", shown, got, want)
		}
	}
}

func TestBreakdown_TooManyNames(t *testing.T) {
	g := showing{shown: func(n uint64) string { return fmt.Sprintf(`{"feature":"%d","wins":[{"symbol":%d,"win":1}]}`, n, n) }}
	b := simulatedParts(t, g, proof.SimulateConfig{Rounds: 3000})
	if got := fmt.Sprint(b.Features, b.Symbols, b.Unattributed); got != "[{all 1 1}] [] 1" {
		t.Error(got)
	}
}

func TestBreakdown_DividesASymbolByKindAndFeature(t *testing.T) {
	const wins = `"wins":[{"symbol":"+1 fish","count":3,"win":"25"},{"kind":"collect","symbol":"+1 fish","count":3,"win":"75"}]`
	g := showing{shown: func(n uint64) string { return []string{`{` + wins + `}`, `{` + wins + `,"feature":"2 nets"}`}[n%2] }}
	b := simulatedParts(t, g, proof.SimulateConfig{Rounds: 64})
	if got := fmt.Sprint(b.Symbols, b.Unattributed); got != "[{+1 fish 3 1 2 0.75 1}] 0" {
		t.Error(got)
	}
	share := map[string]float64{b.Features[0].Feature: b.Features[0].RTP, b.Features[1].Feature: b.Features[1].RTP}
	part := func(kind, feature string, win float64) breakdown.SymbolFeature {
		return breakdown.SymbolFeature{Symbol: "+1 fish", Kind: kind, Feature: feature, RTP: win * share[feature], Hits: share[feature]}
	}
	want := []breakdown.SymbolFeature{part("", "2 nets", 0.25), part("", "base", 0.25), part("collect", "2 nets", 0.75), part("collect", "base", 0.75)}
	if !reflect.DeepEqual(b.SymbolFeatures, want) {
		t.Errorf("%+v, want %+v", b.SymbolFeatures, want)
	}
}

func TestBreakdown_KeepsSymbolsThatHaveTooManyFeatures(t *testing.T) {
	g := showing{shown: func(n uint64) string {
		return fmt.Sprintf(`{"feature":"%d","wins":[{"symbol":%d,"kind":"collect","win":100}]}`, n%64, n/64%64)
	}}
	b := simulatedParts(t, g, proof.SimulateConfig{Rounds: proof.BlockRounds + 100})
	if len(b.Features) != 64 || len(b.Symbols) != 64 || b.Unattributed != 0 || b.SymbolFeatures != nil || b.Symbols[0].CollectRTP != b.Symbols[0].RTP {
		t.Errorf("%+v", b)
	}
}

func TestBreakdown_ResumesACheckpointWithoutFeatures(t *testing.T) {
	g := showing{shown: func(uint64) string { return `{"wins":[{"symbol":"a","count":3,"win":50}]}` }}
	file := filepath.Join(t.TempDir(), "run.json")
	simulatedParts(t, g, proof.SimulateConfig{Rounds: proof.BlockRounds, Checkpoint: file})
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(string(text), `"Ebase3 a"`, `"3 a"`)), 0o600); err != nil {
		t.Fatal(err)
	}
	b := simulatedParts(t, g, proof.SimulateConfig{Rounds: proof.BlockRounds + 100, Checkpoint: file})
	if got := fmt.Sprint(b.Symbols, b.SymbolFeatures); got != "[{a 3 0.5 1 0 0}] []" {
		t.Error(got)
	}
}

func TestBreakdown_SurvivesACheckpoint(t *testing.T) {
	g := showing{shown: func(n uint64) string { return []string{`{"wins":[{"symbol":"a","win":1}]}`, `{"feature":"b"}`}[n%2] }}
	const rounds = proof.BlockRounds + 100
	want := simulatedParts(t, g, proof.SimulateConfig{Rounds: rounds})
	file := filepath.Join(t.TempDir(), "run.json")
	simulatedParts(t, g, proof.SimulateConfig{Rounds: rounds - 50, Checkpoint: file})
	for range 2 {
		if got := simulatedParts(t, g, proof.SimulateConfig{Rounds: rounds, Checkpoint: file}); !reflect.DeepEqual(got, want) || got.Rounds != rounds {
			t.Errorf("resumed: %+v, want %+v", got, want)
		}
	}
	if got := simulatedParts(t, g, proof.SimulateConfig{Rounds: 10, Checkpoint: file}); got.Rounds != 10 {
		t.Errorf("a shorter run: %+v", got)
	}
}

func TestBreakdown_ExactFollowsCyclesAndTheDeclaredStrategy(t *testing.T) {
	cycle := tiny.New(tiny.Keep(tiny.Draw(3)), tiny.If(tiny.Kept(), tiny.Open(tiny.Equal(tiny.Kept(), tiny.I32(1)), tiny.I32(7), 1<<1), tiny.Close(tiny.I32(0))))
	cycle.Manifest.Modes[0].MaxWinX = 1000
	second := doors()
	second.Advise = tiny.I32(1<<5 | 2)
	for want, g := range map[string]*tiny.Game{"[{bonus 0.667 0.667} {base 0.333 0.333}]": cycle, "[{bonus 0.900 0.100}]": second} {
		res, err := proof.Exact(t.Context(), loadTiny(t, g), proof.ExactConfig{Mode: "base", StakeMinor: 3, BreakdownLeaves: math.MaxUint64})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range res.Breakdown.Features {
			got = append(got, fmt.Sprintf("{%s %.3f %.3f}", f.Feature, f.RTP, f.Hits))
		}
		if rtp, _ := res.RTP.Float64(); fmt.Sprint(got) != want || res.Breakdown.Unattributed != rtp {
			t.Errorf("%+v, want %s", res.Breakdown, want)
		}
	}
}

// listing returns a game of two steps. The second has the given numbers of states and of draws, pays the
// stake, and lists the given number of symbols.
func listing(states, draws int32, symbols int) *tiny.Game {
	const out, stateLength = 16384, 24
	shown := []byte(`{"wins":[`)
	for i := range symbols {
		shown = fmt.Appendf(shown, `{"symbol":%d,"win":1},`, i)
	}
	shown = append(shown, `{}]}   `...)
	length := int32(len(shown) / 4 * 4)
	last := tiny.Join(tiny.Keep(tiny.Draw(draws)), tiny.Keep(tiny.Close(tiny.I32(1))), tiny.Store(out+20, tiny.I32(length)))
	for at := int32(0); at < length; at += 4 {
		last = append(last, tiny.Store(out+32+at, tiny.I32(int32(binary.LittleEndian.Uint32(shown[at:]))))...)
	}
	return tiny.New(tiny.If(tiny.Load(stateLength), tiny.Join(last, tiny.I32(32+length)), tiny.Open(tiny.I32(0), tiny.Draw(states), 1<<1)))
}

// The check limits the draw sequences of a breakdown, but its time and memory depend on what they show.
func TestBreakdown_ExactGivesUpOnLargePresentations(t *testing.T) {
	for name, c := range map[string]struct {
		game *tiny.Game
		want bool
	}{
		"small":               {listing(10, 100, 400), true},
		"many states":         {listing(1000, 1, 2), true},
		"too many rows":       {listing(100, 1, 400), false},
		"too much to be read": {listing(1, 4000, 400), false},
	} {
		for _, workers := range []int{1, 4} {
			cfg := proof.ExactConfig{Mode: "base", StakeMinor: 1, BreakdownLeaves: 100_000, Workers: workers}
			res, err := proof.Exact(t.Context(), loadTiny(t, c.game), cfg)
			if err != nil || res.RTP.RatString() != "1" {
				t.Fatalf("%s: RTP %v, %v", name, res.RTP, err)
			}
			if got := res.Breakdown != nil; got != c.want {
				t.Errorf("%s, %d workers: has a breakdown: %t", name, workers, got)
			} else if got && (res.Breakdown.RTP != 1 || res.Breakdown.Symbols[0].Hits != 1) {
				t.Errorf("%s, %d workers: %+v", name, workers, res.Breakdown)
			}
		}
	}
}
