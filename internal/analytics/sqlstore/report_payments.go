package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// AddDays returns the day n days after a valid day.
func AddDays(day string, n int) string {
	t, _ := time.Parse(time.DateOnly, day) // the caller has checked it
	return t.AddDate(0, 0, n).Format(time.DateOnly)
}

func compareAccounts(a, b totalKey) int {
	return cmp.Or(cmp.Compare(a.operator, b.operator), cmp.Compare(a.currency, b.currency), cmp.Compare(a.exponent, b.exponent))
}

// Reconciliation returns a row for each day, operator and currency, even without activity.
func (v *View) Reconciliation(ctx context.Context, f Filter) (*edgereelv1.GetReconciliationResponse, error) {
	var account totalKey
	balances, days := map[totalKey]int64{}, map[totalKey]sums{}
	earlier := f
	earlier.FromDay, earlier.ToDay = "", AddDays(f.FromDay, -1)
	keys := []any{&account.operator, &account.currency, &account.exponent}
	balanceChanges := &totalsTable{name: dailyBalances.name, sums: "change_minor", exact: true}
	if err := v.sumBy(ctx, balanceChanges, earlier, "operator, currency, exponent", keys, func(s sums) { balances[account] = s[0] }); err != nil {
		return nil, err
	}
	var day string
	onDay := func(key totalKey) totalKey {
		key.day = day
		return key
	}
	err := v.sumBy(ctx, dailyBalances, f, "operator, currency, exponent, day", append(keys, &day), func(s sums) {
		days[onDay(account)] = s
		if _, known := balances[account]; !known {
			balances[account] = 0
		}
	})
	if err != nil {
		return nil, err
	}
	seamless, err := v.seamlessOperators(ctx)
	if err != nil {
		return nil, err
	}
	res, accounts := &edgereelv1.GetReconciliationResponse{}, slices.SortedFunc(maps.Keys(balances), compareAccounts)
	for day = f.FromDay; day <= f.ToDay; day = AddDays(day, 1) {
		for _, a := range accounts {
			s := days[onDay(a)]
			change, stakes, wins, transactions, deposits, withdrawals, corrections := s[1], s[2], s[3], s[4], s[5], s[6], s[7]
			closing, ok := sums{balances[a]}.plus(sums{change})
			if !ok || len(res.GetRows()) == maxRows {
				return nil, ErrTooLarge
			}
			var fromCasino, toCasino int64
			if seamless[a.operator] {
				fromCasino, toCasino = stakes, -wins
			}
			res.Rows = append(res.Rows, &edgereelv1.ReconciliationRow{
				Day: day, Operator: a.operator, Currency: a.currency, Exponent: uint32(a.exponent), Transactions: transactions,
				OpeningMinor: balances[a], DepositsMinor: deposits, WithdrawalsMinor: withdrawals, CorrectionsMinor: corrections, StakesMinor: -stakes, WinsMinor: wins,
				FromCasinoMinor: fromCasino, ToCasinoMinor: toCasino,
				DebtChangeMinor: change - (deposits + withdrawals + corrections - stakes + wins + fromCasino + toCasino), ClosingMinor: closing[0],
			})
			balances[a] = closing[0]
		}
	}
	return res, nil
}

// Transactions returns a page of payments. id may be empty.
func (v *View) Transactions(ctx context.Context, f Filter, id, pageToken string, limit int) (*edgereelv1.ListTransactionsResponse, error) {
	const pageFormat = "%d.%d.%s"
	where := f.conditions()
	if pageToken != "" {
		var after operation
		if _, err := fmt.Sscanf(pageToken, pageFormat, &after.shard, &after.seq, &after.day); err != nil || after.day < f.FromDay {
			return nil, ErrPageToken
		}
		f.FromDay = "" // so that the index scan starts at the token
		where = f.conditions().and("(day, shard, seq) > (?, ?, ?)", after.day, after.shard, after.seq)
	}
	order := "day"
	if id != "" {
		where.and("(transaction_id = ? OR original_transaction_id = ? AND original_transaction_id <> '')", id, id)
		order = "day || ''" // keeps the planner from scanning the index of days
	}
	rows, err := selectRows[transaction](ctx, v.tx,
		fmt.Sprintf("SELECT %s FROM transactions%s ORDER BY %s, shard, seq LIMIT %d", transactionColumns, where.clause(), order, limit+1), where.args...)
	res := &edgereelv1.ListTransactionsResponse{}
	if len(rows) > limit {
		last := rows[limit-1]
		rows, res.NextPageToken = rows[:limit], fmt.Sprintf(pageFormat, last.shard, last.seq, last.day)
	}
	for _, t := range rows {
		res.Transactions = append(res.Transactions, &edgereelv1.ReportedTransaction{
			TransactionId: t.id, OriginalTransactionId: t.originalID, Kind: t.kind, Operator: t.operator, Wallet: t.wallet, Currency: t.currency, Exponent: uint32(t.exponent),
			AmountMinor: t.amountMinor, BalanceMinor: t.balanceMinor, Actor: t.actor, TimeMs: t.timeMS, Day: t.day, Shard: uint32(t.shard), Seq: uint64(t.seq),
		})
	}
	return res, err
}
