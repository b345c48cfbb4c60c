package sqlstore

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
)

const partitionsOfRounds = "SELECT inhrelid::regclass::text FROM pg_inherits WHERE inhparent = 'rounds'::regclass ORDER BY 1"

func testPartitions(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, spin(1, "acme", "2025-12-15 12:00:00", 1, 0), spin(2, "acme", "2026-01-15 12:00:00", 1, 0))
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	f.deliver(spin(3, "acme", "2026-01-16 12:00:00", 1, 0), spin(4, "acme", "2026-02-15 12:00:00", 1, 0))
	equal(t, "partitions", f.rowsOf(partitionsOfRounds), []string{"rounds_2026_02", "rounds_before_2026_02"})

	f.cfg.DetailRetention = 30 * 24 * time.Hour
	f.settle()
	equal(t, "days in a partition that is partly too old", f.rowsOf("SELECT day FROM rounds_before_2026_02 ORDER BY day"), []string{"2026-01-15", "2026-01-16"})

	// A long query delays the retention, but not the batch with the first rows of a month.
	f.view(func(ctx context.Context, v *View) {
		f.ok(v.tx.exec(ctx, "SELECT COUNT(*) FROM rounds"))
		f.deliver(spin(5, "acme", "2026-03-15 12:00:00", 1, 0))
	})
	equal(t, "partitions after a long query", f.rowsOf(partitionsOfRounds), []string{"rounds_2026_02", "rounds_2026_03", "rounds_before_2026_02"})
	f.pass("2026-03-15 12:15:00", 1)
	equal(t, "partitions after the retention", f.rowsOf(partitionsOfRounds), []string{"rounds_2026_02", "rounds_2026_03"})
}

// Users' privileges and views must cover the rows that arrive after the migration.
func testUsersObjects(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, spin(1, "acme", "2026-01-15 12:00:00", 1, 0))
	f.execute(`CREATE ROLE "an analyst"; GRANT SELECT ON transactions TO "an analyst"; GRANT SELECT (day) ON steps TO "an analyst";
		CREATE VIEW own_rounds AS SELECT * FROM rounds`)
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	f.deliver(spin(2, "acme", "2026-02-15 12:00:00", 1, 0))
	const partitioned = "SELECT relname::text FROM pg_class WHERE relkind = 'p' AND relnamespace = current_schema()::regnamespace ORDER BY 1"
	equal(t, "partitioned tables", f.rowsOf(partitioned), []string{"steps", "transactions"})
	equal(t, "rows of the view", f.count("own_rounds"), 2)
	equal(t, "privileges", f.rowsOf(`SELECT concat_ws(' ', has_table_privilege('an analyst', 'transactions', 'SELECT'),
		has_column_privilege('an analyst', 'steps', 'day', 'SELECT'), has_column_privilege('an analyst', 'steps', 'wallet', 'SELECT'))`), []string{"t t f"})

	f.execute("DROP VIEW own_rounds")
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	equal(t, "partitioned tables without the view", f.rowsOf(partitioned), []string{"rounds", "steps", "transactions"})
	equal(t, "rounds", f.count("rounds"), 2)
}

// Reports that hold every connection of the readers do not stop a shard.
func testSlowReports(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	var started, ended sync.WaitGroup
	ctx, finish := context.WithCancel(t.Context())
	defer ended.Wait()
	defer finish()
	for range readConnections {
		started.Add(1)
		ended.Go(func() {
			signal := sync.OnceFunc(started.Done)
			defer signal()
			err := f.Read(t.Context(), func(*View) error {
				signal()
				<-ctx.Done()
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	started.Wait()
	for i, operator := range []string{"acme", "zenith"} {
		f.deliver(spin(uint64(i+1), operator, fmt.Sprintf("2026-0%d-10 12:00:00", i+1), 1, 0))
	}
	equal(t, "cursor", must(f.Cursor(t.Context(), 1)).GetSeq(), 2)
}

// v0.3.0 could not write to a published table without a key, so administrators added their own.
func testUsersKeys(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, spin(1, "acme", "2026-01-15 12:00:00", 1, 0))
	f.execute(`ALTER TABLE open_rounds ADD PRIMARY KEY (round); ALTER TABLE hourly_totals ADD PRIMARY KEY USING INDEX hourly_totals_key;
		ALTER TABLE store_state ADD COLUMN id SERIAL PRIMARY KEY`)
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	f.deliver(spin(2, "acme", "2026-01-15 12:00:00", 1, 0))
	equal(t, "turnover", f.turnoverByDay("acme"), map[string]int64{"2026-01-15": 2})
}

func TestPostgres_WritersFollowASwitchover(t *testing.T) {
	former, next := servers.Postgres(t, "fsync=off"), servers.Postgres(t, "fsync=off")
	both := strings.Replace(former.URL, "/postgres?", ","+must(url.Parse(next.URL)).Host+"/postgres?", 1)
	f, promoted := openFixture(t, both, 1), openFixture(t, next.URL, 1)
	first := spin(1, "acme", "2026-03-01 12:00:00", 10, 0)
	f.deliver(first)
	promoted.deliver(first) // in place of replication
	batch := batchOf(must(f.Cursor(t.Context(), 1)), []*event{spin(2, "acme", "2026-03-01 12:00:00", 10, 0)})

	// The first server becomes read-only, and keeps its connections.
	admin := must(pgx.Connect(t.Context(), former.URL))
	defer admin.Close(t.Context())
	must(admin.Exec(t.Context(), "ALTER SYSTEM SET default_transaction_read_only = on"))
	must(admin.Exec(t.Context(), "SELECT pg_reload_conf()"))
	poll.Until(t, "the demotion", time.Minute, func() bool {
		return f.db.write(t.Context(), func(tx dbTx) error { return tx.exec(t.Context(), "UPDATE cursors SET shard = shard") }) != nil
	})
	f.ok(f.Write(t.Context(), batch))
	equal(t, "rounds on the new primary", promoted.count("rounds"), 2)
	equal(t, "rounds that a reader sees on the first server", f.count("rounds"), 1)

	for attributes, wantSeq := range map[string]uint64{"any": 1, "read-only": 1, "read-write": 2} {
		store := must(Open(Config{Database: both + "&target_session_attrs=" + attributes}))
		equal(t, "the cursor with "+attributes, must(store.Cursor(t.Context(), 1)).GetSeq(), wantSeq)
		f.ok(store.Close())
	}
}
