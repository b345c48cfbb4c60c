package experiment

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// staged returns a run of 200 s whose faults went as planned, apart from a delay of each heal
// event. Its player is served four times a second, and refused as often during the outage.
func staged(t *testing.T, steps string, delay time.Duration, outage period) *evidence {
	t.Helper()
	s, err := scenario.Parse("staged", fmt.Appendf(nil, `{version: 1, name: staged, proves: One. Two., method: [%s],
  blast_radius: {nodes: 9, allow_quorum_loss: true}, expect: refused-then-resumes}`, steps))
	if err != nil {
		t.Fatal(err)
	}
	events := []Event{{Kind: EventSteady}}
	for id, i := range s.Plan() {
		event := Event{Kind: EventInject, ID: id + 1, Fault: i.Fault.Name, AtNS: int64(i.At), Packets: 1}
		for _, m := range i.Whom.Choose(s.Target.Members()) {
			event.Nodes = append(event.Nodes, m.Node)
		}
		events = append(events, event)
		event.Kind, event.AtNS = EventHeal, int64(i.At+i.For+delay)
		events = append(events, event)
	}
	e := &evidence{scenario: s, timeline: Timeline{
		EndedNS: seconds(200), Events: append(events, Event{Kind: EventSteady, AtNS: seconds(200)}),
		Cluster: &Cluster{Own: true, Nodes: everyNode, Shards: []Voters{{1, everyNode}}},
	}}
	for at := 0.0; at < 200; at += 0.25 {
		r := op("p", at, at+0.125, history.NotAppliedRetryable)
		if !outage.has(r.CallNS) {
			r.Effect, r.Shard = history.Applied, 1
		}
		e.records = append(e.records, r)
	}
	return e
}

// expectVerdict judges a run as if a sound ledger had been copied.
func expectVerdict(t *testing.T, e *evidence, want Verdict, says string) {
	t.Helper()
	r, err := e.judge(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	copied := *e
	copied.copies, r.Reasons = []verify.Node{nil}, nil
	if r.conclude(&copied); r.Verdict != want || !strings.Contains(strings.Join(r.Reasons, "\n"), says) {
		t.Errorf("got %s with %q, want %s with %q", r.Verdict, r.Reasons, want, says)
	}
}

func TestQuorum_OverlappingFaults(t *testing.T) {
	const first = "{at: 2s, for: 14s, fault: kill, select: region=ap-south}, "
	for name, tc := range map[string]struct {
		steps       string
		delay       time.Duration
		from, until float64 // without a quorum
	}{
		"a cascade":             {first + "{at: 8s, for: 20s, fault: kill, select: region=us-east}", 0, 8, 16},
		"then all nodes":        {first + "{at: 8s, for: 4s, fault: stop}", 0, 8, 12},
		"the last link":         {first + "{at: 8s, for: 4s, fault: cut, select: region=us-east, peer: region=eu-west}", 0, 8, 12},
		"one direction":         {first + "{at: 8s, for: 4s, fault: mute, select: region=us-east}", 0, 8, 12},
		"total loss":            {first + "{at: 8s, for: 4s, fault: loss, with: {percent: 100}, select: region=us-east}", 0, 8, 12},
		"a long outage":         {"{at: 2s, for: 180s, fault: kill}", 0, 2, 182},
		"a slow drain":          {"{at: 2s, for: 20s, fault: stop, select: count=2}", 5 * time.Second, 7, 22},
		"one after the other":   {steps: first + "{at: 17s, for: 4s, fault: kill, select: region=us-east}"},
		"one node twice":        {steps: first + "{at: 8s, for: 4s, fault: cut, select: region=ap-south}"},
		"a link to a dead node": {steps: first + "{at: 8s, for: 4s, fault: cut, select: region=us-east, peer: region=ap-south}"},
		"a flapping link":       {steps: first + "{at: 8s, for: 4s, fault: flap, select: region=us-east}"},
		"a crash loop":          {steps: first + "{at: 8s, for: 4s, fault: crash_loop, select: region=us-east}"},
		"partial loss":          {steps: first + "{at: 8s, for: 4s, fault: loss, with: {percent: 40}}"},
		"two deaf nodes":        {steps: "{at: 8s, for: 4s, fault: deaf, select: count=2}"},
		"restarted in a pause":  {steps: "{at: 2s, for: 20s, fault: pause, select: count=2}, {at: 3s, for: 2s, fault: kill, select: count=1}"},
	} {
		t.Run(name, func(t *testing.T) {
			run := func(from, until float64) *evidence {
				return staged(t, tc.steps, tc.delay, period{seconds(from), seconds(until)})
			}
			if tc.until == 0 {
				e := run(0, 0)
				expectVerdict(t, e, Aborted, "play went on")
				e.scenario.Expect = scenario.Continues
				expectVerdict(t, e, Pass, "")
				return
			}
			expectVerdict(t, run(tc.from+1, tc.until), Pass, "")
			for _, e := range []*evidence{run(tc.from+1.25, tc.until), run(tc.from, tc.until-0.25)} {
				expectVerdict(t, e, MoneyBroken, "1 operations were acknowledged without a majority")
				e.scenario.Expect = scenario.Continues
				expectVerdict(t, e, MoneyBroken, "without a majority")
			}
		})
	}
}

func TestQuorum_Scope(t *testing.T) {
	const oneDown, twoDown = "{at: 2s, for: 150s, fault: kill, select: count=1}", "{at: 2s, for: 150s, fault: kill, select: count=2}"
	outage := period{seconds(2), seconds(152)}
	t.Run("another shard plays on", func(t *testing.T) {
		e := staged(t, twoDown, 0, period{})
		e.timeline.Cluster.Shards = []Voters{{1, []string{ap, "eu-west-2", "us-east-2"}}, {2, everyNode}}
		expectVerdict(t, e, Pass, "")
	})
	t.Run("a command did nothing", func(t *testing.T) {
		e := staged(t, twoDown, 0, period{})
		e.timeline.Cluster.Own = false
		expectVerdict(t, e, Aborted, "took effect")
	})
	t.Run("only a lost quorum excuses refusals", func(t *testing.T) {
		withOwnClient := func(steps string) *evidence {
			e := staged(t, steps, 0, outage)
			e.scenario.Load.OwnClients, e.scenario.Load.Players = true, 1
			e.timeline.Clients = &load.Clients{Wallets: []string{"p"}, Handshakes: []load.Handshakes{{QUIC: 1}}}
			return e
		}
		expectVerdict(t, withOwnClient(twoDown), Pass, "")
		expectVerdict(t, withOwnClient(oneDown), NoSteadyState, "played no step")
	})
}
