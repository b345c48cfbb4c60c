package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// account is a brand's money in one currency.
type account struct {
	operator, currency string
	exponent           int64
}

const accountColumns = "operator, currency, exponent"

func (a *account) fields(more ...any) []any {
	return append([]any{&a.operator, &a.currency, &a.exponent}, more...)
}

func compareAccounts(a, b account) int {
	return cmp.Or(cmp.Compare(a.operator, b.operator), cmp.Compare(a.currency, b.currency), cmp.Compare(a.exponent, b.exponent))
}

// position is an account's state between two days.
type position struct{ balanceMinor, escrowMinor, debtMinor int64 }

// accountPeriod identifies a row. The period is a day or a month.
type accountPeriod struct {
	account

	period string
}

// movements holds the sums of dailyBalances, dailyBrandTotals, dailyEscrow and dailyCorrections.
type movements struct{ balances, revenue, escrow, corrections sums }

// Reconciliation returns a row for each day, operator and currency, even without activity.
func (v *View) Reconciliation(ctx context.Context, f Filter) (*edgereelv1.GetReconciliationResponse, error) {
	return v.reconcile(ctx, f, Grouping{Day: true})
}

// MonthlyReconciliation is like Reconciliation, with a row for the period's part of each month.
func (v *View) MonthlyReconciliation(ctx context.Context, f Filter) (*edgereelv1.GetReconciliationResponse, error) {
	return v.reconcile(ctx, f, Grouping{Month: true})
}

func (v *View) reconcile(ctx context.Context, f Filter, by Grouping) (*edgereelv1.GetReconciliationResponse, error) {
	if day := f.Page.Token; day != "" {
		if _, err := time.Parse(time.DateOnly, day); err != nil || day < f.FromDay || day > f.ToDay {
			return nil, ErrPageToken
		}
		f.FromDay = day
	}
	seamless, err := v.seamlessOperators(ctx)
	if err != nil {
		return nil, err
	}
	positions, err := v.openingPositions(ctx, f, seamless)
	if err != nil {
		return nil, err
	}
	res := &edgereelv1.GetReconciliationResponse{Coverage: v.escrowCoverage(AddDays(f.FromDay, -1))}
	var periods []string
	for day := f.FromDay; day <= f.ToDay; day = AddDays(lastDayOf(periods[len(periods)-1]), 1) {
		if len(periods) > 0 && (len(periods)+1)*len(positions) > cmp.Or(f.Page.Limit, MaxRows) {
			if f.Page.Limit == 0 {
				return nil, ErrTooLarge
			}
			f.ToDay, res.NextPageToken = AddDays(day, -1), day
			break
		}
		periods = append(periods, by.group(cell{day: day}).day)
	}
	moved, err := v.movements(ctx, f, by)
	if err != nil {
		return nil, err
	}
	accounts := slices.SortedFunc(maps.Keys(positions), compareAccounts)
	for _, period := range periods {
		days := f.within(period, period)
		for _, a := range accounts {
			row, err := positions[a].advance(moved[accountPeriod{a, period}], seamless[a.operator])
			if err != nil {
				return nil, err
			}
			if row.Day, row.Operator, row.Currency, row.Exponent = days.FromDay, a.operator, a.currency, uint32(a.exponent); by.Month {
				row.LastDay = days.ToDay
			}
			res.Rows = append(res.Rows, row)
		}
	}
	return res, nil
}

// advance moves to the end of a period, and returns the figures of its row.
func (p *position) advance(m movements, seamless bool) (*edgereelv1.ReconciliationRow, error) {
	b := m.balances
	change, stakes, wins, transactions, deposits, withdrawals, corrections := b[1], b[2], b[3], b[4], b[5], b[6], b[7]
	var fromCasino, toCasino int64
	if seamless {
		fromCasino, toCasino = stakes, -wins
	}
	debtChange := change - (deposits + withdrawals + corrections - stakes + wins + fromCasino + toCasino)
	closing, ok := sums{p.balanceMinor, p.escrowMinor, p.debtMinor}.plus(sums{change, m.escrow[1], debtChange})
	if ok {
		closing, ok = closing.plus(sums{1: m.escrow[2]})
	}
	if !ok {
		return nil, ErrTooLarge
	}
	revenue := revenueRow("", totalKey{}, m.revenue)
	row := &edgereelv1.ReconciliationRow{
		OpeningMinor: p.balanceMinor, OpeningEscrowMinor: p.escrowMinor, OpeningDebtMinor: p.debtMinor,
		Transactions: transactions, DepositsMinor: deposits, WithdrawalsMinor: withdrawals, CorrectionsMinor: corrections, StakesMinor: -stakes, WinsMinor: wins,
		FromCasinoMinor: fromCasino, ToCasinoMinor: toCasino, DebtChangeMinor: debtChange, OpenWinsChangeMinor: m.escrow[2], RefundRoundingMinor: m.escrow[3],
		TurnoverMinor: revenue.GetTurnoverMinor(), GgrMinor: revenue.GetGgrMinor(), FreeWinsMinor: revenue.GetFreeWinsMinor(),
		ClosingMinor: closing[0], ClosingEscrowMinor: closing[1], ClosingDebtMinor: closing[2],
	}
	splitCorrections(row, m.corrections)
	*p = position{closing[0], closing[1], closing[2]}
	return row, nil
}

// openingPositions has every account that exists by the end of the period.
func (v *View) openingPositions(ctx context.Context, f Filter, seamless map[string]bool) (map[account]*position, error) {
	var a account
	positions, where := map[account]*position{}, f.conditions()
	err := v.tx.query(ctx, "SELECT DISTINCT "+accountColumns+" FROM daily_balances"+where.clause(), where.args, a.fields(), func() { positions[a] = &position{} })
	if err != nil {
		return nil, err
	}
	// A balance and a debt may fit into 64 bits although all payments together do not.
	var balance, stakes, wins, deposits, withdrawals, corrections bigTotal
	overflow, earlier := false, f.withoutDays().conditions()
	source := "(SELECT " + accountColumns + ", change_minor, stakes_minor, wins_minor, deposits_minor, withdrawals_minor, corrections_minor FROM daily_balances WHERE day < " +
		earlier.arg(f.FromDay) + " UNION ALL SELECT " + accountColumns + ", balance_minor, 0, 0, net_minor, 0, 0 FROM opening_balances) AS earlier"
	statement := fmt.Sprintf("SELECT %[1]s, %[2]s(change_minor), %[2]s(stakes_minor), %[2]s(wins_minor), %[2]s(deposits_minor), %[2]s(withdrawals_minor), %[2]s(corrections_minor)"+
		" FROM %[3]s GROUP BY %[1]s", accountColumns, v.tx.exactSum(), source+earlier.clause())
	err = v.tx.query(ctx, statement, earlier.args, a.fields(&balance, &stakes, &wins, &deposits, &withdrawals, &corrections), func() {
		debt := new(big.Int)
		if !seamless[a.operator] {
			debt.Add(&balance.n, &stakes.n).Sub(debt, &wins.n).Sub(debt, &deposits.n).Sub(debt, &withdrawals.n).Sub(debt, &corrections.n)
		}
		positions[a] = &position{balanceMinor: balance.n.Int64(), debtMinor: debt.Int64()}
		overflow = overflow || !balance.n.IsInt64() || !debt.IsInt64()
	})
	if err != nil {
		return nil, err
	}
	err = v.escrowAfter(ctx, f, AddDays(f.FromDay, -1), accountColumns, a.fields(), func(s sums) {
		if held, ok := (sums{s[1]}).plus(sums{s[2]}); positions[a] != nil {
			positions[a].escrowMinor, overflow = held[0], overflow || !ok
		}
	})
	if overflow {
		return nil, ErrTooLarge
	}
	return positions, err
}

func (v *View) movements(ctx context.Context, f Filter, by Grouping) (map[accountPeriod]movements, error) {
	period := "day"
	if by.Month {
		period = monthColumn
	}
	var key accountPeriod
	var m movements
	moved := map[accountPeriod]movements{}
	for table, into := range map[*totalsTable]*sums{dailyBalances: &m.balances, dailyBrandTotals: &m.revenue, dailyEscrow: &m.escrow, dailyCorrections: &m.corrections} {
		q := sumQuery{source: table.name, sums: table.sums, where: f.conditions(), columns: accountColumns + ", " + period, keys: key.fields(&key.period)}
		_, err := v.sum(ctx, q, func(s sums) {
			m = moved[key]
			*into = s
			moved[key] = m
		})
		if err != nil {
			return nil, err
		}
	}
	return moved, nil
}
