// Package finding is what a look at a host or a cluster says about one thing.
package finding

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// State is how bad a finding is.
type State string

// Something that Failed keeps nodes from working, or from keeping their promises.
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
	Do    string `json:"do"` // what to do, empty where it is fine
}

// Good is a finding that is fine.
func Good(check, says string) Finding { return Finding{Check: check, State: Fine, Says: says} }

// Warn is a finding that somebody should look after.
func Warn(check, says, do string) Finding {
	return Finding{Check: check, State: Warning, Says: says, Do: do}
}

// Fail is a finding that somebody has to mend.
func Fail(check, says, do string) Finding {
	return Finding{Check: check, State: Failed, Says: says, Do: do}
}

// OK says whether nothing failed.
func OK(all []Finding) bool {
	return !slices.ContainsFunc(all, func(f Finding) bool { return f.State == Failed })
}

// Print writes a line for each finding, and below it what to do.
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
