package analyticscmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// InScratchSchema implements bench.Postgres.
func (Commands) InScratchSchema(ctx context.Context, databaseURL string, fn func(schemaURL string) error) (err error) {
	u, err := url.Parse(databaseURL)
	if err == nil {
		_, err = pgx.ParseConfig(databaseURL)
	}
	if err != nil { // its text may include the password
		return errors.New("the PostgreSQL URL is not valid; write postgres://USER@HOST:PORT/DATABASE and percent-encode special characters")
	}
	schema, query := "edgereel_bench_"+strings.ToLower(rand.Text()), u.Query()
	query.Set("search_path", schema)
	u.RawQuery = strings.ReplaceAll(query.Encode(), "+", "%20")
	if err := execInSchema(ctx, u.String(), schema, "CREATE SCHEMA "+schema); err != nil {
		return fmt.Errorf("cannot create a temporary schema; check the URL and the user's CREATE privilege: %w", err)
	}
	defer func() {
		drop := "DROP SCHEMA " + schema + " CASCADE"
		if failed := execInSchema(context.WithoutCancel(ctx), u.String(), schema, drop); failed != nil {
			err = errors.Join(err, fmt.Errorf("the temporary schema remains; run %q: %w", drop, failed))
		}
	}()
	return fn(u.String())
}

// execInSchema runs a statement, provided that the URL selects only the schema. A connection
// pooler can ignore that setting, and generated rounds would then reach the real tables.
func execInSchema(ctx context.Context, schemaURL, schema, statement string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	conn, err := pgx.Connect(ctx, schemaURL)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }() // no transaction is open
	var path string
	if err := conn.QueryRow(ctx, "SHOW search_path").Scan(&path); err != nil {
		return err
	}
	if path != schema {
		return errors.New("the server ignores search_path in the URL; connect without a connection pooler")
	}
	_, err = conn.Exec(ctx, statement)
	return err
}
