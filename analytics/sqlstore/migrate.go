package sqlstore

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"strings"
)

// migrations run in the order of their names. A released file must never change. SQLite skips
// those that end in .postgres.sql, and exact_sum stands for [dbTx.exactSum].
//
//go:embed migrations/*.sql
var migrations embed.FS

//go:embed additions.sql
var additions string

var errNotMigrated = errors.New("the database had not been migrated when the report began")

// checkMigrated refuses a snapshot that lacks a migration. PostgreSQL takes the snapshot before a
// query waits for a migration's locks, and then shows it the new tables without their rows.
func checkMigrated(version int) error {
	files, err := migrations.ReadDir("migrations")
	if err == nil && version < len(files) {
		return errNotMigrated
	}
	return err
}

func migrate(ctx context.Context, tx dbTx) error {
	files, err := migrations.ReadDir("migrations")
	if err != nil {
		return err
	}
	if err := tx.lockSchema(ctx); err != nil {
		return err
	}
	if err := tx.exec(ctx, "CREATE TABLE IF NOT EXISTS applied_migrations (name TEXT PRIMARY KEY)"); err != nil {
		return err
	}
	var version int
	if err := scan(ctx, tx, "SELECT COUNT(*) FROM applied_migrations", nil, &version); err != nil {
		return err
	}
	if version > len(files) {
		return fmt.Errorf("the database has schema version %d, but this release knows only %d; upgrade the service or use an empty database", version, len(files))
	}
	for _, file := range files[version:] {
		script, err := migrations.ReadFile("migrations/" + file.Name())
		if err != nil {
			return err
		}
		if tx.isPostgres() || !strings.HasSuffix(file.Name(), ".postgres.sql") {
			if err := tx.exec(ctx, strings.ReplaceAll(string(script), "exact_sum(", tx.exactSum()+"(")); err != nil {
				return fmt.Errorf("apply migration %s: %w", file.Name(), err)
			}
		}
		if err := tx.exec(ctx, "INSERT INTO applied_migrations VALUES ($1)", file.Name()); err != nil {
			return err
		}
	}
	if err := tx.exec(ctx, additions); err != nil {
		return err
	}
	return addJackpotColumns(ctx, tx)
}

// addJackpotColumns is not a migration, so that v0.4.0 can still use the database. It rewrites no row.
func addJackpotColumns(ctx context.Context, tx dbTx) error {
	var added int
	if err := scan(ctx, tx, "SELECT COUNT(*) FROM added_columns WHERE name = 'jackpots'", nil, &added); err != nil || added > 0 {
		return err
	}
	// Waiting for the batches of other instances avoids a deadlock with them.
	if err := scan(ctx, tx, "SELECT shard FROM cursors ORDER BY shard FOR UPDATE", nil, new(int64)); err != nil {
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
