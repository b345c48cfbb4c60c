package gate_test

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The state holds the screen, so each sample of openings ends early at its limit of situations. Every
// pick pays one or three stakes on a draw of its own, so the best of a few tries looks too good.
func TestLongCheck_FairPicksAfterManyScreensPass(t *testing.T) {
	tier.Long(t)
	const divide = 0x6e
	var digits [][]byte
	for place := int32(1); place < 10_000; place *= 10 {
		digits = append(digits, remainder(tiny.Join(tiny.Kept(), tiny.I32(place), []byte{divide}), 10))
	}
	prize := tiny.If(tiny.Draw(2), pays(3), pays(1))
	pick := tiny.Join(uncountable, picked(prize, tiny.Join(uncountable, prize)))
	x := threePicks(showing(hides(tiny.Draw(10_000)), `{"reels":"####"}`, digits...), pick, fair)
	change := x.change
	x.change = func(g *tiny.Game) { change(g); g.Manifest.Modes[0].MaxWinX = 800 }
	r := x.check(t)
	if r.Verdict != gate.Pass {
		t.Errorf("the verdict is %s: %+v and %+v", r.Verdict, r.Failures(), r.Open())
	}
	wantBestPlay(t, r, 0.9)
}
