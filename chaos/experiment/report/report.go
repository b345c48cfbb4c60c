// Package report renders the result of a run as an HTML page for non-specialists. The
// page shows the verdict, the objectives, the cluster, charts over time with the faults and
// outages marked, and what each invariant examined and found.
//
// The page is self-contained and loads no scripts, fonts or images. Every number comes
// from result.json, the history or the timeline.
package report

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/internal/stamp"
)

//go:embed page.html
var page string

//go:embed suite.html
var suitePage string

//go:embed style.css
var style string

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
	// Versions are those of the nodes, and Verifier is the one that computed the verdict.
	Versions, Verifier string
	Began              time.Time
	Limits             []objectiveRow
	Operations         []operationCount

	Charts, Lag []chart
	Lanes       []lane
	LanesHeight int
	// LaneOpacity is that of one shard.
	LaneOpacity           float64
	Bands, Outages, Ticks []band
}

func draw(r *experiment.Result) *view {
	a, faults := newAxis(r.Timeline.BeganNS, r.Timeline.EndedNS), faultPeriods(r.Timeline)
	v := &view{
		Result: r, Versions: nodeVersions(r), Verifier: stamp.Release, Began: time.Unix(0, r.Timeline.BeganNS).UTC(),
		Limits: objectiveRows(r), Operations: countOperations(r.Records, faults),
		Charts: a.writeCharts(r.Records), Lag: a.lag(r.Timeline.Lag), Lanes: a.lanes(r.Timeline, r.Layout.Nodes),
		Bands: a.bands(faults), Outages: a.bands(outagePeriods(r.Records)), Ticks: a.ticks(),
	}
	v.Sentence, v.LanesHeight, v.LaneOpacity = sentence(r, v.Operations), len(v.Lanes)*laneHeight, max(0.8/float64(max(r.Layout.Shards, 1)), 0.2)
	v.clientCharts(r.PerSecond)
	v.Charts = append(v.Charts, a.elections(r.Timeline.Events))
	return v
}

// Clock returns the time of day at a number of seconds into the run.
func (v *view) Clock(seconds float64) string {
	return v.Began.Add(time.Duration(seconds * float64(time.Second))).Format(time.TimeOnly)
}
