package games_test

import (
	"math"
	"os"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/games/par"
)

// checkBreakdown checks that the parts add up, and compares those of Lantern Ways with the ones that par calculates.
func checkBreakdown(t *testing.T, id, mode string, got *proof.ExactResult) {
	t.Helper()
	near := func(what any, got, want float64) {
		t.Helper()
		if math.Abs(got-want) > 1e-12 {
			t.Errorf("%v: %.15f, want %.15f", what, got, want)
		}
	}
	b, features, symbols := got.Breakdown, 0.0, got.Breakdown.Unattributed
	for _, f := range b.Features {
		features += f.RTP
	}
	for _, s := range b.Symbols {
		symbols += s.RTP
	}
	rtp, _ := got.RTP.Float64()
	near("features", features, rtp)
	near("symbols", symbols, rtp)
	if id != "lantern-ways" {
		return
	}
	text, err := os.ReadFile("lantern-ways/design.json")
	if err != nil {
		t.Fatal(err)
	}
	d, err := par.ParseWays(text)
	if err != nil {
		t.Fatal(err)
	}
	want, cost := d.Parts(0, mode), map[string]float64{"base": 1, "ante": 1.6}[mode]
	if len(b.Symbols) != len(want) || b.Unattributed != 0 {
		t.Errorf("%d parts and %g not attributed, want %d and 0", len(b.Symbols), b.Unattributed, len(want))
	}
	for _, s := range b.Symbols {
		part := par.Part{Symbol: s.Symbol, Count: int(s.Count)}
		near(part, s.RTP, want[part].WinX/cost)
		near(part, s.Hits, want[part].Hits)
	}
}
