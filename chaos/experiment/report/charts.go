package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/internal/stats"
)

// Chart dimensions in SVG units.
const (
	chartWidth  = 960
	chartHeight = 90
	lagHeight   = 32
	laneHeight  = 18
	// mostBuckets limits the steps of a chart. Each covers at least a second.
	mostBuckets = 240
	mostTicks   = 12
)

// axis is the time axis that all charts share. It is divided into equal buckets.
type axis struct {
	beganNS int64
	span    time.Duration
	buckets int
}

func newAxis(beganNS, endedNS int64) axis {
	span := max(time.Duration(endedNS-beganNS), time.Second)
	return axis{beganNS, span, min(int(span/time.Second), mostBuckets)}
}

func (a axis) width() time.Duration { return a.span / time.Duration(a.buckets) }

func (a axis) bucket(ns int64) int {
	return min(max(int(time.Duration(ns-a.beganNS)/a.width()), 0), a.buckets-1)
}

func (a axis) x(ns int64) float64 {
	return math.Round(min(max(float64(ns-a.beganNS)/float64(a.span), 0), 1) * chartWidth)
}

// band marks a period on a chart.
type band struct {
	X, Width float64
	Label    string
}

func (a axis) band(p period) band {
	return band{a.x(p.fromNS), max(a.x(p.toNS)-a.x(p.fromNS), 1), p.label}
}

func (a axis) bands(periods []period) (all []band) {
	for _, p := range periods {
		all = append(all, a.band(p))
	}
	return all
}

func (a axis) ticks() (all []band) {
	step := time.Duration(max(niceMax(a.span.Seconds()/mostTicks), 1)) * time.Second
	for at := time.Duration(0); at <= a.span; at += step {
		all = append(all, band{X: a.x(a.beganNS + int64(at)), Label: fmt.Sprintf("%.0f s", at.Seconds())})
	}
	return all
}

// chart is one measurement over time.
type chart struct {
	Title, Unit string
	// Values divide the run evenly. A value is NaN if nothing could be measured.
	Values []float64
	Top    float64
	Height int
	// Silent marks the times at which the node of this chart did not respond.
	Silent []band
}

func line(title, unit string, values []float64) chart {
	var most float64
	for _, value := range values {
		if !math.IsNaN(value) {
			most = max(most, value)
		}
	}
	return chart{Title: title, Unit: unit, Values: values, Top: niceMax(most), Height: chartHeight}
}

// Max labels the top of the chart.
func (c chart) Max() string {
	return strings.TrimSpace(strconv.FormatFloat(c.Top, 'f', -1, 32) + " " + c.Unit)
}

// Path draws the values as steps, and leaves out those that are missing.
func (c chart) Path() string {
	var path []byte
	width := chartWidth / float64(len(c.Values))
	for i, value := range c.Values {
		switch y := float64(c.Height) * (1 - value/c.Top); {
		case math.IsNaN(value):
			continue
		case i == 0 || math.IsNaN(c.Values[i-1]):
			path = fmt.Appendf(path, "M%.1f,%.1f", float64(i)*width, y)
		case value != c.Values[i-1]:
			path = fmt.Appendf(path, "V%.1f", y)
		}
		if i+1 == len(c.Values) || value != c.Values[i+1] {
			path = fmt.Appendf(path, "H%.1f", float64(i+1)*width)
		}
	}
	return string(path)
}

func unmeasured(count int) []float64 { return slices.Repeat([]float64{math.NaN()}, count) }

// raise sets a chart's value if it is missing or lower.
func raise(value *float64, to float64) {
	if math.IsNaN(*value) || to > *value {
		*value = to
	}
}

// writeCharts shows the throughput, waits, latency and failures of the writes in a history.
func (a axis) writeCharts(records []history.Record) []chart {
	acked, failing, longest := make([]float64, a.buckets), make([]float64, a.buckets), unmeasured(a.buckets)
	times := make([][]float64, a.buckets)
	for i := range records {
		r := &records[i]
		if !r.Mutating() {
			continue
		}
		last := a.bucket(r.ReturnNS)
		for at := a.bucket(r.CallNS); at <= last; at++ {
			waited := time.Duration(min(r.ReturnNS, a.beganNS+int64(at+1)*int64(a.width())) - r.CallNS)
			raise(&longest[at], float64(waited)/1e6)
			if waited > longWait || at == last && r.Effect != history.Applied {
				failing[at]++
			}
		}
		if r.Effect == history.Applied {
			times[last] = append(times[last], float64(r.ReturnNS-r.CallNS)/1e6)
		}
	}
	p50, p99 := unmeasured(a.buckets), unmeasured(a.buckets)
	for i, took := range times {
		if slices.Sort(took); len(took) > 0 {
			acked[i], p50[i], p99[i] = float64(len(took))/a.width().Seconds(), stats.Quantile(took, 50), stats.Quantile(took, 99)
		}
	}
	title := "Acknowledged writes per second"
	if i := slices.IndexFunc(records, func(r history.Record) bool { return r.Kind == history.KindPlay }); i >= 0 && a.bucket(records[i].CallNS) > 0 {
		title += fmt.Sprintf(" (play began at %.0f s, once the wallets were open)", time.Duration(records[i].CallNS-a.beganNS).Seconds())
	}
	return []chart{
		line(title, "/s", acked),
		line("Longest wait for a write, including those still unanswered", "ms", longest),
		line("Writes that failed or had waited for over a second", "", failing),
		line("Median latency of acknowledged writes", "ms", p50),
		line("99th percentile of that latency", "ms", p99),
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
