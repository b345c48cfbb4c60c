package experiment

import (
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// An objective is met at its limit. It is missed above it, and if nothing was measured.
func TestObjectives(t *testing.T) {
	const limit = scenario.Duration(2 * time.Millisecond)
	for name, tc := range map[string]struct {
		slo     scenario.SLO
		measure func(*Result, float64)
	}{
		"rto_p99": {scenario.SLO{RTOP99: limit}, func(r *Result, v float64) { r.RTO = Spread{Count: 1, P99MS: v, MaxMS: 9} }},
		"rto_max": {scenario.SLO{RTOMax: limit}, func(r *Result, v float64) { r.RTO = Spread{Count: 1, MaxMS: v} }},
		"leaderless": {scenario.SLO{Leaderless: limit}, func(r *Result, v float64) {
			r.Timeline.Events = []Event{{Kind: EventLeader, LeaderlessNS: int64(v * 1e6)}, {Kind: EventLeader}}
		}},
		"others_p99": {scenario.SLO{OthersP99: 2}, func(r *Result, v float64) { r.Others = Others{Count: 1, QuietP99MS: 10, FaultP99MS: 10 * v} }},
		"handshakes_per_player": {scenario.SLO{HandshakesPerPlayer: 2}, func(r *Result, v float64) {
			r.Faults = []Outage{{RTO: Spread{Count: 1}, Clients: &load.Impact{QUICPerPlayer: 1, TCPPerPlayer: v - 1}}}
		}},
	} {
		for measured, want := range map[float64]Verdict{0: SLOMissed, 2: Pass, 2.5: SLOMissed} {
			r := &Result{AckedPercent: 100}
			if measured > 0 {
				tc.measure(r, measured)
			}
			r.conclude(&evidence{scenario: &scenario.Scenario{SLO: tc.slo}, copies: []verify.Node{nil}})
			if len(r.Objectives) != 1 {
				t.Fatalf("%s: %+v", name, r.Objectives)
			}
			o := r.Objectives[0]
			if r.Verdict != want || o.Name != name || o.Limit != 2 || o.Measured != measured || o.Examined != (measured > 0) ||
				o.Met != (want == Pass) || o.Met == slices.Contains(r.Reasons, o.Reason) {
				t.Errorf("%s at %g: %s %q with %+v", name, measured, r.Verdict, r.Reasons, o)
			}
		}
	}
}
