package benchsuite

import (
	"encoding/json"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func reportOf(m metric, samples ...float64) *Report {
	r := &Report{Schema: 1}
	for _, sample := range samples {
		r.add(m, sample)
	}
	return r
}

func TestCompare(t *testing.T) {
	rate, cost := metric{name: "rate", higherIsBetter: true}, metric{name: "cost"}
	for name, c := range map[string]struct {
		metric  metric
		samples []float64
		ratio   float64
		change  string
	}{
		"higher rate":  {rate, []float64{190, 200, 200, 900}, 2, "better"},
		"lower rate":   {rate, []float64{50, 50, 50, 50}, 0.5, "worse"},
		"higher cost":  {cost, []float64{200, 200, 200, 200}, 2, "worse"},
		"lower cost":   {cost, []float64{50, 50, 50, 50}, 0.5, "better"},
		"overlap":      {rate, []float64{101, 200, 200, 200}, 2, "unclear"},
		"few runs":     {rate, []float64{200, 200, 200}, 2, "unclear"},
		"small change": {rate, []float64{102, 102, 102, 102}, 1.02, "unclear"},
	} {
		r := reportOf(c.metric, c.samples...)
		r.add(metric{name: "new"}, 1)
		r.Compare(reportOf(c.metric, 101, 100, 99, 100))
		if got := r.Results[0].Baseline; got.Ratio != c.ratio || got.Change != c.change {
			t.Errorf("%s: %+v, want %v and %s", name, got, c.ratio, c.change)
		}
		if r.Results[1].Baseline != nil {
			t.Errorf("%s: a measurement that the baseline lacks was compared", name)
		}
	}
}

func TestRead(t *testing.T) {
	saved, _ := json.Marshal(reportOf(metric{name: "rate"}, 1, 3))
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(string(saved) + "\r\n")
	for _, text := range []string{string(saved), "\ufeff" + string(saved), utf16} {
		if r, err := Read(strings.NewReader(text)); err != nil || r.Results[0].Median != 2 {
			t.Errorf("%q: %+v, %v", text, r, err)
		}
	}
	for _, text := range []string{"", "MEASUREMENT", `{"schema":1,"rounds":5}`, `{"schema":1,"results":[{}]}`, `{"schema":1,"results":[{"samples":[0]}]}`} {
		if _, err := Read(strings.NewReader(text)); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
