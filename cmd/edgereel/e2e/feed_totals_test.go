//go:build unix

package e2e

import (
	"fmt"
	"slices"
	"strings"
)

// ledgerTotal is an element of the totals of `ledger verify`.
type ledgerTotal struct {
	Currency      string
	Rounds        int64
	StakesMinor   int64 `json:"stakes_minor"`
	WinsMinor     int64 `json:"wins_minor"`
	Payments      int64
	PaymentsMinor int64 `json:"payments_minor"`
	ChangeMinor   int64 `json:"change_minor"`
}

// sumByCurrency adds up queries whose columns are the fields of ledgerTotal.
func sumByCurrency(queries ...string) string {
	return "SELECT currency, sum(rounds), sum(stakes), sum(wins), sum(payments), sum(paid), sum(change) FROM (" + strings.Join(queries, " UNION ALL ") +
		") AS parts (currency, rounds, stakes, wins, payments, paid, change) GROUP BY currency ORDER BY currency"
}

// checkTotals compares the ledger's totals with each table that holds them.
func (s *feedSinks) checkTotals(totals []ledgerTotal) {
	s.t.Helper()
	if !slices.ContainsFunc(totals, func(t ledgerTotal) bool { return t.StakesMinor > 0 && t.PaymentsMinor > 0 }) {
		s.t.Fatalf("ledger verify reports no play: %+v", totals)
	}
	var want []string
	for _, t := range totals {
		want = append(want, fmt.Sprintf("%s,%d,%d,%d,%d,%d,%d", t.Currency, t.Rounds, t.StakesMinor, t.WinsMinor, t.Payments, t.PaymentsMinor, t.ChangeMinor))
	}
	const (
		open     = "SELECT currency, 0, cost_minor, 0, 0, 0, 0 FROM open_rounds"
		revenue  = "SELECT currency, rounds + free_rounds + refunded_rounds, turnover_minor, wins_minor + free_wins_minor, 0, 0, 0 FROM "
		payments = "SELECT currency, 0, 0, 0, transactions, deposits_minor + withdrawals_minor + corrections_minor, change_minor FROM daily_balances"
	)
	for source, got := range map[string][]string{
		"Parquet": s.duckDB(sumByCurrency(`SELECT currency, closes_round::int, cost_minor, win_minor, (transaction_id IS NOT NULL)::int, amount_minor, change_minor
			FROM 'lake/events/*/*.parquet' WHERE round IS NOT NULL OR transaction_id IS NOT NULL`)),
		"the SQL rows": s.psql(sumByCurrency(open,
			"SELECT currency, 1, cost_minor * (status = 'closed')::int, win_minor, 0, 0, change_minor * (seq = opened_seq)::int FROM rounds",
			"SELECT currency, 0, 0, 0, 0, 0, change_minor FROM steps",
			"SELECT currency, 0, 0, 0, 1, amount_minor, change_minor FROM transactions")),
		"daily_totals":  s.psql(sumByCurrency(open, payments, revenue+"daily_totals")),
		"hourly_totals": s.psql(sumByCurrency(open, payments, revenue+"hourly_totals")),
		"daily_balances": s.psql(sumByCurrency(payments,
			"SELECT currency, 0, stakes_minor, wins_minor, 0, 0, 0 FROM daily_balances",
			"SELECT currency, 1, 0, 0, 0, 0, 0 FROM rounds")),
		"daily_returns": s.psql(sumByCurrency(open, payments,
			"SELECT currency, rounds, turnover_minor, wins_minor, 0, 0, 0 FROM daily_returns",
			"SELECT currency, free_rounds + refunded_rounds, 0, free_wins_minor + jackpot_wins_minor, 0, 0, 0 FROM daily_totals")),
	} {
		if !slices.Equal(got, want) {
			s.t.Errorf("the totals in %s are %v, but ledger verify reports %v", source, got, want)
		}
	}
	s.t.Logf("totals: %+v", totals)
}
