// Package report renders the result of a run as an HTML page for non-specialists. The
// page shows the verdict, throughput and latency over time with the faults marked,
// elections, the voters' lag, leadership changes, recovery times, and
// counterexamples for violated invariants.
//
// The page is self-contained and loads no scripts, fonts or images. Every number comes
// from result.json, the history or the timeline.
package report

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/chaos/load"
)

//go:embed page.html
var page string

//go:embed suite.html
var suitePage string

//go:embed style.css
var style string

// Chart dimensions in SVG units.
const (
	chartWidth  = 960
	chartHeight = 150
	lagHeight   = 44
	laneHeight  = 18
	// mostBuckets limits the points per chart. Each point covers at least a second.
	mostBuckets = 240
)

// Write writes the page.
func Write(out io.Writer, r *experiment.Result) error {
	return fill(out, page, draw(r))
}

// fill renders a page template with the shared style sheet.
func fill(out io.Writer, page string, data any) error {
	t, err := template.New("report").Funcs(template.FuncMap{
		"style": func() template.CSS { return template.CSS(style) }, //nolint:gosec // it comes with the program
		"ms":    func(v float64) string { return fmt.Sprintf("%.0f ms", v) },
		"s":     func(v float64) string { return fmt.Sprintf("%.1f s", v) },
		"join":  func(v []string) string { return strings.Join(v, ", ") },
		"money": func(v int64) string { return fmt.Sprintf("%d.%02d", v/100, v%100) },
		"pass":  func(v experiment.Verdict) bool { return v == experiment.Pass },
	}).Parse(page)
	if err != nil {
		return fmt.Errorf("read the page: %w", err)
	}
	if err := t.Execute(out, data); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

// view is what the page shows.
type view struct {
	*experiment.Result
	Sentence string
	Charts   []chart
	Lag      []chart // one for each voter, all on the same scale
	Lanes    []lane
	Bands    []band
	LanesTop int
	Height   int
	Width    int
	Ticks    []tick
}

// chart is one line over time.
type chart struct {
	Title, Unit string
	Line        string // points of a polyline
	Max         string
	Height      int
}

// band marks the duration of a fault on the charts.
type band struct {
	X, Width float64
	Label    string
}

// lane is one node's row in the leadership chart. It shows when the node led which
// shards.
type lane struct {
	Node string
	Y    int
	Bars []bar
}

type bar struct {
	X, Width float64
	Label    string
}

type tick struct {
	X     float64
	Label string
}

func draw(r *experiment.Result) *view {
	v := &view{Result: r, Sentence: sentence(r), Width: chartWidth, Height: chartHeight}
	span := max(time.Duration(r.Timeline.EndedNS-r.Timeline.BeganNS), time.Second)
	x := func(ns int64) float64 {
		return min(max(float64(ns-r.Timeline.BeganNS)/float64(span), 0), 1) * chartWidth
	}
	v.bands(r.Timeline, x)
	v.lanes(r.Timeline, x)
	v.charts(r, span)
	v.clientCharts(r.PerSecond)
	v.replicaCharts(r.Timeline, span)
	for i := range 9 {
		at := span * time.Duration(i) / 8
		v.Ticks = append(v.Ticks, tick{x(r.Timeline.BeganNS + int64(at)), fmt.Sprintf("%.0f s", at.Seconds())})
	}
	return v
}

// sentence summarizes the verdict for the top of the page.
func sentence(r *experiment.Result) string {
	switch r.Verdict {
	case experiment.Pass:
		faults := fmt.Sprintf("%d faults", len(r.Faults))
		if len(r.Faults) == 1 {
			faults = "one fault"
		}
		return fmt.Sprintf("%d operations were acknowledged during %s; every one of them is in the ledger as acknowledged, every voter caught up, and no invariant was violated.", r.Acknowledged, faults)
	case experiment.MoneyBroken:
		return "A money invariant was violated. See the table of invariants; the history and the ledgers in this directory are the evidence."
	case experiment.SLOMissed:
		if len(r.Behind) > 0 {
			return "No money was lost, but not every voter caught up, so the next failure could have stopped play."
		}
		if r.PerSecond != nil {
			return "No money was lost, but the players' waits or handshakes exceeded the SLO."
		}
		return "No money was lost, but recovery took longer than the SLO allows."
	case experiment.NoSteadyState:
		return "The cluster was not in its steady state, so the run is inconclusive."
	case experiment.Aborted:
		return "The run was aborted and all faults were healed."
	}
	return string(r.Verdict)
}

func (v *view) bands(t experiment.Timeline, x func(int64) float64) {
	healed := map[int]int64{}
	for _, e := range t.Events {
		if e.Kind == experiment.EventHeal {
			healed[e.ID] = e.AtNS
		}
	}
	for _, e := range t.Events {
		if e.Kind != experiment.EventInject {
			continue
		}
		end, ok := healed[e.ID]
		if !ok {
			end = e.AtNS
		}
		v.Bands = append(v.Bands, band{X: x(e.AtNS), Width: max(x(end)-x(e.AtNS), 2), Label: e.Fault + " " + strings.Join(e.Nodes, ", ")})
	}
}

// lanes builds the leadership chart, with one row per node, from the leader changes in
// the timeline.
func (v *view) lanes(t experiment.Timeline, x func(int64) float64) {
	type reign struct {
		node  string
		from  int64
		label string
	}
	bars := map[string][]bar{}
	present := map[uint32]reign{}
	end := func(shard uint32, at int64) {
		if r, ok := present[shard]; ok {
			bars[r.node] = append(bars[r.node], bar{x(r.from), max(x(at)-x(r.from), 1), r.label})
		}
	}
	for _, e := range t.Events {
		if e.Kind != experiment.EventLeader || len(e.Nodes) == 0 {
			continue
		}
		end(e.Shard, e.AtNS)
		present[e.Shard] = reign{e.Nodes[0], e.AtNS, fmt.Sprintf("shard %d, term %d", e.Shard, e.Term)}
	}
	for shard := range present {
		end(shard, t.EndedNS)
	}
	var nodes []string
	for _, e := range t.Events {
		for _, n := range e.Nodes {
			if !slices.Contains(nodes, n) {
				nodes = append(nodes, n)
			}
		}
	}
	slices.Sort(nodes)
	for i, n := range nodes {
		v.Lanes = append(v.Lanes, lane{Node: n, Y: i * laneHeight, Bars: bars[n]})
	}
	v.LanesTop = len(nodes) * laneHeight
}

// buckets divides a run into the intervals that a chart has a point for.
func buckets(span time.Duration) (width time.Duration, count int) {
	width = max(time.Second, span/mostBuckets)
	return width, int(span/width) + 1
}

// charts builds the throughput and latency charts from the history.
func (v *view) charts(result *experiment.Result, span time.Duration) {
	width, count := buckets(span)
	acked, failed := make([]float64, count), make([]float64, count)
	times := make([][]float64, count)
	for i := range result.Records {
		r := &result.Records[i]
		at := int(time.Duration(r.ReturnNS-result.Timeline.BeganNS) / width)
		if !r.Mutating() || at < 0 || at >= count {
			continue
		}
		if r.Effect != history.Applied {
			failed[at]++
			continue
		}
		acked[at]++
		times[at] = append(times[at], float64(r.ReturnNS-r.CallNS)/1e6)
	}
	p50, p99 := make([]float64, count), make([]float64, count)
	for i := range count {
		acked[i] /= width.Seconds()
		failed[i] /= width.Seconds()
		slices.Sort(times[i])
		if n := len(times[i]); n > 0 {
			p50[i], p99[i] = times[i][(n-1)/2], times[i][(n*99+99)/100-1]
		}
	}
	v.Charts = []chart{
		line("Acknowledged operations per second", "/s", acked),
		line("Median time to an acknowledgement", "ms", p50),
		line("99th percentile", "ms", p99),
		line("Refused or unknown operations per second", "/s", failed),
	}
}

// clientCharts shows the work of the players' own clients. If a point covers several
// seconds, it shows the busiest.
func (v *view) clientCharts(seconds []load.Activity) {
	if len(seconds) == 0 {
		return
	}
	add := func(title string, count func(load.Activity) float64) {
		values := make([]float64, min(len(seconds), mostBuckets))
		for i, a := range seconds {
			at := i * len(values) / len(seconds)
			values[at] = max(values[at], count(a))
		}
		v.Charts = append(v.Charts, line(title, "/s", values))
	}
	add("QUIC handshakes per second", func(a load.Activity) float64 { return float64(a.QUIC) })
	add("TCP handshakes per second", func(a load.Activity) float64 { return float64(a.TCP) })
	add("Attempts per second", func(a load.Activity) float64 { return float64(a.Attempts) })
	add("Retries and hedges among those attempts", func(a load.Activity) float64 { return float64(max(a.Attempts-a.Calls, 0)) })
}

func line(title, unit string, values []float64) chart {
	top := niceMax(slices.Max(values))
	var points strings.Builder
	for i, value := range values {
		x := float64(chartWidth)
		if len(values) > 1 {
			x = float64(i) * chartWidth / float64(len(values)-1)
		}
		fmt.Fprintf(&points, "%.1f,%.1f ", x, chartHeight*(1-value/top))
	}
	return chart{Title: title, Unit: unit, Line: strings.TrimSpace(points.String()), Max: fmt.Sprintf("%g %s", top, unit), Height: chartHeight}
}

// niceMax rounds up to 1, 2 or 5 times a power of ten.
func niceMax(v float64) float64 {
	if v <= 0 {
		return 1
	}
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, step := range []float64{1, 2, 5, 10} {
		if v <= step*power {
			return step * power
		}
	}
	return 10 * power
}
