package proof_test

import (
	"errors"
	"math/big"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// onePick opens in the given state, and then offers one pick.
func onePick(state []byte, choices uint32) *tiny.Game {
	g := tiny.New(tiny.If(tiny.Load(tiny.StateLength), tiny.Close(tiny.Draw(2)), tiny.Open(tiny.I32(0), state, 1<<2)))
	g.Manifest.Actions[1].Choices = choices
	return g
}

func TestExact_RefusesTooManyMoves(t *testing.T) {
	m := loadTiny(t, onePick(tiny.Draw(400), 4096))
	if res, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: "base", StakeMinor: 1}); !errors.Is(err, proof.ErrTooLarge) || res.States > 200 {
		t.Errorf("it ended with %d states: %v", res.States, err)
	}
}

func TestExact_SizeOfAnAbandonedWalkIgnoresWorkers(t *testing.T) {
	tier.CI(t)
	m := loadTiny(t, onePick(tiny.Draw(300_000), 0))
	var sizes [2]proof.Size
	for i, workers := range []int{1, 3} {
		res, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: "base", StakeMinor: 1, MaxStates: 30_000, Workers: workers})
		if sizes[i] = res.Size; !errors.Is(err, proof.ErrTooLarge) {
			t.Fatal(err)
		}
	}
	if sizes[0] != sizes[1] {
		t.Errorf("the sizes differ: %+v", sizes)
	}
}

// Each of 500 steps has 10,000 leaves, so a walk would reach its limit only after 100 of them.
func TestSolveFrom_DoesNotStartAHopelessWalk(t *testing.T) {
	state := tiny.Load(tiny.State)
	step := tiny.If(tiny.Equal(state, tiny.I32(500)), tiny.Close(tiny.I32(1)), tiny.Open(tiny.I32(0), tiny.Add(state, tiny.I32(1)), 1<<2))
	m := loadTiny(t, tiny.New(tiny.Keep(tiny.Draw(10_000)), step))
	var walked uint64
	cfg := proof.ExactConfig{Mode: "base", StakeMinor: 1, MaxLeaves: 1_000_000, Progress: func(done, _ uint64) { walked = done }}
	start := proof.Situation{Offered: []string{"pick"}, States: map[string]*big.Rat{"\x00\x00\x00\x00": big.NewRat(1, 1)}}
	if _, err := proof.SolveFrom(t.Context(), m, cfg, []proof.Start{{Situation: start}}); !errors.Is(err, proof.ErrTooLarge) || walked > 0 {
		t.Errorf("it ended after %d leaves: %v", walked, err)
	}
}
