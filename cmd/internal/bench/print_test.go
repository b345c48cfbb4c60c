package bench

import (
	"strings"
	"testing"
)

func TestPrint_ShowsOnlyMeasurements(t *testing.T) {
	r := Report{CPUs: 2, Turns: 3, Figures: []Figure{
		judge(Figure{Name: "money step", Subject: "go", Value: 83, Unit: "us", Goal: goal(80)}),
	}}
	var out strings.Builder
	if err := r.Print(&out); err != nil {
		t.Fatal(err)
	}
	const want = `MEASUREMENT  SUBJECT  VALUE
money step   go       83 us

Medians of 3 turns on 2 CPUs. Times are CPU time.
`
	if out.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", &out, want)
	}
}
