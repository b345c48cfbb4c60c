// Package finding represents and prints the results of host and cluster checks.
package finding

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// State is the severity of a finding.
type State string

// The severities. Failed means that nodes cannot run or cannot uphold their
// guarantees.
const (
	Fine    State = "fine"
	Warning State = "warning"
	Failed  State = "failed"
)

// Finding is the result of one check.
type Finding struct {
	Check string `json:"check"`
	State State  `json:"state"` // fine, warning or failed
	Says  string `json:"says"`
	Do    string `json:"do"` // the suggested fix; empty if the check passed
}

// Good returns the finding of a check that passed.
func Good(check, says string) Finding { return Finding{Check: check, State: Fine, Says: says} }

// Warn returns a finding that needs attention.
func Warn(check, says, do string) Finding {
	return Finding{Check: check, State: Warning, Says: says, Do: do}
}

// Fail returns a finding that must be fixed.
func Fail(check, says, do string) Finding {
	return Finding{Check: check, State: Failed, Says: says, Do: do}
}

// OK reports whether no check failed.
func OK(all []Finding) bool {
	return !slices.ContainsFunc(all, func(f Finding) bool { return f.State == Failed })
}

// Print writes one line per finding, followed by the suggested fix if there is one.
func Print(out io.Writer, all []Finding) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, f := range all {
		fmt.Fprintf(table, "%s\t%s\t%s\n", f.State, f.Check, f.Says)
		if f.Do != "" {
			fmt.Fprintf(table, "\t\t-> %s\n", f.Do)
		}
	}
	return table.Flush()
}
