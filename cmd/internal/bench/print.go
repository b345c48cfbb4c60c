package bench

import (
	"fmt"
	"io"
	"strconv"
	"text/tabwriter"
)

// Print writes the report as a table. Goal and Met appear only in the JSON output.
func (r *Report) Print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "MEASUREMENT\tSUBJECT\tVALUE")
	for _, f := range r.Figures {
		fmt.Fprintf(table, "%s\t%s\t%s %s\n", f.Name, f.Subject, Number(f.Value), f.Unit)
	}
	if err := table.Flush(); err != nil {
		return fmt.Errorf("print the figures: %w", err)
	}
	_, err := fmt.Fprintf(out, "\nMedians of %d turns on %d CPUs. Times are CPU time.\n", r.Turns, r.CPUs)
	return err
}

// Number formats v with three significant digits, or as an integer if it is 100 or
// more.
func Number(v float64) string {
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}
