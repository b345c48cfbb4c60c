package proof_test

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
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
