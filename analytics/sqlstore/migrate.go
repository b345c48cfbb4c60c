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

// schemaVersion counts the migrations in applied_migrations. A release refuses a database that has
// more than it knows, so migration 006, which v0.8.0 can work with, is recorded elsewhere.
const schemaVersion = 5

var errNotMigrated = errors.New("the database had not been migrated when the report began")

// checkMigrated refuses a snapshot that lacks a migration. PostgreSQL takes the snapshot before a
// query waits for a migration's locks, and then shows it the new tables without their rows.
func checkMigrated(version int) error {
	if version < schemaVersion {
		return errNotMigrated
	}
	return nil
}

// migrate applies the missing migrations, and reports whether migration 006 was among them.
func migrate(ctx context.Context, tx dbTx) (added bool, _ error) {
	files, err := migrations.ReadDir("migrations")
	if err != nil {
		return false, err
	}
	if err := tx.lockSchema(ctx); err != nil {
		return false, err
	}
	if err := tx.exec(ctx, "CREATE TABLE IF NOT EXISTS applied_migrations (name TEXT PRIMARY KEY)"); err != nil {
		return false, err
	}
	var version int
	if err := scan(ctx, tx, "SELECT COUNT(*) FROM applied_migrations", nil, &version); err != nil {
		return false, err
	}
	if version > schemaVersion {
		return false, fmt.Errorf("the database has schema version %d, but this release knows only %d; upgrade the service or use an empty database", version, schemaVersion)
	}
	for _, file := range files[version:schemaVersion] {
		script, err := migrations.ReadFile("migrations/" + file.Name())
		if err != nil {
			return false, err
		}
		if tx.isPostgres() || !strings.HasSuffix(file.Name(), ".postgres.sql") {
			if err := tx.exec(ctx, strings.ReplaceAll(string(script), "exact_sum(", tx.exactSum()+"(")); err != nil {
				return false, fmt.Errorf("apply migration %s: %w", file.Name(), err)
			}
		}
		if err := tx.exec(ctx, "INSERT INTO applied_migrations VALUES ($1)", file.Name()); err != nil {
			return false, err
		}
	}
	return migrateAdditions(ctx, tx)
}
