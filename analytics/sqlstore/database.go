package sqlstore

import (
	"context"
	"strconv"
	"strings"
)

// readConnections is enough for several tenants' reports, and leaves room for the writers in
// PgBouncer's default pool of 20.
const readConnections = 12

// database hides the differences between PostgreSQL and SQLite. Statements are written for
// PostgreSQL.
type database interface {
	// write runs fn in a transaction, and commits it if fn returns nil.
	write(ctx context.Context, fn func(dbTx) error) error
	// read runs fn on a consistent snapshot. It is only for reports, which can use up its connections.
	read(ctx context.Context, fn func(dbTx) error) error
	close() error
}

// dbTx is a database transaction. The callbacks of its queries must not use it.
type dbTx interface {
	exec(ctx context.Context, statement string, args ...any) error
	// execEach runs a statement once for each list of arguments.
	execEach(ctx context.Context, statement string, args [][]any) error
	// query scans each row into the pointers, and then calls row.
	query(ctx context.Context, statement string, args, into []any, row func()) error
	// queryEach runs a query once for each list of arguments, and passes its index to row.
	queryEach(ctx context.Context, statement string, args [][]any, into []any, row func(i int)) error
	insert(ctx context.Context, table, columns string, rows [][]any) error
	// upsert inserts rows with distinct keys, or applies the assignments to the stored row, t.
	upsert(ctx context.Context, table, keys, values, assignments string, rows [][]any) error
	// plus returns the expression that adds two integers of any size.
	plus(a, b string) string
	// exactSum returns the name of the aggregate function for integers of any size.
	exactSum() string
	// commitAsynchronously lets the commit return before it is on disk.
	commitAsynchronously(ctx context.Context) error
	// lockSchema waits until no other instance is migrating.
	lockSchema(ctx context.Context) error
	isPostgres() bool
}

// scan runs a query that returns at most one row.
func scan(ctx context.Context, tx dbTx, statement string, args []any, into ...any) error {
	return tx.query(ctx, statement, args, into, func() {})
}

func placeholders(n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = "$" + strconv.Itoa(i+1)
	}
	return strings.Join(list, ", ")
}

// upsertStatement takes its rows from source. The key columns come first.
func upsertStatement(table, keys, values, assignments, source string) string {
	return "INSERT INTO " + table + " AS t (" + keys + ", " + values + ") " + source + " ON CONFLICT (" + keys + ") DO UPDATE SET " + assignments
}

// storable replaces NUL, which an id may contain but a PostgreSQL text may not.
func storable(text string) string { return strings.ReplaceAll(text, "\x00", "\ufffd") }

// conditions builds a WHERE clause.
type conditions struct {
	terms []string
	args  []any
}

// and adds a term, which has a question mark for each argument.
func (c *conditions) and(term string, args ...any) *conditions {
	for _, arg := range args {
		term = strings.Replace(term, "?", c.arg(arg), 1)
	}
	c.terms = append(c.terms, term)
	return c
}

// arg adds an argument for another part of the statement, and returns its placeholder.
func (c *conditions) arg(value any) string {
	if text, ok := value.(string); ok {
		value = storable(text)
	}
	c.args = append(c.args, value)
	return "$" + strconv.Itoa(len(c.args))
}

func (c *conditions) clause() string {
	if len(c.terms) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(c.terms, " AND ")
}
