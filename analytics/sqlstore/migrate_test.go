package sqlstore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// releasedDatabase returns a database with the schema of v0.3.0 and the rows of the events, and a
// store that has not migrated it yet. TestReleased_Sinks uses databases that v0.3.0 itself wrote.
func releasedDatabase(t *testing.T, database newDatabase, events ...*event) *fixture {
	source, f := openFixture(t, newSQLite(t), 1), &fixture{t: t}
	source.deliver(events...)
	f.Store = must(Open(Config{Database: database(t), TimeZones: f.timeZones}))
	t.Cleanup(func() { f.Close() })
	f.execute(string(must(migrations.ReadFile("migrations/001_initial.sql"))))
	f.execute("CREATE TABLE applied_migrations (name TEXT PRIMARY KEY); INSERT INTO applied_migrations VALUES ('001_initial.sql')")
	f.execute("DROP TABLE store_state; CREATE TABLE store_state (revision TEXT NOT NULL, wallets BIGINT NOT NULL, only_operator TEXT NOT NULL)")
	for table := range strings.FieldsSeq(`store_state cursors time_zones rounds open_rounds steps transactions daily_totals hourly_totals daily_returns
		daily_balances win_bounds wallet_numbers daily_players`) {
		columns := source.rowsOf("SELECT name FROM pragma_table_info('" + table + "') WHERE name NOT LIKE 'jackpot%'")
		if table == "store_state" {
			columns = columns[:3]
		}
		var rows [][]any
		row, into := make([]any, len(columns)), make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		list := strings.Join(columns, ", ")
		source.view(func(ctx context.Context, v *View) {
			f.ok(v.tx.query(ctx, "SELECT "+list+" FROM "+table, nil, into, func() { rows = append(rows, slices.Clone(row)) }))
		})
		f.ok(f.db.write(t.Context(), func(tx dbTx) error {
			return tx.insert(t.Context(), table, strings.Replace(list, "wallet_number", "number", 1), rows)
		}))
	}
	return f
}

func testMigration(t *testing.T, database newDatabase) {
	events := slices.DeleteFunc(closingHistory(1), func(e *event) bool { return e.GetOperator() == "zenith" }) // v0.3.0 has no seamless brands
	half := len(events) * 2 / 3
	f, rebuilt := releasedDatabase(t, database, events[:half]...), openFixture(t, newSQLite(t), 1)
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	rebuilt.deliver(events[:half]...)
	equal(t, "contents after the migration", f.everything(), rebuilt.everything())
	f.deliver(events[half:]...)
	rebuilt.deliver(events[half:]...)
	f.settle()
	equal(t, "contents after further events", f.everything(), rebuilt.everything())
	f.rewindTo(events[20])
	rebuilt.rewindTo(events[20])
	equal(t, "contents after a restore to before the migration", f.everything(), rebuilt.everything())

	const ofEveryReleasedBatch = "SELECT wallet, number FROM wallet_numbers"
	if f.db.write(t.Context(), func(tx dbTx) error { return tx.exec(t.Context(), ofEveryReleasedBatch) }) == nil {
		t.Error("an instance of v0.3.0 can still write, although it would not update the new totals")
	}
}

func testMigrationAfterDeletion(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, new(history).extend(1, 90)...)
	f.execute("DELETE FROM steps WHERE day = '2026-03-10'")
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	f.view(func(ctx context.Context, v *View) {
		for day, want := range map[string][]string{"2026-03-11": {"2026-03-10"}, "2026-03-12": nil} {
			equal(t, "deleted days of "+day, must(v.Reconciliation(ctx, Filter{FromDay: day, ToDay: day})).GetCoverage().GetDeletedDays(), want)
		}
	})
}

// A database keeps the history that it held before the feed had zones.
func testStoredZones(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, spin(1, "acme", "2026-03-09 12:00:00", 1, 0))
	f.execute(fmt.Sprintf("INSERT INTO time_zones VALUES ('acme', %d, 'Asia/Tokyo')", at("2026-03-10 00:00:00")))
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	f.deliver(spin(2, "acme", "2026-03-09 20:00:00", 10, 0), spin(3, "acme", "2026-03-10 20:00:00", 100, 0))
	equal(t, "turnover", f.turnoverByDay("acme"), map[string]int64{"2026-03-09": 11, "2026-03-11": 100})

	f.zones = map[string]string{"acme": "UTC"} // a restore has lost the change
	f.respond(1, 1, &edgereelv1.FollowResponse{Rewind: &edgereelv1.Rewind{KeptSeq: 1, LostToSeq: 3, Epoch: 2}})
	f.deliver(&event{Shard: 1, Seq: 2, TimeMs: at("2026-03-12 00:00:00"), Kind: "new_epoch"}, spin(3, "acme", "2026-03-12 20:00:00", 1000, 0))
	equal(t, "turnover after a restore", f.turnoverByDay("acme"), map[string]int64{"2026-03-09": 1, "2026-03-12": 1000})
	equal(t, "zones", f.rowsOf("SELECT time_zone FROM time_zones ORDER BY since_ms"), []string{"UTC", "Asia/Tokyo", "UTC"})
}

// forgetAdditions leaves a database as v0.8.0 has it.
const forgetAdditions = "DELETE FROM added_columns WHERE name = '" + additionsName + "'"

func testAdditionsMigration(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.deliver(withJackpots(closingHistory(1))...)
	contents := f.everything()
	migrate := func() (ignoresJackpots bool) {
		f.execute(forgetAdditions)
		f.ok(f.Prepare(t.Context(), []uint32{1}))
		equal(t, "cursors that v0.8.0 would take for those of v0.4.0", f.count("cursors JOIN jackpot_cursors AS j USING (shard) WHERE j.cursor <> cursors.cursor"), 0)
		return must(f.NeedsBalances(t.Context(), 1))
	}
	equal(t, "need for balances after v0.8.0", migrate(), false)
	equal(t, "contents after v0.8.0", f.everything(), contents)
	f.execute("UPDATE jackpot_cursors SET cursor = ''")
	equal(t, "need for balances after a rollback to v0.4.0", migrate(), true)
}
