package gate_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

func named(t *testing.T, r *gate.Report, name string) gate.Result {
	t.Helper()
	i := slices.IndexFunc(r.Checks, func(c gate.Result) bool { return c.Name == name })
	if i < 0 {
		t.Fatalf("no check is named %s: %+v", name, r.Checks)
	}
	return r.Checks[i]
}

// burn is a statement that uses fuel in proportion to n. It changes tiny.Kept.
func burn(n []byte) []byte {
	return tiny.Join(tiny.Keep(n), []byte{0x03, 0x40}, tiny.Keep(tiny.Add(tiny.Kept(), tiny.I32(-1))), tiny.Kept(), tiny.I32(0), []byte{0x4a, 0x0d, 0, 0x0b})
}

func TestCheck_FindsTheEnginesFaultInARareStep(t *testing.T) {
	t.Parallel()
	// One of five bonuses is affected, and they all use the same fuel.
	bonus := func(wrong int32) []byte {
		return tiny.Close(tiny.Times(tiny.Equal(tiny.Draw(5), tiny.I32(3)), tiny.I32(wrong)))
	}
	rarely := func(n int32, step []byte) []byte { return tiny.If(tiny.Draw(n), coinToss, step) }
	sampled := func(play []byte) trial {
		return trial{play: play, config: func(c *gate.Config) { c.Rounds, c.MaxLeaves, c.MarginRTP = 200_000, 1, "0.05" }}
	}
	for name, c := range map[string]struct {
		game func(wrong int32) trial
		says string
	}{
		"simulated": {func(wrong int32) trial { return sampled(rarely(10_000, bonus(wrong))) }, "instead of 0"},
		"only enumerated": {func(wrong int32) trial {
			return trial{play: tiny.If(tiny.Draw(200_000), pays(0), bonus(wrong))}
		}, "instead of 0"},
		"among more paths than can be compared": {func(wrong int32) trial {
			return sampled(tiny.Join(burn(tiny.Draw(1000)), rarely(5000, bonus(wrong))))
		}, "instead of 0"},
		"after a move that is not declared": {func(wrong int32) trial {
			x := threePicks(tiny.Join(screen, hides(tiny.I32(0))), tiny.If(tiny.Load(tiny.Choice), rarely(2000, bonus(wrong)), coinToss), "")
			x.play = tiny.If(tiny.Load(tiny.StateLength), x.play, tiny.Join(screen, hides(tiny.I32(0))))
			change := x.change
			x.change = func(g *tiny.Game) { change(g); declares("0.5", 1)(g); g.Manifest.Modes[0].HitFrequency = "0.5" }
			return x
		}, "choice"},
		"an incident": {func(wrong int32) trial { return sampled(rarely(10_000, bonus(2*wrong))) }, "ends with bad_output, but in the interpreter it pays 0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := gate.CheckMiscompiled(t.Context(), c.game(1).settings(t), c.game(0).settings(t).Wasm)
			if err != nil {
				t.Fatal(err)
			}
			got := named(t, r, "interpreter")
			if !r.EngineFailed() || r.Verdict != gate.Fail || !strings.Contains(got.Detail, c.says) || !strings.HasSuffix(got.Repeat, ".3") && !strings.HasSuffix(got.Repeat, ".3'") {
				t.Errorf("%s: %+v", r.Verdict, got)
			}
			reportsSay(t, r, "the game engine is at fault, not the module")
		})
	}
}

func TestCheck_SaysWhichPathsWereCompared(t *testing.T) {
	t.Parallel()
	for paths, says := range map[int32]string{20: "they cover every path", 3000: "and the others were not compared"} {
		r := trial{play: tiny.Join(burn(tiny.Draw(paths)), coinToss)}.check(t)
		if got := named(t, r, "interpreter"); !r.Passed() || r.EngineFailed() || !strings.Contains(got.Detail, says) {
			t.Errorf("%s with %d paths: %+v", r.Verdict, paths, got)
		}
	}
}

func TestCheck_ResumesACheckpointWithoutPaths(t *testing.T) {
	t.Parallel()
	cfg := trial{play: coinToss}.settings(t)
	cfg.Rounds, cfg.Workers = proof.BlockRounds+1000, 1
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first := cfg
	first.Checkpoint = func(state []byte) { cfg.Resume = state }
	first.Progress = func(s gate.Stage, done, _ uint64) {
		if s == gate.StageSimulate && done > 0 {
			cancel()
		}
	}
	_, err := gate.CheckBriefly(ctx, first)
	if !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if cfg.Resume, err = gate.WithoutPaths(cfg, cfg.Resume); err != nil {
		t.Fatal(err)
	}
	r := run(t, cfg)
	if got := named(t, r, "interpreter"); !r.Passed() || got.Verdict != gate.Warn || !strings.Contains(got.Detail, "older release") {
		t.Errorf("%s: %+v", r.Verdict, got)
	}
}
