package sqlstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Migration 006 only adds to the schema, so v0.8.0 can share the database during an upgrade and
// after a rollback. It is recorded in added_columns, where v0.8.0 ignores unknown names.
const additionsName = "006_additions.sql"

// migrateAdditions applies migration 006 if the database lacks it, and reports whether it did. The
// caller must then call completeCorrections in the same transaction.
func migrateAdditions(ctx context.Context, tx dbTx) (applied bool, _ error) {
	if err := tx.exec(ctx, "CREATE TABLE IF NOT EXISTS added_columns (name TEXT PRIMARY KEY)"); err != nil {
		return false, err
	}
	var done int
	if err := scan(ctx, tx, "SELECT COUNT(*) FROM added_columns WHERE name = $1", []any{additionsName}, &done); err != nil || done > 0 {
		return false, err
	}
	// Waiting for the batches of other instances avoids a deadlock with them.
	if err := scan(ctx, tx, "SELECT shard FROM cursors ORDER BY shard FOR UPDATE", nil, new(int64)); err != nil {
		return false, err
	}
	script, err := migrations.ReadFile("migrations/" + additionsName)
	if err == nil {
		err = tx.exec(ctx, string(script))
	}
	if err == nil {
		err = addJackpotColumns(ctx, tx)
	}
	if err != nil {
		return false, fmt.Errorf("apply migration %s: %w", additionsName, err)
	}
	return true, tx.exec(ctx, "INSERT INTO added_columns VALUES ($1)", additionsName)
}

// addJackpotColumns rewrites no row. Releases from v0.5.0 to v0.8.0 may have added the columns.
func addJackpotColumns(ctx context.Context, tx dbTx) error {
	var added int
	if err := scan(ctx, tx, "SELECT COUNT(*) FROM added_columns WHERE name = 'jackpots'", nil, &added); err != nil || added > 0 {
		return err
	}
	statements := []string{"INSERT INTO added_columns VALUES ('jackpots')"}
	addTo := func(tables, definition string, columns ...string) {
		for table := range strings.FieldsSeq(tables) {
			for _, column := range columns {
				statements = append(statements, "ALTER TABLE "+table+" ADD COLUMN "+column+" "+definition)
			}
		}
	}
	const rounds = "rounds open_rounds void_rounds"
	addTo(rounds, "TEXT NOT NULL DEFAULT ''", "jackpot_pool", "jackpot_contributions")
	addTo(rounds, "BIGINT NOT NULL DEFAULT 0", "jackpot_win_minor")
	addTo("daily_brand_totals monthly_totals daily_totals hourly_totals", "NUMERIC NOT NULL DEFAULT 0", "jackpot_wins_minor")
	return tx.exec(ctx, strings.Join(statements, "; "))
}

// completeCorrections derives the sums that an earlier release has not kept from the payments. It
// needs the lock on store_state.
func completeCorrections(ctx context.Context, tx dbTx) error {
	var a accountPeriod
	outdated := map[string]map[account]bool{}
	parts := "0"
	for _, column := range []string{"chargebacks_minor", "manual_corrections_minor", "reversed_deposits_minor", "reversed_withdrawals_minor"} {
		parts = tx.plus(parts, "COALESCE("+column+", 0)")
	}
	err := tx.query(ctx, "SELECT "+accountColumns+", day FROM daily_balances AS b FULL JOIN daily_corrections AS c USING ("+accountKeys+
		") WHERE day >= (SELECT details_from_day FROM store_state) AND (COALESCE(b.transactions, 0) <> COALESCE(c.transactions, 0) OR COALESCE(corrections_minor, 0) <> "+parts+")",
		nil, a.fields(&a.period), func() {
			if outdated[a.period] == nil {
				outdated[a.period] = map[account]bool{}
			}
			outdated[a.period][a.account] = true
		})
	for _, day := range slices.Sorted(maps.Keys(outdated)) {
		if err == nil {
			err = recountCorrections(ctx, tx, day, outdated[day])
		}
	}
	return err
}

func recountCorrections(ctx context.Context, tx dbTx, day string, accounts map[account]bool) error {
	rows, err := selectRows[transaction](ctx, tx, "SELECT "+transactionColumns+" FROM transactions WHERE day = $1 AND kind NOT IN ('deposit', 'withdraw')", day)
	if err != nil {
		return err
	}
	if err := findReversedKinds(ctx, tx, rows); err != nil {
		return err
	}
	in, key := increments{}, totalKey{cell: cell{day: day}}
	for i := range rows {
		in.addCorrection(&rows[i])
	}
	var count int64
	err = tx.query(ctx, "SELECT "+accountColumns+", COUNT(*) FROM transactions WHERE day = $1 AND kind IN ('deposit', 'withdraw') GROUP BY "+accountColumns,
		[]any{day}, []any{&key.operator, &key.currency, &key.exponent, &count}, func() { in.add(dailyCorrections, key, sums{count}) })
	if err != nil {
		return err
	}
	// The other accounts' sums are complete, even if their payments have been deleted since.
	maps.DeleteFunc(in[dailyCorrections], func(k totalKey, _ []sums) bool { return !accounts[account{k.operator, k.currency, k.exponent}] })
	var keys [][]any
	for a := range accounts {
		keys = append(keys, []any{day, a.operator, a.currency, a.exponent})
	}
	if err := tx.execEach(ctx, "DELETE FROM daily_corrections WHERE ("+accountKeys+") = ($1, $2, $3, $4)", keys); err != nil {
		return err
	}
	return dailyCorrections.update(ctx, tx, add, in[dailyCorrections])
}
