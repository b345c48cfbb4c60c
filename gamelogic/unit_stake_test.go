package gamelogic_test

import (
	"encoding/binary"
	"errors"
	"math"
	"math/big"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
)

const stakeAt, winAt = 16, 16384

// unitGame pays the units that it draws, and saves the stake that it received as its state. Its
// strategy traps at any other stake than the unit.
func unitGame(unit int64) *tiny.Game {
	g := tiny.New(tiny.Open(tiny.I32(0), tiny.Load(stakeAt), 1<<1|1<<2), tiny.Store(winAt, tiny.Draw(math.MaxInt32)))
	g.Advise = tiny.If(tiny.Equal(tiny.Load(stakeAt), tiny.I32(int32(unit))), tiny.I32(2), tiny.Trap())
	g.Manifest.UnitStake, g.Manifest.StakeMultipleMinor, g.Manifest.Modes[0].CostX100 = unit, 0, 125
	return g
}

func TestUnitStake_ScalesExactly(t *testing.T) {
	for _, unit := range []int64{1, 9, 30, 88, 100, 243, 1_000_000} {
		m := load(t, unitGame(unit).Build())
		for _, stakeMinor := range []int64{1, 10, unit, math.MaxInt64 / 125} {
			at := gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: stakeMinor}
			play := func(units int64) (gamelogic.Outcome, error) {
				at.Draws = gamelogic.NewScriptedDraws([]uint32{uint32(units)})
				return m.Play(t.Context(), at)
			}
			left := 10 * unit
			for _, units := range []int64{0, 7, left - 8, 1} {
				for _, tooMany := range []int64{left + 1, math.MaxInt32 - 1} {
					if _, err := play(tooMany); gamelogic.IncidentKind(err) != gamelogic.KindBadOutput {
						t.Fatalf("unit %d, stake %d: a win of %d with %d left returned %v", unit, stakeMinor, tooMany, left, err)
					}
				}
				out, err := play(units)
				want := new(big.Rat).Mul(big.NewRat(units, unit), big.NewRat(stakeMinor, 1))
				if err != nil || gamelogic.ExactAmount(out.WinMinor, out.WinFraction).Cmp(want) != 0 || int64(binary.LittleEndian.Uint32(out.State)) != unit {
					t.Fatalf("unit %d, stake %d: got %+v, %v; want a win of %s", unit, stakeMinor, out, err, want)
				}
				at.State, left = out.State, left-units
				at.AddWin(out.WinMinor, out.WinFraction)
				if _, _, err := m.Advise(t.Context(), at, out.NextActions); err != nil {
					t.Fatal(err)
				}
			}
			if at.WonMinor != 10*stakeMinor || at.WonFraction != 0 {
				t.Errorf("unit %d: the maximum win is %+v", unit, at)
			}
		}
	}
}

func TestUnitStake_Manifest(t *testing.T) {
	restricted := unitGame(100)
	restricted.Manifest.StakeMultipleMinor = 10
	for _, g := range []*tiny.Game{unitGame(0), unitGame(-1), unitGame(23), unitGame(gamelogic.FractionsPerMinor), restricted} {
		if _, err := tryLoad(t, g.Build()); !errors.Is(err, gamelogic.ErrRefusedModule) {
			t.Errorf("loading %+v returned %v", g.Manifest, err)
		}
	}
	if got := unitGame(30).Manifest.WholeStakeMinor(); got != 60 {
		t.Errorf("30 lines with an ante of 1.25 are whole at %d, want 60", got)
	}
}
