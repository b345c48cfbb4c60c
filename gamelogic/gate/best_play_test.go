package gate_test

import (
	"crypto/sha256"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Each game returns 0.95 to a player who collects. One who looks at the card doubles a win 70 times
// in 100, and beats the house. The guess is too large to solve.
func TestCheck_FindsAnEdgeInRareAndUnequalWins(t *testing.T) {
	playsManyRounds(t)
	t.Parallel()
	const lower, higher, divide = 0x49, 0x4b, 0x6e
	amount := tiny.Join(held, tiny.I32(10), []byte{divide})
	guess := func(comparison byte) []byte {
		return tiny.If(tiny.Join(tiny.Draw(10), remainder(held, 10), []byte{comparison}), tiny.Close(tiny.Add(amount, amount)), pays(0))
	}
	pick := picked(tiny.Close(amount), tiny.Join(uncountable, tiny.If(above(tiny.Load(tiny.Choice), 1), guess(higher), guess(lower))))
	offers := func(stakes int32) []byte {
		return withReels(hides(tiny.Add(tiny.I32(10*stakes), tiny.Draw(10))), 3, remainder(tiny.Kept(), 10))
	}
	for name, c := range map[string]struct {
		oneIn, top  int32
		otherwise   []byte
		hit, margin string
	}{
		"a rare bonus": {400, 100, tiny.Close(below(tiny.Kept(), 281)), "0.7025", "0.02"},
		// The other wins offer the same actions, but their card is a 4, which gives no edge.
		"a rare situation": {400, 100, tiny.If(below(tiny.Kept(), 281), withReels(hides(tiny.I32(14)), 3, tiny.I32(4)), pays(0)), "0.7025", "0.02"},
		"a volatile slot":  {1000, 350, tiny.If(below(tiny.Kept(), 301), offers(2), pays(0)), "0.3010", "0.05"},
	} {
		spin := tiny.Join(tiny.Keep(tiny.Draw(c.oneIn)), tiny.If(tiny.Kept(), c.otherwise, offers(c.top)))
		play := tiny.If(tiny.Load(tiny.StateLength), tiny.If(above(amount, c.top), tiny.I32(-3), pick), spin)
		x := slot("0.9500", c.hit, 2*int64(c.top), play, `,"rtp_worst":"0.7","rtp_optimal":"0.95"`)
		change := x.change
		x.change = func(g *tiny.Game) {
			change(g)
			g.Manifest.UnitStake, g.Manifest.Actions[1].Choices = 1, 3
		}
		for seed := range uint64(tier.Soak(1, 10)) {
			x.config = func(cfg *gate.Config) { reduced(cfg); cfg.MarginRTP, cfg.Seed = c.margin, seed }
			t.Run(name, func(t *testing.T) {
				r := x.check(t)
				if f := r.Failures(); len(f) != 1 || !strings.Contains(f[0].Detail, `"card":`) {
					t.Errorf("the verdict is %s with %+v", r.Verdict, r.Modes[0].Strategies())
				}
			})
		}
	}
}

// The game returns 0.45 to a blind player and 0.9 to one who subtracts the digits that it shows.
func TestMeasure_BestPlay(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	opening := tiny.Join(tiny.Store(1000, tiny.Draw(3)), showing(hides(tiny.Draw(3)), `[#,"######",#]`, tiny.Load(1000),
		tiny.Draw(9), tiny.Draw(9), tiny.Draw(9), tiny.Draw(9), tiny.Draw(9), tiny.Draw(9), remainder(tiny.Add(tiny.Load(1000), tiny.Kept()), 3)))
	x := boxes(opening, nil, "")
	for name, c := range map[string]struct {
		declared string
		rounds   uint64
		budget   time.Duration
		want     float64
	}{
		"a placeholder in the manifest": {"0.96", gate.UnlimitedRounds, 0, 0.9},
		"few rounds":                    {"0.45", 10_000, 0, 0.9},
		"a spent budget":                {"0.45", gate.UnlimitedRounds, 40 * time.Second, 0},
	} {
		g := tiny.New(x.play)
		x.change(g)
		g.Manifest.Modes[0].RTP, g.Manifest.Modes[0].CostX100 = c.declared, 200
		cfg, clock := gate.Config{Rounds: 10_000, MaxRounds: c.rounds, MarginRTP: "0.02", Budget: c.budget}, time.Duration(0)
		cfg.CPUTime = func() time.Duration { clock += time.Second; return clock }
		measured, err := gate.Measure(t.Context(), loaded(t, g.Build()), []string{"base"}, cfg)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := strconv.ParseFloat(measured[0].Figures.RTPOptimal, 64); math.Abs(got-c.want) > 0.05 {
			t.Errorf("with %s, rtp_optimal is %g, want %g", name, got, c.want)
		}
	}
}

func loaded(t *testing.T, wasm []byte) *gamelogic.Module {
	t.Helper()
	host, err := gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{sha256.Sum256(wasm)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = host.Close() })
	m, err := host.Load(t.Context(), wasm)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// playsManyRounds keeps a statistical test out of the race step, where it would take many minutes.
// TestCheck_ResumesWhileSolvingAndSampling runs the same workers there.
func playsManyRounds(t *testing.T) {
	t.Helper()
	if tier.CI(t); testing.Short() {
		t.Skip("plays millions of rounds")
	}
}
