package review

import (
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
)

func TestBestReturn(t *testing.T) {
	check := func(name, mode string, verdict gate.Verdict) []gate.Result {
		return []gate.Result{{Name: name, Mode: mode, Verdict: verdict, Figures: []gate.Figure{{Name: "rtp_high", Value: "0.98"}}}}
	}
	for name, test := range map[string]struct {
		stated, want string
		exact        *gate.Exact
		checks       []gate.Result
	}{
		"no choices":         {want: "0.95", checks: check("proof", "base", gate.Pass)},
		"stated":             {want: "0.96", stated: "0.96"},
		"understated":        {want: "0.97", stated: "0.96", exact: &gate.Exact{RTPOptimal: "97/100"}},
		"sampled strategies": {want: "0.98", exact: &gate.Exact{RTPOptimal: "2/1", OnlyBounds: true}, checks: check("strategies", "base", gate.Pass)},
		"short simulation":   {want: "0.98", checks: check("proof", "base", gate.Unproved)},
		"unknown choices":    {want: "1.00", checks: check("player-choices", "base", gate.Unproved)},
		"another mode":       {want: "0.95", checks: check("strategies", "buy", gate.Unproved)},
	} {
		sheet := &gate.PAR{Modes: []gate.PARMode{{Name: "base", RTPOptimal: test.stated}, {Name: "buy", RTPOptimal: "0.99"}}}
		report := &gate.Report{Checks: test.checks, Modes: []gate.Mode{{Mode: "base", Exact: test.exact}}}
		if got := bestReturn(registry.Mode{Name: "base", RTP: "0.95"}, sheet, report).FloatString(2); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
