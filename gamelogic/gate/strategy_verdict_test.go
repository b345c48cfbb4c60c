package gate

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

// With a margin of 0.1, a strategy must be shown to gain at most 0.1 over a declared RTP of 0.96.
func TestStrategyVerdict_SecondLook(t *testing.T) {
	j := strategyJob{
		c: &checker{margin: 0.1, cfg: Config{MaxRounds: 1e9}},
		s: &modeState{mode: gamelogic.Mode{RTP: "0.96", CostX100: 6000, MaxWinX: 5000}},
	}
	type estimate struct{ gain, se float64 }
	unlucky := estimate{0.071, 0.015}
	for name, test := range map[string]struct {
		looks []estimate
		want  Verdict
	}{
		"it passes at once":          {[]estimate{{0.04, 0.015}}, Pass},
		"one unlucky sample":         {[]estimate{unlucky}, ""},
		"the luck evens out":         {[]estimate{unlucky, {0.018, 0.0075}}, Pass},
		"it needs stronger evidence": {[]estimate{unlucky, {0.06, 0.01}}, ""},
		"it stays near the limit":    {[]estimate{unlucky, {0.065, 0.0075}}, Unproved},
	} {
		k, got := &candidate{}, Verdict("")
		for i, look := range test.looks {
			k.Batches = 400 << (2 * i)
			n := float64(k.Batches)
			se := look.se / (1 + 7/n)
			k.Rounds, k.Sum, k.Square = 64*k.Batches, n*look.gain, n*(se*se*(n-1)+look.gain*look.gain)
			got = j.verdict(k)
		}
		if got != test.want {
			t.Errorf("%s: the verdict is %q, want %q", name, got, test.want)
		}
	}
}

func TestStrategy_BoundsNarrowASampleButHideNoContradiction(t *testing.T) {
	for sample, want := range map[[3]float64][3]float64{
		{0.90, 0.98, 1.06}: {0.94, 0.96, 0.96},
		{0.97, 0.98, 0.99}: {0.97, 0.98, 0.99},
		{0.91, 0.92, 0.93}: {0.91, 0.92, 0.93},
	} {
		s := Strategy{RTP: sample[1], RTPCI999: [2]float64{sample[0], sample[2]}}
		s.narrow(0.94, 0.96)
		if got := [3]float64{s.RTPCI999[0], s.RTP, s.RTPCI999[1]}; got != want {
			t.Errorf("%v becomes %v, want %v", sample, got, want)
		}
	}
}
