package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// maxNamedRestatements keeps the note below a report short. JSON has all of them.
const maxNamedRestatements = 20

// maxReportLag is well above the minute that an idle shard takes to report its progress.
const maxReportLag = 5 * time.Minute

// addCoverage combines a page's coverage with that of the earlier pages.
func (p *reportPrinter) addCoverage(c *edgereelv1.ReportCoverage) error {
	if p.coverage == nil {
		p.coverage = proto.CloneOf(c)
		return nil
	}
	if !slices.EqualFunc(p.coverage.GetRestatements(), c.GetRestatements(), func(a, b *edgereelv1.Restatement) bool { return proto.Equal(a, b) }) {
		return errors.New("the output is incomplete, because a restore has changed the report between two pages; run the command again")
	}
	for _, day := range c.GetDeletedDays() {
		if !slices.Contains(p.coverage.GetDeletedDays(), day) {
			p.coverage.DeletedDays = append(p.coverage.DeletedDays, day)
			p.coverage.MissingRecords++
		}
	}
	return nil
}

// finish prints the coverage. It returns errUnproved if rows are missing from the report, or if
// a search has found nothing in what is left.
func (p *reportPrinter) finish() error {
	c := p.coverage
	lacksRows := len(c.GetDeletedDays()) > 0 || p.rows == 0 && c.GetToDay() == "" && c.GetDetailsFromDay() != ""
	isBehind := c.GetProvisional() && time.Since(time.UnixMilli(c.GetWatermarkMs())) > maxReportLag
	lacksRows = lacksRows || isBehind || c.GetMissingRecords() > 0
	out, text := p.std.out, describeCoverage(c)
	switch {
	case c == nil && p.rows > 0:
		return nil
	case c == nil:
		text = "Nothing is undelivered."
	case p.rows == 0 && !lacksRows && c.GetToDay() == "" && len(c.GetLostIntervals()) > 0:
		text = "The ledger has no such payment now. " + text
	case p.rows == 0 && !lacksRows:
		text = "No activity. " + text
	}
	if isBehind {
		text += "\nThe figures may be too low, because the analytics service is behind; see `edgereel analytics status`."
	}
	if p.asCSV || p.asJSON {
		out = p.std.err
	}
	if !p.asJSON || lacksRows {
		fmt.Fprintln(out, text)
	}
	if lacksRows {
		return errUnproved
	}
	return nil
}

func describeCoverage(c *edgereelv1.ReportCoverage) string {
	text := "All shards have been read up to " + clockTime(c.GetWatermarkMs()) + " UTC."
	if c.GetWatermarkMs() == 0 {
		text = "Some shards have not been read yet."
	}
	period, deleted := strings.Join(slices.Compact([]string{c.GetFromDay(), c.GetToDay()}), " to "), c.GetDeletedDays()
	switch {
	case period == "":
	case c.GetProvisional():
		text = "Provisional for " + period + ". " + text
	case len(deleted) > 0:
		text = "Incomplete for " + period + "."
	case len(c.GetRestatements()) > 0:
		text = "Final for " + period + ", but restated."
	default:
		text = "Final for " + period + "."
	}
	records := c.GetMissingRecords() - min(c.GetMissingRecords(), uint64(len(deleted)))
	if records > 0 {
		text += fmt.Sprintf(" The report may be incomplete, because %d journal records were written off or pruned before the service read them.", records)
	}
	const remedy = " An analytics service with an empty database can copy them from the ledger again, unless the ledger has pruned them."
	switch {
	case records > 0 && len(deleted) > 0:
		text += " The database lacks rows up to " + slices.Max(deleted) + ", so the balances, costs and time zones that depend on them can be wrong."
	case len(deleted) == 1:
		text += " The report lacks rows of " + deleted[0] + ", which were deleted from the database." + remedy
	case len(deleted) > 1:
		text += fmt.Sprintf(" The report lacks rows of %d days from %s to %s, which were deleted from the database.", len(deleted), slices.Min(deleted), slices.Max(deleted)) + remedy
	case period == "" && c.GetDetailsFromDay() != "":
		text += " The database no longer has the rows from before " + c.GetDetailsFromDay() + "."
	}
	return text + describeRestores(c)
}

func describeRestores(c *edgereelv1.ReportCoverage) string {
	var text strings.Builder
	for _, l := range c.GetLostIntervals() {
		fmt.Fprintf(&text, "\nThe restore to epoch %d lost any operations between %s and %s UTC.", l.GetEpoch(), clockTime(l.GetFromMs()), clockTime(l.GetUntilMs()))
	}
	list := c.GetRestatements()
	for _, r := range list[:min(len(list), maxNamedRestatements)] {
		if r.GetOperator() == "" {
			fmt.Fprintf(&text, "\nThe restore to epoch %d may have changed %s after it was final.", r.GetEpoch(), r.GetDay())
			continue
		}
		money := func(minor int64) string { return amount(minor, r.GetExponent(), printable(r.GetCurrency())) }
		fmt.Fprintf(&text, "\nThe restore to epoch %d changed %s after it was final. Brand %s lost %d operations, with payments of %s, stakes of %s and wins of %s.",
			r.GetEpoch(), r.GetDay(), printable(r.GetOperator()), r.GetOperations(), money(r.GetPaymentsMinor()), money(r.GetStakesMinor()), money(r.GetWinsMinor()))
	}
	if more := len(list) - maxNamedRestatements; more > 0 {
		fmt.Fprintf(&text, "\nAdd --json to see %d more restatements.", more)
	}
	return text.String()
}
