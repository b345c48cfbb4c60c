package experiment

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/scenario"
)

func TestOwnClients_Verdict(t *testing.T) {
	s, _, err := scenario.Ready("silent-region-many-clients")
	if err != nil {
		t.Fatal(err)
	}
	s.Load.Players, s.Method, s.Length = 2, nil, 0
	handshakes := func(at float64, overQUIC, overTCP uint64) func(*evidence) {
		return func(e *evidence) {
			c := e.timeline.Clients
			c.Handshakes = append(c.Handshakes, load.Handshakes{AtNS: seconds(at), QUIC: 6 + overQUIC, TCP: overTCP})
		}
	}
	for name, tc := range map[string]struct {
		change  func(*evidence)
		verdict Verdict
		text    string
	}{
		"pauses are no waits":         {func(*evidence) {}, Pass, ""},
		"handshakes at the limit":     {handshakes(11, 1, 1), Pass, ""},
		"handshakes after the return": {handshakes(36, 9, 9), Pass, ""},
		"too many handshakes":         {handshakes(34, 2, 1), SLOMissed, "1.50 handshakes"},
		"a later call is slow":        {func(e *evidence) { e.records[3].CallNS = seconds(19) }, SLOMissed, "recovery took 1250 ms"},
		"an interrupted call is slow": {func(e *evidence) { e.records[1].ReturnNS = seconds(11) }, SLOMissed, "recovery took 2000 ms"},
		"a player gave up":            {func(e *evidence) { e.timeline.Clients.GaveUp = 1 }, SLOMissed, "gave up"},
		"a player stopped":            {func(e *evidence) { e.records = e.records[:4] }, SLOMissed, "played no step"},
		"a player was refused":        {func(e *evidence) { e.records[4].Effect = history.NotApplied }, SLOMissed, "played no step"},
		"a player never played":       {func(e *evidence) { e.timeline.Clients.Wallets[1] = "c" }, SLOMissed, "played no step"},
		"nobody played":               {func(e *evidence) { e.records = e.records[:2] }, Aborted, "no player was active"},
		"a player is not listed":      {func(e *evidence) { e.timeline.Clients.Wallets = []string{"a"} }, Aborted, "not all measured"},
		"no handshake was counted":    {func(e *evidence) { e.timeline.Clients.Handshakes = nil }, Aborted, "not all measured"},
		"the client was shared":       {func(e *evidence) { e.timeline.Clients = nil }, Aborted, "not all measured"},
	} {
		e := &evidence{scenario: s, timeline: Timeline{
			EndedNS: seconds(40), Cluster: &Cluster{},
			Events:  []Event{{AtNS: seconds(10), Kind: EventInject, ID: 1}, {AtNS: seconds(35), Kind: EventHeal, ID: 1}},
			Clients: &load.Clients{Wallets: []string{"a", "b"}, Handshakes: []load.Handshakes{{AtNS: seconds(1), QUIC: 6}}},
		}, records: []history.Record{
			op("b", 8, 8.25, history.Applied), op("a", 9, 9.25, history.Applied),
			op("a", 13, 13.5, history.Applied), op("a", 20, 20.25, history.Applied), op("b", 21, 21.25, history.Applied),
		}}
		tc.change(e)
		r, err := e.judge(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		// The verdict is computed again as if a sound ledger had been copied.
		e.copies, r.Reasons = []verify.Node{nil}, nil
		if r.conclude(e); r.Verdict != tc.verdict || !strings.Contains(strings.Join(r.Reasons, "\n"), tc.text) {
			t.Errorf("%s: got %s with %q, want %s with %q", name, r.Verdict, r.Reasons, tc.verdict, tc.text)
		}
	}
}
