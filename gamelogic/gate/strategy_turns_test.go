package gate_test

import (
	"crypto/sha256"
	"encoding/json"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// modeProgress is part of a mode's checkpoint.
type modeProgress struct {
	Simulation struct{ Done bool }
	Comparison struct {
		Bound struct {
			Turns, Leaves uint64
			Sampling      struct{ Waits bool }
			Verdict       gate.Verdict
		}
	}
}

// progressOf checks a game that must pass, and returns the state of its mode after each unit of work.
func progressOf(t *testing.T, cfg gate.Config) (states []modeProgress) {
	t.Helper()
	var clock time.Duration
	cfg.CPUTime = func() time.Duration { clock += time.Minute; return clock }
	cfg.Checkpoint = func(state []byte) {
		var saved struct{ Modes []modeProgress }
		if err := json.Unmarshal(state[sha256.Size:], &saved); err != nil {
			t.Error(err)
		}
		states = append(states, saved.Modes...)
	}
	if r := run(t, cfg); !r.Passed() {
		t.Fatalf("%s: %+v", r.Verdict, r.Checks)
	}
	return states
}

func TestCheck_SolvesASituationOnce(t *testing.T) {
	t.Parallel()
	x := threePicks(tiny.Join(uncountable, hides(tiny.I32(0))), tiny.If(tiny.Draw(2), pays(3), pays(1)), fair)
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.Modes[0].MaxWinX = 200 }
	states := progressOf(t, x.settings(t))
	if b := states[len(states)-1].Comparison.Bound; b.Turns < 3 || b.Leaves != 6 {
		t.Errorf("%d turns enumerated %d leaves, want several turns and the 6 leaves of three picks", b.Turns, b.Leaves)
	}
}

func TestCheck_SampledMovesWaitForTheDeclaredRTP(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	cfg := threePicks(hides(tiny.I32(0)), tiny.Join(uncountable, pays(2)), fair).settings(t)
	cfg.Rounds = 4 * proof.BlockRounds
	waited := false
	for _, s := range progressOf(t, cfg) {
		b := s.Comparison.Bound
		if waited = waited || b.Sampling.Waits; b.Verdict != "" && !s.Simulation.Done {
			t.Fatalf("the bound is %s before the declared RTP is known", b.Verdict)
		}
	}
	if !waited {
		t.Error("the bound never waited")
	}
}
