package experiment

import (
	"encoding/xml"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/chaos/scenario"
)

func seconds(s float64) int64 { return int64(s * 1e9) }

func op(wallet string, call, ret float64, effect string) history.Record {
	return history.Record{Kind: history.KindPlay, Wallet: wallet, CallNS: seconds(call), ReturnNS: seconds(ret), Effect: effect}
}

// TestConclude: money goes before speed, and a run that shows nothing does not
// pass.
func TestConclude(t *testing.T) {
	sound := func() (*Result, *evidence) {
		return &Result{AckedPercent: 99, RTO: Spread{Count: 1}, Invariants: []Invariant{{ID: "I1"}}, Faults: []Outage{{RTO: Spread{Count: 1}}}},
			&evidence{scenario: &scenario.Scenario{Expect: scenario.Continues, SLO: scenario.SLO{RTOP99: scenario.Duration(time.Second)}}, copies: []verify.Node{nil}}
	}
	for name, tc := range map[string]struct {
		change func(*Result, *evidence)
		want   Verdict
	}{
		"sound":           {func(*Result, *evidence) {}, Pass},
		"invariant":       {func(r *Result, _ *evidence) { r.Invariants[0].Violations = 1 }, MoneyBroken},
		"slow":            {func(r *Result, _ *evidence) { r.RTO.P99MS = 1001 }, SLOMissed},
		"slow and broken": {func(r *Result, _ *evidence) { r.RTO.P99MS, r.Invariants[0].Violations = 1001, 1 }, MoneyBroken},
		"too rough":       {func(r *Result, _ *evidence) { r.AckedPercent = 59 }, NoSteadyState},
		"no ledger":       {func(_ *Result, e *evidence) { e.copies = nil }, Aborted},
		"not steady": {func(_ *Result, e *evidence) {
			e.timeline.Events = []Event{{Kind: EventNoSteady}}
		}, NoSteadyState},
		"not healed": {func(_ *Result, e *evidence) {
			e.timeline.Events = []Event{{Kind: EventInject}, {Kind: EventNoSteady}}
		}, SLOMissed},
		"served a lost disk": {func(_ *Result, e *evidence) {
			e.timeline.Events = []Event{{Kind: EventNotRefused, Text: "x"}}
		}, MoneyBroken},
		"turned away": {func(_ *Result, e *evidence) {
			e.timeline.Events = []Event{{Kind: EventInject}, {Kind: EventTurnedAway, Text: "x"}, {Kind: EventAbort}}
		}, SLOMissed},
		"no leader": {func(_ *Result, e *evidence) {
			e.scenario.SLO.Leaderless = scenario.Duration(time.Second)
			e.timeline.Events = []Event{{Kind: EventInject}, {Kind: EventSteady}, {Kind: EventLeader, LeaderlessNS: seconds(1.1)}}
		}, SLOMissed},
		"never answered": {func(r *Result, _ *evidence) { r.Faults[0].NeverAcked = 1 }, SLOMissed},
		"acknowledged without a majority": {func(r *Result, _ *evidence) {
			r.QuorumLosses = []QuorumLoss{{Shard: 1, Acknowledged: 1}}
		}, MoneyBroken},
	} {
		r, e := sound()
		tc.change(r, e)
		r.Timeline = e.timeline
		r.conclude(e)
		if r.Verdict != tc.want || r.ExitCode != tc.want.ExitCode() || (r.Verdict == Pass) != (len(r.Reasons) == 0) {
			t.Errorf("%s: %s %v", name, r.Verdict, r.Reasons)
		}
	}
}

func TestJUnit(t *testing.T) {
	dir := t.TempDir()
	r := &Result{Scenario: "x", Verdict: MoneyBroken, Reasons: []string{"why"}, Invariants: []Invariant{{ID: "I1", Name: "a"}, {ID: "I2", Name: "b", Violations: 2, Example: "<e>"}}}
	if err := runDir(dir).writeJUnit(r); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(runDir(dir).path(junitFile))
	if err != nil {
		t.Fatal(err)
	}
	var suite junitSuite
	if err := xml.Unmarshal(b, &suite); err != nil || suite.Tests != 3 || suite.Failures != 2 || suite.Cases[1].Failure.Text != "<e>" {
		t.Errorf("%s: %v", b, err)
	}
}

// TestReady_CanBeMade: of the ready scenarios those that need no other build
// can be carried out on processes; what cannot says why.
func TestReady_CanBeMade(t *testing.T) {
	can := 0
	for _, name := range scenario.ReadyNames() {
		s, _, err := scenario.Ready(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := Check(s); err == nil {
			can++
		} else if !strings.Contains(err.Error(), "cannot be injected") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if can < 15 {
		t.Errorf("only %d ready scenarios can be carried out", can)
	}
}

func TestWays_Overlap(t *testing.T) {
	w := newLinkFaults(links.New(links.Config{}))
	defer func() { _ = w.links.Close() }()
	pair := [2]string{"a", "b"}
	w.set(links.Rule{Delay: 5}, [][2]string{pair})
	slow := w.set(links.Rule{Delay: 10, Loss: 0.5}, [][2]string{pair})
	cut := w.set(links.Rule{Cut: true, Loss: 0.5}, [][2]string{pair, {"b", "a"}})
	if got := w.combined(pair); got != (links.Rule{Cut: true, Delay: 15, Loss: 0.75}) {
		t.Errorf("both: %+v", got)
	}
	w.unset(slow)
	w.unset(cut)
	if got := w.combined(pair); got != (links.Rule{Delay: 5}) {
		t.Errorf("healed: %+v", got)
	}
	if got := w.combined([2]string{"b", "a"}); got != (links.Rule{}) {
		t.Errorf("healed: %+v", got)
	}
}
