package cli

import (
	"context"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type reportReconciliation struct {
	periodFlags
	By string `help:"Print a row for each day or for each month." default:"day" enum:"day,month"`
}

func (*reportReconciliation) Help() string {
	return reportHelp(`The sum of the players' opening balances, plus the signed amounts, is the closing sum.
Money counts on the day on which it moves, even if its round is still open.
A seamless brand's stakes come from the casino, and its wins go to the casino.
A second table follows the stakes through the escrow of open rounds into the revenue.
A third splits the corrections into chargebacks, manual corrections and reversals.`,
		`  edgereel report reconciliation --day yesterday --final --csv > balances.csv
  edgereel report reconciliation --month 2026-11 --by month --final`)
}

const correctionParts = "chargebacks_minor manual_corrections_minor reversed_deposits_minor reversed_withdrawals_minor"

var reconciliationLayout = reportLayout{
	list:    "rows",
	columns: "day last_day operator currency opening_minor deposits_minor withdrawals_minor corrections_minor stakes_minor wins_minor debt_change_minor closing_minor",
	moreTables: []string{
		"day last_day operator currency opening_escrow_minor open_wins_change_minor refund_rounding_minor closing_escrow_minor " +
			"opening_debt_minor closing_debt_minor turnover_minor free_wins_minor ggr_minor",
		"day last_day operator currency " + correctionParts + " corrections_minor",
	},
	added: strings.Fields(`from_casino_minor to_casino_minor opening_escrow_minor closing_escrow_minor opening_debt_minor closing_debt_minor
		turnover_minor ggr_minor free_wins_minor open_wins_change_minor refund_rounding_minor last_day corrections_split ` + correctionParts),
}

// isUnsplit reports whether a field is a part of the corrections that the service does not know.
func isUnsplit(row any, field string) bool {
	r, ok := row.(*edgereelv1.ReconciliationRow)
	return ok && !r.GetCorrectionsSplit() && slices.Contains(strings.Fields(correctionParts), field)
}

// Run prints the report.
func (c *reportReconciliation) Run(ctx context.Context, std *streams) error {
	layout := reconciliationLayout
	req := &edgereelv1.GetReconciliationRequest{Filter: c.filter(""), ByMonth: c.By == "month", Limit: totalsPerPage}
	if !req.GetByMonth() {
		layout.omitted = []string{"last_day"}
	}
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error {
		return r.printPages(req.GetFilter(), func(token string) (pagedReport, error) {
			req.PageToken = token
			res, err := r.GetReconciliation(ctx, req)
			if rows := res.GetRows(); req.GetByMonth() && len(rows) > 0 && rows[0].GetLastDay() == "" {
				return nil, errServiceTooOld
			}
			if slices.ContainsFunc(res.GetRows(), func(row *edgereelv1.ReconciliationRow) bool {
				return row.GetFromCasinoMinor() != 0 || row.GetToCasinoMinor() != 0
			}) {
				r.layout.columns = strings.Replace(layout.columns, "closing_minor", "from_casino_minor to_casino_minor closing_minor", 1)
			}
			return res, err
		})
	})
}
