package proof_test

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Trees of every form are counted, whatever the path of zeros looks like and
// however many workers share them.
func TestExact_Forms(t *testing.T) {
	tier.CI(t)
	// throws goes on until a coin shows 1, at most 100 times.
	throws := tiny.Join(tiny.I32(100), []byte{0x21, 1, 0x03, 0x40}, tiny.Draw(2), []byte{0x45, 0x04, 0x40}, // loop; if the coin shows 0
		tiny.Keep(tiny.Add(tiny.Kept(), tiny.I32(-1))), tiny.Kept(), []byte{0x0d, 1, 0x0b, 0x0b}, tiny.Close(tiny.Equal(tiny.Kept(), tiny.I32(100))))
	wide := func(at int32) []byte {
		return tiny.Join(tiny.Keep(tiny.Draw(3000)), tiny.If(tiny.Equal(tiny.Kept(), tiny.I32(at)),
			tiny.Close(tiny.Equal(tiny.Draw(60_000), tiny.I32(7))), tiny.Close(tiny.Join(tiny.Kept(), tiny.I32(1), []byte{0x71}))))
	}
	for name, c := range map[string]struct {
		play   []byte
		leaves uint64
		num    int64
		den    int64
	}{
		"wide behind 0":             {wide(0), 62_999, 1500*60_000 + 1, 3000 * 60_000},
		"wide behind the last":      {wide(2999), 62_999, 1499*60_000 + 1, 3000 * 60_000},
		"long paths":                {throws, 101, 1, 2},
		"one wide draw":             {tiny.Close(tiny.Equal(tiny.Draw(50_000), tiny.I32(7))), 50_000, 1, 50_000},
		"wide behind two of one":    {tiny.Join(tiny.Keep(tiny.Draw(1)), tiny.Keep(tiny.Draw(1)), tiny.Close(tiny.Equal(tiny.Draw(50_000), tiny.I32(7)))), 50_000, 1, 50_000},
		"no draw":                   {tiny.Close(tiny.I32(1)), 1, 1, 1},
		"narrow, then wide, narrow": {tiny.Join(tiny.Keep(tiny.Draw(2)), tiny.Keep(tiny.Add(tiny.Kept(), tiny.Draw(9999))), tiny.Close(tiny.Times(tiny.Draw(2), tiny.Equal(tiny.Kept(), tiny.I32(0))))), 39_996, 1, 39_996},
	} {
		t.Run(name, func(t *testing.T) {
			g := tiny.New(c.play)
			g.Manifest.MaxDraws = 101
			m := loadTiny(t, g)
			for _, workers := range []int{1, 4} {
				res, err := proof.Exact(t.Context(), m, proof.ExactConfig{Mode: "base", StakeMinor: 1, MaxLeaves: 100_000, Workers: workers})
				if err != nil || res.Leaves != c.leaves {
					t.Fatalf("%d workers: %d leaves, want %d, %v", workers, res.Leaves, c.leaves, err)
				}
				equal(t, "RTP", res.RTP, c.num, c.den)
			}
		})
	}
}

// A round whose steps add up to more than the declared maximum is no cycle.
func TestExact_GreatestWin(t *testing.T) {
	// The first step pays 10 of the 10 declared, the second pays 10 more: too
	// rarely to be met before the walk.
	rare := tiny.If(tiny.Equal(tiny.Draw(60_000), tiny.I32(7)), tiny.Equal(tiny.Draw(60_000), tiny.I32(7)), tiny.I32(0))
	twice := tiny.If(tiny.Load(tiny.StateLength), tiny.Close(tiny.I32(10)), tiny.If(rare, tiny.Open(tiny.I32(10), tiny.I32(7), 1<<2), tiny.Close(tiny.I32(0))))
	// A state comes back without paying, and a stake is paid on the way out.
	comesBack := tiny.If(tiny.Draw(2), tiny.Open(tiny.I32(0), tiny.I32(7), 1<<1), tiny.Close(tiny.I32(1)))
	for name, c := range map[string]struct {
		play []byte
		most int64
	}{"a sum above the maximum": {twice, 20}, "a cycle that pays nothing": {comesBack, 1}} {
		t.Run(name, func(t *testing.T) {
			res, err := proof.Exact(t.Context(), loadTiny(t, tiny.New(c.play)), proof.ExactConfig{Mode: "base", StakeMinor: 1})
			if err != nil {
				t.Fatal(err)
			}
			equal(t, "greatest win", res.MaxWinX, c.most, 1)
			equal(t, "greatest of any choice", res.MaxWinAnyX, c.most, 1)
		})
	}
}

// BenchmarkExact walks as many leaves behind one wide draw as behind two narrow ones.
func BenchmarkExact(b *testing.B) {
	for name, play := range map[string][]byte{
		"one of 40000": tiny.Close(tiny.Equal(tiny.Draw(40_000), tiny.I32(7))),
		"two of 200":   tiny.Close(tiny.Equal(tiny.Add(tiny.Times(tiny.Draw(200), tiny.I32(200)), tiny.Draw(200)), tiny.I32(7))),
	} {
		b.Run(name, func(b *testing.B) {
			m := loadTiny(b, tiny.New(play))
			for b.Loop() {
				if res, err := proof.Exact(b.Context(), m, proof.ExactConfig{Mode: "base", StakeMinor: 1}); err != nil || res.Leaves != 40_000 {
					b.Fatal(res.Leaves, err)
				}
			}
		})
	}
}
