package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
)

// operatorReconcile is `edgereel operator reconcile`.
type operatorReconcile struct {
	reachFlags
	File string `arg:"" help:"The casino's transactions as CSV, or - for standard input."`
	rangeFlags
	Operator    string            `help:"Operator id (default: that of your token)." placeholder:"ID"`
	Margin      time.Duration     `help:"A transaction this close to an end of the range may be in a neighbouring file (default ${default})." default:"1m" placeholder:"DURATION"`
	Column      map[string]string `help:"Heading of the column with a role: id, amount, debit, credit, currency, player, time, date, status, round or type. An empty heading means none. May be repeated." mapsep:"none" placeholder:"ROLE=HEADING"`
	Booked      []string          `help:"A status that means that the row has changed the player's balance. May be repeated." sep:"none" placeholder:"STATUS"`
	NotBooked   []string          `help:"A status that means that it has not. May be repeated." sep:"none" placeholder:"STATUS"`
	DateOrder   string            `help:"dmy or mdy, for dates such as 01/02/2026 (default: as the file's dates show)." enum:",dmy,mdy" default:"" placeholder:"ORDER"`
	DecimalMark string            `help:"point or comma (default: as the file's amounts show)." enum:",point,comma" default:"" placeholder:"MARK"`
	TimeZone    string            `help:"IANA time zone of the file's times, if they have none (default: UTC)." placeholder:"ZONE"`
	SkipForeign bool              `help:"Skip the rows whose id is not Edgereel's, such as those of other providers."`
}

func (*operatorReconcile) Help() string {
	return `Compares a seamless operator's own list of transactions with the ledger and the outbox,
and says what to do about each difference. Pass a range that the file covers. The command
changes nothing. It reads the history of that range, and more only to explain a row. The token
needs the permission reports, and read-players to compare players.

Let the ranges of a daily job overlap, as in the first example. Otherwise it can miss a
stake that was lost at midnight.

The file needs the columns transaction_id and amount, and should have currency, player and time.
If it has statuses, a row counts only if its status is known to mean that it was booked.
Amounts are in major units, unless their heading ends in minor or cents. Their signs are
ignored. See docs/reference/wallets.md for other headings and the kinds of differences.

Exit codes: 0 no differences, 1 the file or the cluster cannot be read, 2 usage, 10 there
are differences, 11 there are none but the comparison is incomplete.

Examples:
  edgereel operator reconcile last-3-days.csv --from "2d ago" --to today
  edgereel operator reconcile export.csv --from "2026-11-01 08:00" --column id=Reference --column amount=Value --json`
}

// Run compares the file with the ledger.
func (o *operatorReconcile) Run(ctx context.Context, std *streams) error {
	period, err := o.period(time.Now())
	if err != nil {
		return err
	}
	rows, err := o.readFile(std.in)
	if err != nil {
		return err
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	brand, err := seamlessBrand(ctx, c.Operator(file.OperatorToken), o.Operator)
	if err != nil {
		return err
	}
	compared := timeRange{period.FromMS, period.ToMS}
	compared.print(std.err)
	comparison := reconcile.NewComparison(rows, brand, period)
	if err := addLedger(ctx, comparison, c, file.OperatorToken, brand.GetOperator()); err != nil {
		return err
	}
	report, err := comparison.Report()
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", o.File, err)
	case o.JSON:
		err = printJSON(std.out, report)
	default:
		err = printReconciliation(std.out, report)
	}
	switch {
	case err != nil || report.OK:
		return err
	case len(report.Differences) > 0:
		return errVerdict
	}
	return errUnproved
}

func (o *operatorReconcile) period(now time.Time) (reconcile.Period, error) {
	r, err := o.parse(now)
	if r.toMS == 0 || r.toMS > now.UnixMilli() {
		r.toMS = now.UnixMilli()
	}
	switch {
	case err != nil:
	case o.rangeFlags == rangeFlags{}:
		err = usage("pass the range that the file covers, with --day or with --from and --to")
	case r.fromMS >= r.toMS:
		err = usage("the range begins in the future; times without a zone are in UTC")
	case o.Margin < 0:
		err = usage("--margin must not be negative")
	}
	return reconcile.Period{FromMS: r.fromMS, ToMS: r.toMS, Margin: o.Margin}, err
}

func (o *operatorReconcile) readFile(in io.Reader) (*reconcile.File, error) {
	zone, err := time.LoadLocation(o.TimeZone)
	if err != nil {
		return nil, usage("--time-zone: %w; write a name such as Europe/Malta", err)
	}
	if o.File != "-" {
		file, err := os.Open(o.File)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // it was only read
		in = file
	}
	mark := map[string]string{"point": ".", "comma": ","}[o.DecimalMark]
	rows, err := reconcile.ReadFile(in, reconcile.Format{
		Columns: o.Column, DecimalMark: mark, DateOrder: o.DateOrder, Booked: o.Booked, NotBooked: o.NotBooked, Zone: zone, SkipForeign: o.SkipForeign,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.File, err)
	}
	return rows, nil
}

func addLedger(ctx context.Context, to *reconcile.Comparison, c *client.Client, token, operator string) error {
	for item, err := range outboxItems(ctx, c.Operator(token), operator) {
		if err == nil {
			err = to.AddItem(item)
		}
		if err != nil {
			return err
		}
	}
	return to.AddLedger(ctx, c.Feed(func() (string, error) { return token, nil }), c.Operator(token))
}

// maxUndecidedShown limits each group of undecided entries.
const maxUndecidedShown = 10

func printReconciliation(out io.Writer, r *reconcile.Report) error {
	printEntries(out, r.Differences, len(r.Differences))
	printEntries(out, r.Undecided, maxUndecidedShown)
	printColumnRoles(out, r.Columns)
	for _, reason := range slices.Concat(r.NotCompared, r.Incomplete) {
		fmt.Fprintln(out, reason)
	}
	if s := r.Skipped; s != (reconcile.Skipped{}) {
		fmt.Fprintf(out, "Skipped rows: %d from operator test-wallet, %d declined, %d foreign.\n", s.Test, s.Declined, s.Foreign)
	}
	_, err := fmt.Fprintf(out, "Rows: %d. Matching rounds: %d. Differences: %d. Undecided: %d.\n", r.Rows, r.MatchedRounds, len(r.Differences), len(r.Undecided))
	return err
}

func printColumnRoles(out io.Writer, columns []reconcile.Column) {
	var used, ignored []string
	for _, c := range columns {
		if c.Role == "" {
			ignored = append(ignored, fmt.Sprintf("%q", c.Heading))
		} else {
			used = append(used, fmt.Sprintf("%s=%q", c.Role, c.Heading))
		}
	}
	fmt.Fprintf(out, "Columns used: %s.\nColumns ignored: %s.\n", strings.Join(used, ", "), cmp.Or(strings.Join(ignored, ", "), "none"))
}

// printEntries prints up to limit entries of each group that has the same advice, and then that advice.
func printEntries(out io.Writer, entries []reconcile.Entry, limit int) {
	count := 0
	for i, e := range entries {
		if count++; count == 1 {
			fmt.Fprintln(out, e.Kind)
		}
		if count <= limit && e.Line == 0 {
			fmt.Fprintf(out, "  %s: %s\n", e.Transaction, e.Says)
		} else if count <= limit {
			fmt.Fprintf(out, "  %s (line %d): %s\n", e.Transaction, e.Line, e.Says)
		}
		if i+1 < len(entries) && entries[i+1].Do == e.Do {
			continue
		}
		if count > limit {
			fmt.Fprintf(out, "  and %d more, which --json lists\n", count-limit)
		}
		fmt.Fprintf(out, "  -> %s\n\n", e.Do)
		count = 0
	}
}
