package experiment

import (
	"encoding/xml"
	"fmt"
	"os"
	"strings"
	"time"
)

type junitSuite struct {
	XMLName  xml.Name    `xml:"testsuite"`
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Skipped  int         `xml:"skipped,attr"`
	Began    string      `xml:"timestamp,attr"`
	Seconds  string      `xml:"time,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Name    string        `xml:"name,attr"`
	Class   string        `xml:"classname,attr"`
	Failure *junitFailure `xml:"failure,omitempty"`
	Skipped *junitFailure `xml:"skipped,omitempty"`
}

type junitFailure struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// writeJUnit writes the verdict as JUnit XML for CI systems, with one test case per
// invariant and one for the overall verdict.
func (f runDir) writeJUnit(r *Result) error {
	suite := junitSuite{Name: r.Scenario, Began: time.UnixMilli(r.BeganAtMS).UTC().Format("2006-01-02T15:04:05"), Seconds: fmt.Sprintf("%.1f", r.Seconds)}
	add := func(name string, failure *junitFailure) {
		suite.Cases = append(suite.Cases, junitCase{Name: name, Class: "edgereel-chaos." + r.Scenario, Failure: failure})
		if suite.Tests++; failure != nil {
			suite.Failures++
		}
	}
	for _, i := range r.Invariants {
		var failure *junitFailure
		if i.Violations > 0 {
			failure = &junitFailure{Message: fmt.Sprintf("broken %d times", i.Violations), Text: i.Example}
		}
		add(i.ID+" "+i.Name, failure)
		if failure == nil && i.Examined == 0 {
			suite.Skipped++
			suite.Cases[len(suite.Cases)-1].Skipped = &junitFailure{Message: "no operation was examined"}
		}
	}
	var failure *junitFailure
	if r.Verdict != Pass {
		failure = &junitFailure{Message: string(r.Verdict), Text: strings.Join(r.Reasons, "\n")}
	}
	add("verdict", failure)
	b, err := xml.MarshalIndent(suite, "", "  ")
	if err == nil {
		err = os.WriteFile(f.path(junitFile), append([]byte(xml.Header), append(b, '\n')...), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", junitFile, err)
	}
	return nil
}
