package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type reportJackpots struct {
	periodFlags
	By string `help:"Print a row for each day or for each month." default:"day" enum:"day,month"`
}

func (*reportJackpots) Help() string {
	return reportHelp(`Each row is one tier of a pool. The opening pot plus the signed amounts is the closing pot.
A pot excludes its seed, which the brand adds to each prize. "Restores" is the contributions
less the prizes that a restore has undone in the ledger, but not in the pot.`,
		"  edgereel report jackpots --month 2026-11 --by month --final --csv")
}

// Run prints the report.
func (c *reportJackpots) Run(ctx context.Context, std *streams) error {
	layout := reportLayout{list: "rows", columns: "day last_day operator pool tier currency opening_minor contributions_minor seeds_minor prizes_minor adjustments_minor restores_minor closing_minor"}
	req := &edgereelv1.GetJackpotReportRequest{Filter: c.filter(""), ByMonth: c.By == "month"}
	if !req.GetByMonth() {
		layout.omitted = []string{"last_day"}
	}
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error { return r.printPage(r.GetJackpotReport(ctx, req)) })
}

// addJackpots prints the pots at the end of a day, or now if it is empty. It only warns if they
// cannot be read.
func (c *reportLiability) addJackpots(ctx context.Context, r *reportRun, day string) error {
	day = cmp.Or(day, "today")
	res, err := r.GetJackpotReport(ctx, &edgereelv1.GetJackpotReportRequest{Filter: &edgereelv1.ReportFilter{FromDay: day, ToDay: day, Operator: c.Operator, Currency: c.Currency}})
	switch {
	case err != nil:
		fmt.Fprintf(r.std.err, "The report lacks the jackpots, if there are any: %s\n", printable(err.Error()))
	case len(res.GetRows()) == 0:
	case c.JSON || c.CSV:
		fmt.Fprintln(r.std.err, "The jackpots are a further liability. Print them with `edgereel report jackpots`.")
	default:
		// "today" is two days if the brands' dates differ.
		res.Rows = slices.DeleteFunc(res.GetRows(), func(row *edgereelv1.JackpotRow) bool { return row.GetDay() != res.GetCoverage().GetToDay() })
		fmt.Fprintln(r.std.out, "\nJackpots without their seeds, in all games:")
		return r.printTable(res.ProtoReflect(), "operator pool tier currency closing_minor")
	}
	return nil
}
