package benchsuite

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Report holds the results of the suite. It is also the format of a saved run.
type Report struct {
	Schema   int       `json:"schema"`
	Time     time.Time `json:"time"` // when the suite started
	CPUs     int       `json:"cpus"`
	Platform string    `json:"platform"`
	Results  []Result  `json:"results"`
}

// Result is one measurement over all runs.
type Result struct {
	Name           string    `json:"name"`
	Unit           string    `json:"unit"`
	HigherIsBetter bool      `json:"higher_is_better"`
	Samples        []float64 `json:"samples"` // one for each run
	Median         float64   `json:"median"`
	// Baseline is absent if there is no baseline for this measurement.
	Baseline *Comparison `json:"baseline,omitempty"`
}

// Comparison relates a result to its baseline.
type Comparison struct {
	Samples []float64 `json:"samples"`
	Median  float64   `json:"median"`
	Ratio   float64   `json:"ratio"`  // the result's median divided by the baseline's
	Change  string    `json:"change"` // better, worse or unclear
}

// A change is reported if the samples do not overlap. With minSamples on each side,
// chance alone does that in 2 of 70 comparisons.
const (
	minSamples = 4
	minChange  = 0.03
)

// maxSavedBytes is far more than the largest report.
const maxSavedBytes = 1 << 20

// Read reads a saved run.
func Read(in io.Reader) (*Report, error) {
	text, err := textfile.ReadUpTo(in, maxSavedBytes)
	if err != nil {
		return nil, err
	}
	var r Report
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, fmt.Errorf("read its JSON: %w", err)
	}
	if r.Schema != 1 || len(r.Results) == 0 {
		return nil, errors.New("it has no results in schema 1")
	}
	for _, result := range r.Results {
		if len(result.Samples) == 0 || slices.Min(result.Samples) <= 0 {
			return nil, fmt.Errorf("%q needs samples above zero", result.Name)
		}
	}
	return &r, nil
}

func (r *Report) find(name string) *Result {
	if i := slices.IndexFunc(r.Results, func(x Result) bool { return x.Name == name }); i >= 0 {
		return &r.Results[i]
	}
	return nil
}

func (r *Report) add(m metric, value float64) {
	if r.find(m.name) == nil {
		r.Results = append(r.Results, Result{Name: m.name, Unit: m.unit, HigherIsBetter: m.higherIsBetter})
	}
	result := r.find(m.name)
	result.Samples = append(result.Samples, value)
	result.Median = stats.Median(result.Samples)
}

// Compare sets Baseline in every result that the baseline also has.
func (r *Report) Compare(baseline *Report) {
	for i := range r.Results {
		now := &r.Results[i]
		old := baseline.find(now.Name)
		if old == nil {
			continue
		}
		c := &Comparison{Samples: old.Samples, Median: stats.Median(old.Samples)}
		c.Ratio = now.Median / c.Median
		overlap := slices.Min(now.Samples) <= slices.Max(old.Samples) && slices.Min(old.Samples) <= slices.Max(now.Samples)
		switch {
		case overlap || math.Abs(c.Ratio-1) < minChange || min(len(now.Samples), len(old.Samples)) < minSamples:
			c.Change = "unclear"
		case (c.Ratio > 1) == now.HigherIsBetter:
			c.Change = "better"
		default:
			c.Change = "worse"
		}
		now.Baseline = c
	}
}

// Print writes the report as a table.
func (r *Report) Print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "MEASUREMENT\tUNIT\tMEDIAN\tRANGE\tBASELINE\tRATIO\tCHANGE")
	for _, x := range r.Results {
		comparison := "-\t-\t-"
		if c := x.Baseline; c != nil {
			comparison = fmt.Sprintf("%s\t%.2f\t%s", bench.Number(c.Median), c.Ratio, c.Change)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s to %s\t%s\n", x.Name, x.Unit, bench.Number(x.Median), bench.Number(slices.Min(x.Samples)), bench.Number(slices.Max(x.Samples)), comparison)
	}
	return table.Flush()
}
