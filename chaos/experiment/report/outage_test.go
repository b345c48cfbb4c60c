package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/experiment"
)

func checkPage(t *testing.T, r *experiment.Result, counts map[string]int) {
	t.Helper()
	var page strings.Builder
	if err := Write(&page, r); err != nil {
		t.Fatal(err)
	}
	for text, want := range counts {
		if got := strings.Count(page.String(), text); got != want {
			t.Errorf("the page has %q %d times, want %d", text, got, want)
		}
	}
}

// One call waits from second 3 to second 8, and never fails.
func TestWrite_Outage(t *testing.T) {
	r := example()
	at := func(seconds int64) int64 { return r.Timeline.BeganNS + seconds*1e9 }
	r.Records = slices.Delete(r.Records, 12, 32)
	checkPage(t, r, map[string]int{`<rect class="outage"`: 0}) // a pause is no outage

	r.Records[12].CallNS, r.Records[12].ReturnNS = at(3), at(8)
	r.Timeline.Events[2].AtNS, r.Timeline.Events[2].LeaderlessNS = at(8), 5e9
	r.Timeline.Lag = []experiment.LagSample{{AtNS: at(8), Operations: map[string]uint64{"eu-west-1": 0}, Silent: []string{"eu-west-1"}}}
	v := draw(r)
	checkPage(t, r, map[string]int{`<rect class="outage" x="288" width="480"`: len(v.Charts) + 2, `<rect class="silent"`: 1, "NaN": 0})
	for i, want := range []float64{0, 3000, 1, math.NaN(), math.NaN()} {
		if got := v.Charts[i].Values[5]; cmp.Compare(got, want) != 0 {
			t.Errorf("%s: %g in the outage, want %g", v.Charts[i].Title, got, want)
		}
	}
	if strings.Count(v.Charts[3].Path(), "M") != 2 || v.Lag[0].Path() != "" {
		t.Errorf("a line continues through the outage: %q, %q", v.Charts[3].Path(), v.Lag[0].Path())
	}
	if none, old := v.Lanes[0].Bars[0], v.Lanes[1].Bars[0]; old.Width != 288 || none.X != 288 || none.Width != 480 {
		t.Errorf("lanes %+v", v.Lanes)
	}

	r.Records[12].Effect, r.Records = history.Unknown, r.Records[:13]
	if never := draw(r).Outages; !slices.Equal(never, v.Outages) {
		t.Errorf("an outage without a recovery is drawn as %+v", never)
	}
}

func TestWrite_ClaimsOnlyWhatWasExamined(t *testing.T) {
	r := example()
	r.Verdict, r.RPO = experiment.Pass, experiment.RPO{}
	r.Invariants = []experiment.Invariant{{ID: "I4", Examined: 4711}, {ID: "I10"}}
	r.Objectives = []experiment.Objective{{Name: "rto_max", Unit: "ms", Limit: 5000, Measured: 21700, Examined: true}}
	r.Layout = experiment.Layout{
		Cluster: "prod", Nodes: []experiment.Node{{Name: "a", Versions: []string{"0.6.0", "0.7.0"}}}, Links: []experiment.Link{{MeasuredRTTMS: 81}},
	}
	checkPage(t, r, map[string]int{
		">held<": 1, ">4711<": 1, ">not examined<": 1, "does not cover I10,": 1, "7 of them during a fault": 1,
		`at most 5000 ms</td><td>21700 ms</td><td class="broken">missed`: 1,
		"1970-01-01 00:16:40 UTC": 1, "existing cluster prod": 1, "0.6.0, then 0.7.0": 1, "81.0 ms": 1, "emulated": 0,
	})
	r.Verdict, r.Invariants, r.Timeline.Events = experiment.Aborted, nil, r.Timeline.Events[:3]
	checkPage(t, r, map[string]int{"were healed": 0, ">met<": 0, "nothing was examined": 1})
	if unhealed := draw(r).Bands[0]; unhealed.X+unhealed.Width != chartWidth {
		t.Errorf("a fault that was never healed is drawn as %+v", unhealed)
	}
}

func TestWrite_SaysWhatAGameDayCovered(t *testing.T) {
	for showed, brief := range map[float64]bool{3: true, 22: false} {
		r := &experiment.Result{
			Verdict: experiment.Pass, Faults: []experiment.Outage{{Fault: "cut", Nodes: []string{"eu-1"}, Seconds: 25, ShowedSeconds: showed}},
			Ports: []experiment.Port{{Node: "eu-1", Kind: "API", Address: "eu.example:7443", Checked: true}, {Node: "eu-1", Kind: "browser", Checked: !brief}},
		}
		var page strings.Builder
		if err := Write(&page, r); err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{"eu.example:7443": true, fmt.Sprintf(">%.1f s<", showed): true, "showed for only": brief, "does not cover browsers": brief} {
			if strings.Contains(page.String(), text) != want {
				t.Errorf("a fault that showed for %.0f s: want %q: %t", showed, text, want)
			}
		}
	}
}
