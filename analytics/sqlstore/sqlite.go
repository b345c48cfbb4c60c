package sqlstore

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// sqlite has one connection for writes, whose transactions lock the whole file.
type sqlite struct{ writer, readers *sql.DB }

func openSQLite(path string) (*sqlite, error) {
	if err := errors.Join(registerExactSums(), createPrivate(path)); err != nil {
		return nil, err
	}
	// A power failure may undo the last commits, but their cursors go with them.
	name := "file:" + url.PathEscape(path) + "?_pragma=busy_timeout(10000)&_pragma=journal_mode(WAL)&_pragma=synchronous(NORMAL)&_pragma=temp_store(MEMORY)"
	writer, err := sql.Open("sqlite", name+"&_txlock=immediate&_pragma=cache_size(-65536)&_pragma=wal_autocheckpoint(16384)")
	if err != nil {
		return nil, err
	}
	readers, err := sql.Open("sqlite", name+"&_pragma=query_only(1)")
	if err != nil {
		return nil, errors.Join(err, writer.Close())
	}
	writer.SetMaxOpenConns(1)
	readers.SetMaxOpenConns(readConnections)
	return &sqlite{writer, readers}, nil
}

// createPrivate creates a missing database file, which SQLite would let every user read.
func createPrivate(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, os.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	return file.Close()
}

func (s *sqlite) write(ctx context.Context, fn func(dbTx) error) error {
	return inSQLite(ctx, s.writer, fn)
}

func (s *sqlite) read(ctx context.Context, fn func(dbTx) error) error {
	return inSQLite(ctx, s.readers, fn)
}

func inSQLite(ctx context.Context, db *sql.DB, fn func(dbTx) error) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // it does nothing after a commit
	if err := fn(sqliteTx{tx}); err != nil {
		return err
	}
	return tx.Commit()
}

func (s *sqlite) close() error { return errors.Join(s.readers.Close(), s.writer.Close()) }

type sqliteTx struct{ tx *sql.Tx }

var anyOfList = regexp.MustCompile(`= ANY\((\$\d+)\)`)

// forSQLite translates the two PostgreSQL constructs that SQLite lacks.
func forSQLite(statement string) string {
	return anyOfList.ReplaceAllString(strings.TrimSuffix(statement, " FOR UPDATE"), "IN (SELECT value FROM json_each($1))")
}

func listsAsJSON(args []any) []any {
	for i, arg := range args {
		if list, ok := arg.([]string); ok {
			encoded, _ := json.Marshal(list) // strings always encode
			args = slices.Clone(args)
			args[i] = string(encoded)
		}
	}
	return args
}

func (s sqliteTx) exec(ctx context.Context, statement string, args ...any) error {
	_, err := s.tx.ExecContext(ctx, forSQLite(statement), listsAsJSON(args)...)
	return err
}

func (s sqliteTx) execEach(ctx context.Context, statement string, args [][]any) error {
	// Watching the context would cost a goroutine for each row. It still ends the transaction.
	unwatched := context.WithoutCancel(ctx)
	return s.repeat(ctx, statement, len(args), func(prepared *sql.Stmt, i int) error {
		_, err := prepared.ExecContext(unwatched, args[i]...)
		return err
	})
}

func (s sqliteTx) query(ctx context.Context, statement string, args, into []any, row func()) error {
	err := s.queryEach(ctx, statement, [][]any{args}, into, func(int) { row() })
	if err != nil && strings.Contains(err.Error(), "integer overflow") { // SUM has no error code for it
		return ErrTooLarge
	}
	return err
}

func (s sqliteTx) queryEach(ctx context.Context, statement string, args [][]any, into []any, row func(int)) error {
	return s.repeat(ctx, statement, len(args), func(prepared *sql.Stmt, i int) error {
		rows, err := prepared.QueryContext(ctx, listsAsJSON(args[i])...)
		if err != nil {
			return err
		}
		for err == nil && rows.Next() {
			if err = rows.Scan(into...); err == nil {
				row(i)
			}
		}
		return errors.Join(err, rows.Err(), rows.Close())
	})
}

func (s sqliteTx) repeat(ctx context.Context, statement string, times int, run func(*sql.Stmt, int) error) error {
	if times == 0 {
		return nil
	}
	prepared, err := s.tx.PrepareContext(ctx, forSQLite(statement))
	if err != nil {
		return err
	}
	for i := 0; i < times && err == nil; i++ {
		err = run(prepared, i)
	}
	return errors.Join(err, prepared.Close())
}

func (s sqliteTx) insert(ctx context.Context, table, columns string, rows [][]any) error {
	return s.execEach(ctx, "INSERT INTO "+table+" ("+columns+") "+sqliteValues(columns), rows)
}

func (s sqliteTx) upsert(ctx context.Context, table, keys, values, assignments string, rows [][]any) error {
	return s.execEach(ctx, upsertStatement(table, keys, values, assignments, sqliteValues(keys+", "+values)), rows)
}

// sqliteValues has unnumbered parameters, which the driver binds faster.
func sqliteValues(columns string) string {
	return "VALUES (?" + strings.Repeat(", ?", strings.Count(columns, ",")) + ")"
}

func (sqliteTx) isPostgres() bool { return false }

func (sqliteTx) lockSchema(context.Context) error { return nil }

func (sqliteTx) commitAsynchronously(context.Context) error { return nil }
