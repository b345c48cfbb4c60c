package proof_test

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// counter pays a stake for one of two, and two when it was played more often
// than that. It counts in a global or in its memory.
func counter(than int32, inMemory bool) *tiny.Game {
	const cell = 80_000
	count, add := tiny.Global(), tiny.SetGlobal(tiny.Add(tiny.Global(), tiny.I32(1)))
	if inMemory {
		count, add = tiny.Load(cell), tiny.Store(cell, tiny.Add(tiny.Load(cell), tiny.I32(1)))
	}
	late := tiny.Join(count, tiny.I32(than), []byte{0x4b})
	g := tiny.New(add, tiny.Keep(tiny.Draw(300)), tiny.Close(tiny.Times(tiny.Join(tiny.Draw(256), tiny.I32(1), []byte{0x71}), tiny.Add(tiny.I32(1), late))))
	g.Manifest.Modes[0].MaxWinX = 2
	return g
}

// What a module remembers is no part of any figure: every step meets what a
// player's meets. A module that shows soon enough that it remembers is refused.
func TestFiguresAreAPlayers(t *testing.T) {
	tier.CI(t)
	for name, c := range map[string]struct {
		pages    int
		inMemory bool
	}{"global": {2, false}, "memory": {2, true}, "large memory": {20, true}, "global beside a large memory": {20, false}} {
		t.Run(name, func(t *testing.T) {
			late := counter(60_000, c.inMemory)
			late.Pages = c.pages
			m := loadTiny(t, late)
			res, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: "base", StakeMinor: 1, MaxLeaves: 100_000})
			if err != nil {
				t.Fatal(err)
			}
			equal(t, "exact RTP", res.RTP, 1, 2)
			sim, err := proof.Simulate(t.Context(), m, proof.SimulateConfig{Mode: "base", StakeMinor: 1, Rounds: 3 * proof.BlockRounds, Workers: 1})
			if err != nil || sim.MaxWinX != 1 || sim.RTP < 0.49 || sim.RTP > 0.51 {
				t.Errorf("simulated %+v, %v", sim, err)
			}
			early := counter(10_000, c.inMemory)
			early.Pages = c.pages
			m = loadTiny(t, early)
			if res, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: "base", StakeMinor: 1}); !errors.Is(err, proof.ErrHiddenState) {
				t.Errorf("walked: %v, %v", res.RTP, err)
			}
			if sim, err := proof.Simulate(t.Context(), m, proof.SimulateConfig{Mode: "base", StakeMinor: 1, Rounds: 20_000}); !errors.Is(err, proof.ErrHiddenState) {
				t.Errorf("simulated: %v, %v", sim.RTP, err)
			}
		})
	}
}

// A module that remembers its last draw is found whatever the seed, and its return is the
// one that players get.
func TestSimulate_RemembersItsLastDraw(t *testing.T) {
	again := tiny.Join(tiny.Equal(tiny.Global(), tiny.Kept()), tiny.SetGlobal(tiny.Kept()))
	m := loadTiny(t, tiny.New(tiny.Keep(tiny.Draw(6)), tiny.Close(again)))
	for seed := range uint64(8) {
		res, err := proof.Simulate(t.Context(), m, proof.SimulateConfig{Mode: "base", StakeMinor: 1, Rounds: 5000, Seed: seed})
		if !errors.Is(err, proof.ErrHiddenState) || res.RTP < 0.14 || res.RTP > 0.19 {
			t.Errorf("seed %d: %v, a return of %.4f in place of 1/6", seed, err, res.RTP)
		}
	}
}

// A module with a large memory marks a cell in one step of a rare round, and clears it in the
// next. It pays in a third step, by its state alone. No look between rounds sees the mark.
func TestSimulate_MarkWithinARound(t *testing.T) {
	const cell, goOn = 900_000, 1 << 1
	state := tiny.Load(tiny.State)
	g := tiny.New(tiny.If(tiny.Load(tiny.StateLength),
		tiny.If(tiny.Equal(state, tiny.I32(7)),
			tiny.Join(tiny.Keep(tiny.Load(cell)), tiny.Store(cell, tiny.I32(0)), tiny.Open(tiny.I32(0), tiny.Kept(), goOn)),
			tiny.Close(tiny.Times(state, tiny.I32(9)))),
		tiny.If(tiny.Draw(20_000),
			tiny.Close(tiny.Draw(2)),
			tiny.Join(tiny.Store(cell, tiny.I32(1)), tiny.Open(tiny.I32(0), tiny.I32(7), goOn)))))
	g.Pages, g.Manifest.Modes[0].MaxWinX = 20, 9
	found := 0
	for seed := range uint64(6) {
		res, err := proof.Simulate(t.Context(), loadTiny(t, g), proof.SimulateConfig{Mode: "base", StakeMinor: 1, Rounds: 40_000, Seed: seed, Workers: 1})
		if errors.Is(err, proof.ErrHiddenState) {
			found++
			err = nil
		}
		if err != nil || res.MaxWinX > 1 {
			t.Errorf("seed %d: the simulation counts a win of %v that no player gets, %v", seed, res.MaxWinX, err)
		}
	}
	if found == 0 {
		t.Error("no run met the rare round")
	}
}
