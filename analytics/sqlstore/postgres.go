package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// postgresSettings apply to every transaction. The tables can grow much faster than their
// statistics, so the planner must prefer indexes. The timeout frees the locks of a frozen
// instance.
const postgresSettings = "; SET LOCAL enable_seqscan = off; SET LOCAL jit = off; SET LOCAL idle_in_transaction_session_timeout = '30s'"

// These are the SQLSTATEs for a row without a partition, and for a write to a standby.
const checkViolation, readOnlyTransaction = "23514", "25006"

// Unless the URL sets them, these replace the defaults of pgx, which waits for minutes before
// it gives up on a silent host.
const (
	connectTimeout = 5 * time.Second
	pingTimeout    = 2 * time.Second
)

// postgres has two pools, so that reports and writes never wait for each other's connections.
// It keeps no state in a session, so it works behind a pooler in transaction mode.
type postgres struct {
	writers, readers *pgxpool.Pool
	// settings follows BEGIN.
	settings string
}

func openPostgres(url string) (*postgres, error) {
	cfg, err := pgxpool.ParseConfig(url)
	if err != nil {
		// pgx cannot always remove the password from a malformed URL, so its error is dropped.
		return nil, errors.New("the PostgreSQL URL, or a file that it names, is not valid; write postgres://USER:PASSWORD@HOST:PORT/DATABASE and percent-encode special characters")
	}
	cfg.ConnConfig.ConnectTimeout, cfg.PingTimeout = cmp.Or(cfg.ConnConfig.ConnectTimeout, connectTimeout), cmp.Or(cfg.PingTimeout, pingTimeout)
	if !strings.Contains(url, "default_query_exec_mode=") {
		cfg.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe // no named statements
	}
	p := &postgres{settings: postgresSettings}
	if path, ok := cfg.ConnConfig.RuntimeParams["search_path"]; ok {
		delete(cfg.ConnConfig.RuntimeParams, "search_path")
		p.settings += "; SELECT set_config('search_path', E'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(path) + "', true)"
	}
	writers := cfg.Copy()
	if writers.ConnConfig.ValidateConnect == nil && !strings.Contains(url, "target_session_attrs=") {
		writers.ConnConfig.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	if p.writers, err = pgxpool.NewWithConfig(context.Background(), writers); err != nil {
		return nil, err
	}
	if !strings.Contains(url, "pool_max_conns=") {
		cfg.MaxConns = readConnections
	}
	if p.readers, err = pgxpool.NewWithConfig(context.Background(), cfg); err != nil {
		p.writers.Close()
		return nil, err
	}
	return p, nil
}

func (p *postgres) write(ctx context.Context, fn func(dbTx) error) error {
	err := inPostgres(ctx, p.writers, "BEGIN ISOLATION LEVEL READ COMMITTED"+p.settings, fn)
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && failure.Code == readOnlyTransaction {
		// The server was demoted and has kept its connections. Its data may become stale too.
		p.writers.Reset()
		p.readers.Reset()
	}
	return err
}

func (p *postgres) read(ctx context.Context, fn func(dbTx) error) error {
	// The timeout ends a query whose caller has given up, even if the request to cancel it is lost.
	return inPostgres(ctx, p.readers, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL statement_timeout = '1min'"+p.settings, fn)
}

func inPostgres(ctx context.Context, pool *pgxpool.Pool, begin string, fn func(dbTx) error) error {
	return pgx.BeginTxFunc(ctx, pool, pgx.TxOptions{BeginQuery: begin}, func(tx pgx.Tx) error { return fn(postgresTx{tx}) })
}

func (p *postgres) close() error {
	p.writers.Close()
	p.readers.Close()
	return nil
}

type postgresTx struct{ tx pgx.Tx }

func (p postgresTx) exec(ctx context.Context, statement string, args ...any) error {
	// Bytewise order is faster than a locale's, and is the same as SQLite's.
	_, err := p.tx.Exec(ctx, strings.ReplaceAll(statement, " TEXT ", ` TEXT COLLATE "C" `), args...)
	return err
}

func (p postgresTx) execEach(ctx context.Context, statement string, args [][]any) error {
	return p.queryEach(ctx, statement, args, nil, func(int) {})
}

func (p postgresTx) query(ctx context.Context, statement string, args, into []any, row func()) error {
	return p.queryEach(ctx, statement, [][]any{args}, into, func(int) { row() })
}

func (p postgresTx) queryEach(ctx context.Context, statement string, args [][]any, into []any, row func(int)) error {
	if len(args) == 0 {
		return nil
	}
	var batch pgx.Batch
	for i := range args {
		batch.Queue(statement, args[i]...).Query(func(rows pgx.Rows) error {
			_, err := pgx.ForEachRow(rows, into, func() error {
				row(i)
				return nil
			})
			return err
		})
	}
	return p.tx.SendBatch(ctx, &batch).Close()
}

func (p postgresTx) insert(ctx context.Context, table, columns string, rows [][]any) error {
	if len(rows) == 0 {
		return nil
	}
	_, err := p.tx.CopyFrom(ctx, pgx.Identifier{table}, strings.Split(columns, ", "), pgx.CopyFromRows(rows))
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && failure.Code == checkViolation {
		return fmt.Errorf("%w: %w", errNoPartition, err)
	}
	return err
}

// upsert sends one statement with an array for each column.
func (p postgresTx) upsert(ctx context.Context, table, keys, values, assignments string, rows [][]any) error {
	if len(rows) == 0 {
		return nil
	}
	arrays, parameters := make([]any, len(rows[0])), make([]string, len(rows[0]))
	for i, value := range rows[0] {
		var sqlType string
		switch value.(type) {
		case string:
			arrays[i], sqlType = columnOf[string](rows, i), "text"
		case []byte:
			arrays[i], sqlType = columnOf[[]byte](rows, i), "bytea"
		default:
			arrays[i], sqlType = columnOf[int64](rows, i), "bigint"
		}
		parameters[i] = fmt.Sprintf("unnest($%d::%s[])", i+1, sqlType)
	}
	return p.exec(ctx, upsertStatement(table, keys, values, assignments, "SELECT "+strings.Join(parameters, ", ")), arrays...)
}

func columnOf[T any](rows [][]any, index int) []T {
	column := make([]T, len(rows))
	for i, row := range rows {
		column[i] = row[index].(T)
	}
	return column
}

func (p postgresTx) lockSchema(ctx context.Context) error {
	return p.exec(ctx, "SELECT pg_advisory_xact_lock(hashtext('edgereel-schema'))")
}

func (p postgresTx) commitAsynchronously(ctx context.Context) error {
	return p.exec(ctx, "SET LOCAL synchronous_commit = off")
}

func (postgresTx) isPostgres() bool { return true }

func (postgresTx) plus(a, b string) string { return a + " + " + b }

func (postgresTx) exactSum() string { return "SUM" }
