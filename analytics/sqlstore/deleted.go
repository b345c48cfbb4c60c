package sqlstore

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// The totals outlive the details, so a report that reads details compares the two. It sets only
// the fields of its coverage that describe deleted rows, and [View.Coverage] has the others.

// checkedRows limits the rows that a report reads only to compare them with the totals. Beyond
// that, it checks only that some rows are left.
const checkedRows = 1_000_000

// deletedCoverage returns nil if nothing is deleted.
func deletedCoverage(detailsFromDay string, days ...string) *edgereelv1.ReportCoverage {
	if detailsFromDay == "" && len(days) == 0 {
		return nil
	}
	days = slices.Compact(slices.Sorted(slices.Values(days)))
	return &edgereelv1.ReportCoverage{DetailsFromDay: detailsFromDay, DeletedDays: days, MissingRecords: uint64(len(days))}
}

// escrowCoverage describes the escrow at the end of a day. It is unknown if details were deleted
// before a migration could derive it from them.
func (v *View) escrowCoverage(day string) *edgereelv1.ReportCoverage {
	if day > v.escrowAfterDay {
		return nil
	}
	return deletedCoverage("", v.escrowAfterDay)
}

// paymentsCoverage counts the payments of the days that a page enters, which are those after
// afterDay up to lastDay. The first page also checks the later days, so that a caller learns of a
// deletion before it has used any row.
func (v *View) paymentsCoverage(ctx context.Context, f Filter, afterDay, lastDay string) (*edgereelv1.ReportCoverage, error) {
	var days, deleted []string
	if afterDay != "" {
		if f.FromDay, f.ToDay = afterDay, lastDay; afterDay < v.detailsFromDay {
			deleted = append(deleted, afterDay)
		}
	}
	var a accountPeriod
	var count int64
	expected, inAllBrands := map[string]int64{}, map[string]int64{}
	where := Filter{FromDay: f.FromDay, ToDay: f.ToDay}.conditions().and("day > ? AND transactions > 0", afterDay)
	err := v.tx.query(ctx, "SELECT "+accountColumns+", day, transactions FROM daily_balances"+where.clause()+" ORDER BY day", where.args, a.fields(&a.period, &count), func() {
		inAllBrands[a.period] += count
		if (f.Operator == "" || f.Operator == a.operator) && (f.Currency == "" || f.Currency == a.currency) {
			expected[a.period], days = expected[a.period]+count, append(days, a.period)
		}
	})
	if err != nil {
		return nil, err
	}
	budget := int64(checkedRows)
	for _, day := range slices.Compact(days) {
		if budget -= inAllBrands[day]; budget < 0 && day > lastDay {
			expected[day] = 1
		}
		where := f.withoutDays().conditions().and("day = ?", day)
		if err := scan(ctx, v.tx, "SELECT COUNT(*) FROM (SELECT 1 FROM transactions"+where.clause()+" LIMIT "+where.arg(expected[day])+") AS kept", where.args, &count); err != nil {
			return nil, err
		}
		if count < expected[day] || day < v.detailsFromDay {
			deleted = append(deleted, day)
		}
	}
	return deletedCoverage(v.detailsFromDay, deleted...), nil
}

// searchCoverage says from which day on a search can find payments.
func (v *View) searchCoverage(ctx context.Context) (*edgereelv1.ReportCoverage, error) {
	var lastDeleted string
	err := scan(ctx, v.tx, "SELECT COALESCE(MAX(day), '') FROM daily_balances WHERE transactions > 0 AND day < COALESCE((SELECT MIN(day) FROM transactions), '9999')", nil, &lastDeleted)
	if lastDeleted == "" {
		return deletedCoverage(v.detailsFromDay), err
	}
	return deletedCoverage(max(v.detailsFromDay, AddDays(lastDeleted, 1))), err
}

// winsCheck finds the days on which winning rounds were deleted.
type winsCheck struct {
	view       *View
	readRounds int64
	deleted    []string
}

func (w *winsCheck) add(ctx context.Context, c cell) error {
	const inCell = " WHERE (day, operator, game, currency) = ($1, $2, $3, $4)"
	tx, args := w.view.tx, []any{c.day, c.operator, c.game, c.currency}
	var rounds int64
	var paid, free, kept bigTotal
	err := scan(ctx, tx, fmt.Sprintf("SELECT COALESCE(SUM(rounds + free_rounds + refunded_rounds), 0), %[1]s(wins_minor), %[1]s(free_wins_minor) FROM daily_totals%[2]s", tx.exactSum(), inCell),
		args, &rounds, &paid, &free)
	expected := new(big.Int).Add(&paid.n, &free.n)
	if err != nil || expected.Sign() == 0 {
		return err
	}
	if w.readRounds+rounds > checkedRows {
		rounds, expected = 1, big.NewInt(1)
	}
	w.readRounds += rounds
	err = scan(ctx, tx, "SELECT "+tx.exactSum()+"(win_minor) FROM (SELECT win_minor FROM rounds"+inCell+" AND win_minor > 0 LIMIT $5) AS kept", append(args, rounds), &kept)
	if kept.n.Cmp(expected) < 0 || c.day < w.view.detailsFromDay {
		w.deleted = append(w.deleted, c.day)
	}
	return err
}
