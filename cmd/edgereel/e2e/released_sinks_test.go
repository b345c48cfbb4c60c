//go:build unix

package e2e

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	_ "github.com/jackc/pgx/v5/stdlib"
	"google.golang.org/protobuf/testing/protocmp"
	_ "modernc.org/sqlite"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// releasedTables are the tables that docs/reference/report-schema.md offers to other programs.
var releasedTables = []string{
	"rounds", "open_rounds", "steps", "transactions", "void_rounds", "void_steps", "void_transactions",
	"daily_totals", "hourly_totals", "daily_returns", "daily_balances", "gaps", "time_zones",
}

// tablesV040 are the tables that v0.4.0 added.
var tablesV040 = []string{"monthly_totals", "daily_brand_totals", "daily_escrow", "restatements", "opening_balances", "seamless_operators"}

// tablesV050 are the tables that v0.5.0 added.
var tablesV050 = []string{"daily_corrections", "jackpot_prizes", "daily_jackpots"}

// TestReleased_Sinks runs the analytics service on the report databases and the Parquet
// directory of a release. PostgreSQL serves the cluster's reports.
func TestReleased_Sinks(t *testing.T) {
	tier.CI(t)
	released.Together(t, startedReleases(released.V030), func(t *testing.T, r released.Release) {
		postgres, sqlite, lake := unpackSinks(t, r)
		continueSinks(t, r, postgres, sqlite, lake)
	})
}

// TestLong_ReleasedSinks is TestReleased_Sinks with SQLite serving the reports.
func TestLong_ReleasedSinks(t *testing.T) {
	tier.Long(t)
	released.Since(t, released.V030, func(t *testing.T, r released.Release) {
		postgres, sqlite, lake := unpackSinks(t, r)
		continueSinks(t, r, sqlite, postgres, lake)
	})
}

// storedDatabase is a report database that a release wrote.
type storedDatabase struct {
	source string
	db     *sql.DB
	// rows maps a query of each table's released columns to the result that the release left.
	rows map[string][]string
}

func unpackSinks(t *testing.T, r released.Release) (postgres, sqlite storedDatabase, lake string) {
	t.Helper()
	sinks, url, tables := t.TempDir(), servers.Postgres(t).URL, releasedTables
	unpack(t, storedBy(r).part("sinks"), sinks)
	runIn(t, sinks, nil, "psql", "--no-psqlrc", "--single-transaction", "--set", "ON_ERROR_STOP=1", "--file", "postgres.sql", url)
	if !r.Before(released.V040) {
		tables = slices.Concat(tables, tablesV040)
		const seamlessInPartitions = "SELECT round FROM rounds JOIN seamless_operators USING (operator) WHERE rounds.tableoid <> 'rounds'::regclass"
		if _, rows := queryDatabase(t, openDatabase(t, "pgx", url), seamlessInPartitions); len(rows) == 0 {
			t.Fatal("the stored database has no partition with a seamless round")
		}
	}
	if !r.Before(released.V050) {
		tables = slices.Concat(tables, tablesV050)
	}
	if !r.Before(released.V080) {
		tables = slices.Concat(tables, []string{"casino_rounds"})
	}
	open := func(driver, source string) storedDatabase {
		d := storedDatabase{source: source, db: openDatabase(t, driver, source), rows: map[string][]string{}}
		for _, table := range tables {
			columns, rows := queryDatabase(t, d.db, "SELECT * FROM "+table)
			d.rows["SELECT "+strings.Join(columns, ", ")+" FROM "+table] = rows
		}
		return d
	}
	return open("pgx", url), open("sqlite", filepath.Join(sinks, "analytics.db")), filepath.Join(sinks, "lake")
}

// continueSinks starts the stored cluster with one database and the stored Parquet files, and a
// second service with the other database and new files. The reports, columns and rows must be as
// before, and new rounds must arrive exactly once.
func continueSinks(t *testing.T, r released.Release, serving, other storedDatabase, storedLake string) {
	t.Helper()
	dir, k := unpackFolder(t, storedBy(r).folder())
	config, continuedLake, newLake := filepath.Join(dir, "sinks.yaml"), t.TempDir(), t.TempDir()
	if err := os.CopyFS(continuedLake, os.DirFS(storedLake)); err != nil {
		t.Fatal(err)
	}
	write(t, config, sinkSettings(serving.source, continuedLake))
	s := &feedSinks{hosts: &hosts{cluster: startClusterOf(t, program(t), dir, nil, "--analytics", config)}}
	service := s.startServiceWith(sinkSettings(other.source, newLake))
	s.expectReads(k.Reports)
	if !r.Before(released.V080) { // the stored database leads a casino's id back to its round
		win := k.owedWin(t)
		s.expectOutput(win.GetRound(), "report", "round", win.GetTransactionId(), "--json")
	}
	s.awaitSchema(other.source)
	for _, d := range []storedDatabase{serving, other} {
		d.expectRows(t)
		d.expectCorrections(t, r)
	}
	s.ok(s.run("play", "--game", "harbor-lines", "--rounds", "9", "--players", "3"))
	s.awaitCopies(continuedLake, serving.db)
	s.awaitCopies(newLake, other.db)
	s.expectSameAsRebuilt(newLake, serving.source, other.source)
	service.end(t, syscall.SIGTERM)
	s.expectParquet(r, storedLake, newLake)
}

// expectRows checks that every row that the release left is unchanged.
func (d storedDatabase) expectRows(t *testing.T) {
	t.Helper()
	for query, want := range d.rows {
		_, rows := queryDatabase(t, d.db, query)
		expectNoDifferences(t, query, missingFrom(rows, want))
	}
}

// expectCorrections checks that the migration has split the corrections of the stored cluster.
func (d storedDatabase) expectCorrections(t *testing.T, r released.Release) {
	t.Helper()
	want := corrections{chargebacks: -1000, reversedDeposits: -60_000, reversedWithdrawals: 9 * 2000}
	if !r.Before(released.V040) {
		want.manual = 12_345
	}
	want.all = want.chargebacks + want.manual + want.reversedDeposits + want.reversedWithdrawals
	var got corrections
	reports, err := reportsOf(t, d.source)
	for _, report := range reports {
		if res, ok := report.(*edgereelv1.GetReconciliationResponse); ok {
			got = correctionsOf(res)
		}
	}
	if err != nil || got != want {
		t.Errorf("%s has the corrections %+v, want %+v: %v", d.source, got, want, err)
	}
}

func (s *feedSinks) startServiceWith(sinks []byte) *process {
	s.t.Helper()
	write(s.t, filepath.Join(s.home, "analytics.yaml"), fmt.Appendf(sinks, "cluster: %q\nadmin: 127.0.0.1:0\n", s.file.Path))
	return s.startService()
}

// awaitSchema waits until a service has created or migrated a database.
func (s *feedSinks) awaitSchema(database string) {
	s.t.Helper()
	var err error
	poll.UntilOrReport(s.t, func() string { return "the database has no reports: " + err.Error() }, time.Minute, func() bool {
		_, err = reportsOf(s.t, database)
		return err == nil
	})
}

// expectSameAsRebuilt copies the ledger into an empty database, and compares its reports with the others'.
func (s *feedSinks) expectSameAsRebuilt(lake string, migrated ...string) {
	s.t.Helper()
	rebuilt := filepath.Join(s.t.TempDir(), "rebuilt.db")
	service := s.startServiceWith(fmt.Appendf(nil, "database: %q\n", rebuilt))
	defer service.end(s.t, syscall.SIGTERM)
	s.awaitSchema(rebuilt)
	s.awaitCopies(lake, openDatabase(s.t, "sqlite", rebuilt))
	for _, database := range migrated {
		var difference string
		poll.UntilOrReport(s.t, func() string { return "the reports differ (-rebuilt +migrated):\n" + difference }, time.Minute, func() bool {
			got, gotErr := reportsOf(s.t, database)
			want, wantErr := reportsOf(s.t, rebuilt)
			s.must(errors.Join(gotErr, wantErr))
			difference = cmp.Diff(want, got, protocmp.Transform())
			return difference == ""
		})
	}
}

// reportsOf computes reports of the whole history.
func reportsOf(t *testing.T, database string) (reports []any, _ error) {
	store, err := sqlstore.Open(sqlstore.Config{Database: database})
	if err != nil {
		return nil, err
	}
	defer store.Close()
	err = store.Read(t.Context(), func(v *sqlstore.View) (err error) {
		add := func(report any, failed error) { reports, err = append(reports, report), errors.Join(err, failed) }
		ctx, all := t.Context(), sqlstore.Filter{FromDay: "2026-01-01", ToDay: time.Now().AddDate(0, 0, 2).Format(time.DateOnly)}
		for _, by := range []sqlstore.Grouping{{Day: true, Operator: true, Game: true}, {Day: true}, {Month: true, Game: true}, {Hour: true}} {
			add(v.Revenue(ctx, all, by))
		}
		add(v.Returns(ctx, all))
		add(v.Reconciliation(ctx, all))
		add(v.Liability(ctx, all))
		add(v.Liability(ctx, sqlstore.Filter{}))
		add(v.Transactions(ctx, all, "", "", 10_000))
		return err
	})
	return reports, err
}

// writeSinks copies the ledger to PostgreSQL and Parquet, and waits for dev's SQLite database
// too. It returns a directory with the PostgreSQL dump and the Parquet files.
func writeSinks(h *hosts) string {
	s, sinks, url := &feedSinks{hosts: h}, h.t.TempDir(), servers.Postgres(h.t).URL
	lake := filepath.Join(sinks, "lake")
	h.must(os.Mkdir(lake, 0o700))
	service := s.startServiceWith(sinkSettings(url, lake))
	s.awaitCopies(lake, openDatabase(h.t, "pgx", url), openDatabase(h.t, "sqlite", filepath.Join(h.dir, "dev-analytics", "analytics.db")))
	service.end(h.t, syscall.SIGTERM)

	dump := filepath.Join(sinks, "postgres.sql")
	runIn(h.t, sinks, nil, "pg_dump", "--no-owner", "--no-privileges", "--file", dump, url)
	unportable := regexp.MustCompile(`(?m)^(SET|\\restrict|\\unrestrict) .*\n`) // other versions of PostgreSQL may reject these
	write(h.t, dump, unportable.ReplaceAll(readFile(h.t, dump), nil))
	return sinks
}

func sinkSettings(database, lake string) []byte {
	return fmt.Appendf(nil, "database: %q\nparquet: {url: %q, flush_interval: 500ms}\n", database, lake)
}

// awaitCopies waits until the Parquet files have each event once, and the databases have the
// totals of `ledger verify`.
func (s *feedSinks) awaitCopies(lake string, databases ...*sql.DB) {
	s.t.Helper()
	var got, want []string
	poll.UntilOrReport(s.t, func() string { return fmt.Sprintf("Parquet has %d events, want %d", len(got), len(want)) }, time.Minute, func() bool {
		want, got = validIDs(s.follow()), s.duckDB("SELECT id FROM "+parquetEvents(lake)+" ORDER BY id")
		return slices.Equal(got, want)
	})
	var v verdict
	s.ask(&v, "ledger", "verify")
	want = nil
	for _, total := range v.Totals {
		want = append(want, fmt.Sprint([]any{total.Currency, total.Rounds, total.Payments, total.StakesMinor, total.WinsMinor, total.ChangeMinor}))
	}
	for _, db := range databases {
		poll.UntilOrReport(s.t, func() string { return fmt.Sprintf("the database has the totals %v, want %v", got, want) }, time.Minute, func() bool {
			_, got = queryDatabase(s.t, db, `SELECT currency, (SELECT count(*) FROM rounds WHERE currency = b.currency),
				(SELECT count(*) FROM transactions WHERE currency = b.currency), sum(stakes_minor), sum(wins_minor), sum(change_minor)
				FROM daily_balances b GROUP BY currency ORDER BY currency`)
			return len(got) > 0 && slices.Equal(got, want)
		})
	}
}

// expectParquet checks that new Parquet files have the columns, types and rows of a release's.
func (s *feedSinks) expectParquet(r released.Release, releasedLake, lake string) {
	s.t.Helper()
	columns := s.duckDB("SELECT column_name FROM (DESCRIBE FROM " + parquetEvents(releasedLake) + ")")
	if !slices.Contains(columns, "id") {
		s.t.Fatalf("the release's files have the columns %v", columns)
	}
	// Up to v0.9.0, a block's details said only what it blocks.
	const blocksOnly = "map_from_entries([e FOR e IN map_entries(details) IF starts_with(e.key, 'blocks_')])"
	asReleased := "(SELECT * REPLACE (if(kind = 'block', " + blocksOnly + ", details) AS details) FROM %s)"
	if r == released.V030 { // it had no mode in closing events, and no details in those of operators
		const replaced = "if(opens_round, mode, NULL) AS mode, if(kind = 'operator', NULL, details) AS details"
		asReleased = "(SELECT * REPLACE (" + replaced + ") FROM " + asReleased + ")"
	}
	for _, query := range []string{"SELECT column_name, column_type FROM (DESCRIBE FROM %s)", `SELECT "` + strings.Join(columns, `", "`) + `" FROM ` + asReleased} {
		expectNoDifferences(s.t, "Parquet", missingFrom(s.duckDB(fmt.Sprintf(query, parquetEvents(lake))), s.duckDB(fmt.Sprintf(query, parquetEvents(releasedLake)))))
	}
}

func parquetEvents(lake string) string { return "'" + lake + "/events/*/*.parquet'" }

// missingFrom returns the wanted rows that got lacks.
func missingFrom(got, want []string) (missing []string) {
	sorted := slices.Sorted(slices.Values(got))
	for _, row := range want {
		if _, found := slices.BinarySearch(sorted, row); !found {
			missing = append(missing, "missing: "+row)
		}
	}
	return missing
}

func openDatabase(t *testing.T, driver, source string) *sql.DB {
	t.Helper()
	if driver == "sqlite" {
		source += "?_pragma=busy_timeout(30000)"
	}
	db, err := sql.Open(driver, source)
	if err != nil {
		t.Fatal(err)
	}
	db.SetMaxIdleConns(0) // an open connection would keep the service from removing SQLite's log
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func queryDatabase(t *testing.T, db *sql.DB, query string) (columns, rows []string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
	}
	found, err := db.QueryContext(t.Context(), query)
	must(err)
	defer found.Close()
	columns, err = found.Columns()
	must(err)
	values, targets := make([]string, len(columns)), make([]any, len(columns))
	for i := range values {
		targets[i] = &values[i]
	}
	for found.Next() {
		must(found.Scan(targets...))
		rows = append(rows, fmt.Sprint(values))
	}
	must(found.Err())
	return columns, rows
}
