package report

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/experiment/suite"
)

func example() *experiment.Result {
	at := func(s float64) int64 { return 1_000_000_000_000 + int64(s*1e9) }
	result := &experiment.Result{
		Scenario: "kill-leader", Proves: "One <thing>. And another.", Verdict: experiment.MoneyBroken, Reasons: []string{"I4 broken 1 times"},
		Acknowledged: 40, Invariants: []experiment.Invariant{{ID: "I4", Name: "durable", Violations: 1, Example: "missing wallet w key <k>"}},
		Faults: []experiment.Outage{{Fault: "kill", Nodes: []string{"eu-west-1"}, AtSeconds: 3, Seconds: 2}},
		RPO:    experiment.RPO{Operations: 1, AmountMinor: 1234},
		Gaps:   experiment.Gaps{Fault: experiment.Spread{Count: 3, P50MS: 281, P99MS: 612, MaxMS: 612}, Return: experiment.Spread{Count: 9}, Noticed: 2},
		Timeline: experiment.Timeline{BeganNS: at(0), EndedNS: at(10), Events: []experiment.Event{
			{AtNS: at(0), Kind: experiment.EventLeader, Shard: 1, Term: 2, Nodes: []string{"eu-west-1"}},
			{AtNS: at(3), Kind: experiment.EventInject, ID: 1, Fault: "kill", Nodes: []string{"eu-west-1"}},
			{AtNS: at(4), Kind: experiment.EventLeader, Shard: 1, Term: 3, Nodes: []string{"us-east-1"}},
			{AtNS: at(5), Kind: experiment.EventHeal, ID: 1, Fault: "kill", Nodes: []string{"eu-west-1"}},
		}},
	}
	for i := range 40 {
		r := history.Record{Kind: history.KindPlay, Wallet: "w", Effect: history.Applied, CallNS: at(float64(i) / 4), ReturnNS: at(float64(i)/4 + 0.01)}
		if i%10 == 9 {
			r.Effect = history.Unknown
		}
		result.Records = append(result.Records, r)
	}
	return result
}

func TestDraw(t *testing.T) {
	v := draw(example())
	if len(v.Bands) != 1 || v.Bands[0].X != 288 || v.Bands[0].Width != 192 {
		t.Errorf("bands %+v", v.Bands)
	}
	if len(v.Lanes) != 3 || len(v.Lanes[0].Bars) != 0 || v.Lanes[1].Bars[0].Width != 384 || v.Lanes[2].Bars[0].X != 384 || v.Lanes[2].Bars[0].Width != 576 {
		t.Errorf("lanes %+v", v.Lanes)
	}
	if len(v.Charts) != 6 || v.Charts[0].Max() != "5 /s" || len(v.Charts[0].Values) != 10 || v.Charts[3].Max() != "10 ms" {
		t.Errorf("charts %+v", v.Charts)
	}
}

func TestWrite_ElectionsAndLag(t *testing.T) {
	r := example()
	shows := func(texts ...string) {
		t.Helper()
		var b bytes.Buffer
		err := Write(&b, r)
		for _, text := range texts {
			if err != nil || !strings.Contains(b.String(), text) {
				t.Errorf("the page lacks %q: %v", text, err)
			}
		}
	}
	shows("1 in all", "did not record")
	r.Verdict, r.Behind = experiment.SLOMissed, map[string]string{"eu-west-1": "late"}
	r.Timeline.Events[2].Term = 7
	r.Timeline.Lag = []experiment.LagSample{{AtNS: r.Timeline.BeganNS + 5e9, Operations: map[string]uint64{"eu-west-1": 200, "us-east-1": 100}}}
	shows("5 in all", "H384.0V0.0H480.0V90.0", "200 operations", `d="M0.0,0.0H480.0"`, `d="M0.0,16.0H480.0"`, "not every voter caught up")
}

func TestWrite_OwnClients(t *testing.T) {
	r := example()
	r.PerSecond = make([]load.Activity, 1000)
	r.PerSecond[500] = load.Activity{QUIC: 200, TCP: 50, Calls: 980, Attempts: 1000}
	r.Faults[0].Clients = &load.Impact{QUICPerPlayer: 2.41}
	for i, want := range []string{"200 /s", "50 /s", "1000 /s", "20 /s"} {
		if c := draw(r).Charts[5+i]; c.Max() != want {
			t.Errorf("%s: the top line is %s, want %s", c.Title, c.Max(), want)
		}
	}
	var b bytes.Buffer
	if err := Write(&b, r); err != nil || !strings.Contains(b.String(), ">2.41<") {
		t.Errorf("the page lacks the handshakes per player: %v", err)
	}
}

func TestWrite(t *testing.T) {
	var b bytes.Buffer
	if err := Write(&b, example()); err != nil {
		t.Fatal(err)
	}
	page := b.String()
	for _, want := range []string{"kill-leader", "money_broken", "&lt;k&gt;", "One &lt;thing&gt;", "12.34", "broken 1 times", "<td class=\"n\">281 ms</td>", "2 returns delayed"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	for _, foreign := range []string{"http://", "https://", "<script", "url(", "@import", "src="} {
		if strings.Contains(page, foreign) {
			t.Errorf("the page has %q", foreign)
		}
	}
	// The drawings are well-formed.
	for part := range strings.SplitSeq(page, "<svg ") {
		if _, _, found := strings.Cut(part, "</svg>"); !found {
			continue
		}
		text, _, _ := strings.Cut("<svg "+part, "</svg>")
		decoder := xml.NewDecoder(strings.NewReader(text + "</svg>"))
		for {
			_, err := decoder.Token()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestWrite_Nothing: a run that ended before anything happened has a page too.
func TestWrite_Nothing(t *testing.T) {
	now := time.Now().UnixNano()
	err := Write(io.Discard, &experiment.Result{Verdict: experiment.NoSteadyState, Timeline: experiment.Timeline{BeganNS: now, EndedNS: now}})
	if err != nil {
		t.Error(err)
	}
}

func TestNiceMax(t *testing.T) {
	for v, want := range map[float64]float64{0: 1, 0.3: 0.5, 1: 1, 1.1: 2, 4: 5, 7: 10, 140: 200} {
		if got := niceMax(v); got != want {
			t.Errorf("%g is drawn up to %g", v, got)
		}
	}
}

func TestWriteSuite(t *testing.T) {
	var b bytes.Buffer
	err := WriteSuite(&b, &suite.Result{
		Verdict: experiment.SLOMissed, Acknowledged: 70, Seconds: 90,
		Recoveries: []suite.Recovery{
			{Fault: "kill", Hits: "node", Faults: 5, RTO: experiment.Spread{Count: 120, P50MS: 100, P99MS: 200, MaxMS: 210}},
			{Fault: "kill", Hits: "region", RTTMS: 100, Faults: 2, RTO: experiment.Spread{Count: 48, P50MS: 1000, P99MS: 2000, MaxMS: 2100}},
		},
		Runs: []suite.Run{
			{Folder: "001-kill-leader", Verdict: experiment.Pass},
			{Folder: "002-<b>", Verdict: experiment.SLOMissed, Reasons: []string{"too slow"}},
			{Folder: "003-x", Verdict: experiment.Aborted, Error: "no port is free"},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`href="001-kill-leader/report.html"`, "002-&lt;b&gt;", "2 of 3 runs did not pass", `width="11" height`, "too slow", "<b>7</b>", "--blue: #2457a6"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	if strings.Contains(b.String(), "003-x/report") {
		t.Error("the page leads to a report that is not there")
	}
}
