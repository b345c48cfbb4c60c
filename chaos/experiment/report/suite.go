package report

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/experiment/suite"
)

// suiteView is what the page of a suite shows.
type suiteView struct {
	*suite.Result
	Sentence string
	// Began is when the first run began, and Builds are those of the nodes.
	Began   string
	Builds  []string
	Faults  int
	Minutes float64
	Bars    []recoveryBar
}

// recoveryBar holds the recovery times for one kind of fault, scaled for drawing as a
// bar.
type recoveryBar struct {
	suite.Recovery
	P50, P99 float64
}

const barWidth = 220

// WriteSuite writes the summary page of a suite, which links to the pages of its runs.
func WriteSuite(out io.Writer, r *suite.Result) error {
	v := &suiteView{Result: r, Minutes: r.Seconds / 60}
	longest := 1.0
	for _, f := range r.Recoveries {
		longest = max(longest, f.RTO.P99MS)
		v.Faults += f.Faults
	}
	for _, f := range r.Recoveries {
		v.Bars = append(v.Bars, recoveryBar{f, f.RTO.P50MS / longest * barWidth, f.RTO.P99MS / longest * barWidth})
	}
	bad := 0
	for _, run := range r.Runs {
		if v.Began == "" && run.BeganAtMS != 0 {
			v.Began = time.UnixMilli(run.BeganAtMS).UTC().Format(time.DateTime + " MST")
		}
		if run.Build != "" && !slices.Contains(v.Builds, run.Build) {
			v.Builds = append(v.Builds, run.Build)
		}
		if run.Verdict != experiment.Pass {
			bad++
		}
	}
	v.Sentence = fmt.Sprintf("%d operations were acknowledged in these runs; every one of them is in the ledgers as acknowledged.", r.Acknowledged)
	switch {
	case r.Verdict == experiment.MoneyBroken:
		v.Sentence = "A money invariant was violated. The directories of the failed runs below contain the evidence."
	case bad > 0:
		v.Sentence += fmt.Sprintf(" %d of %d runs did not pass for another reason.", bad, len(r.Runs))
	}
	return fill(out, suitePage, v)
}
