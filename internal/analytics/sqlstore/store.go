// Package sqlstore copies the change feed into PostgreSQL or SQLite, and reads reports from
// it. docs/reference/report-schema.md describes the tables.
//
// A batch is one transaction. It locks its shard's cursor, which excludes other instances,
// and inserts its rows. It then locks the row of store_state and updates the totals, which
// all shards share so that a report's cost does not grow with their number.
package sqlstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/analytics"
)

// batchTimeout ends a write to a host that has failed without closing its connections.
const batchTimeout = time.Minute

// Config configures a Store.
type Config struct {
	// Database is a postgres:// URL or the path of a SQLite file.
	Database string
	// Operator is the only operator in the feed, or "" if the feed has all.
	Operator string
	// TimeZones returns the current IANA time zone of each operator. Operators that it
	// omits use UTC, as do all if it is nil.
	TimeZones func(context.Context) (map[string]string, error)
	// Now defaults to time.Now.
	Now func() time.Time
	// Logger may be nil.
	Logger *slog.Logger
}

// Store is an [analytics.Sink]. It is safe for concurrent use.
type Store struct {
	cfg         Config
	db          database
	zonesReadAt atomic.Pointer[time.Time]
}

// Open returns a Store. It does not connect to the database.
func Open(cfg Config) (*Store, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Store{cfg: cfg}
	var err error
	switch scheme, _, isURL := strings.Cut(cfg.Database, "://"); {
	case isURL && (scheme == "postgres" || scheme == "postgresql"):
		s.db, err = openPostgres(cfg.Database)
	case isURL, cfg.Database == "", strings.Contains(cfg.Database, "host="), strings.Contains(cfg.Database, "dbname="):
		err = errors.New("the database must be a postgres:// URL or the path of a SQLite file")
	default:
		s.db, err = openSQLite(cfg.Database)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Close closes the connections.
func (s *Store) Close() error { return s.db.close() }

// Prepare migrates the schema and gives every shard a cursor.
func (s *Store) Prepare(ctx context.Context, shards []uint32) error {
	return s.db.write(ctx, func(tx dbTx) error {
		if err := migrate(ctx, tx); err != nil {
			return err
		}
		if err := s.claim(ctx, tx); err != nil {
			return err
		}
		var rows [][]any
		for _, shard := range shards {
			rows = append(rows, []any{shard, api.FormatCursor(&edgereelv1.Cursor{Shard: shard})})
		}
		if err := tx.execEach(ctx, "INSERT INTO cursors VALUES ($1, $2, 0) ON CONFLICT DO NOTHING", rows); err != nil {
			return err
		}
		return revise(ctx, tx)
	})
}

// claim records whose events a new database holds, and checks it for any other.
func (s *Store) claim(ctx context.Context, tx dbTx) error {
	if err := tx.exec(ctx, "UPDATE store_state SET only_operator = $1 WHERE revision = ''", s.cfg.Operator); err != nil {
		return err
	}
	var stored string
	if err := scan(ctx, tx, "SELECT only_operator FROM store_state", nil, &stored); err != nil {
		return err
	}
	return s.checkOperator(stored)
}

// checkOperator refuses a database that was filled for other operators. The cursors of a feed
// for one operator pass the events of all others, so the totals would silently lack them.
func (s *Store) checkOperator(stored string) error {
	if stored != s.cfg.Operator {
		return fmt.Errorf("the database was created with operator: %q, but the setting is now %q; change it back, or use an empty database", stored, s.cfg.Operator)
	}
	return nil
}

// revise invalidates every cached report, including the final ones.
func revise(ctx context.Context, tx dbTx) error {
	return tx.exec(ctx, "UPDATE store_state SET revision = $1", rand.Text())
}

// Cursor implements [analytics.Sink].
func (s *Store) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	var text string
	err := s.db.read(ctx, func(tx dbTx) error {
		return scan(ctx, tx, "SELECT cursor FROM cursors WHERE shard = $1", []any{shard}, &text)
	})
	if err != nil {
		return nil, err
	}
	return api.ParseCursor(text)
}

// Write implements [analytics.Sink].
func (s *Store) Write(ctx context.Context, batch analytics.Batch) error {
	if batch.GetRewind() == nil { // a rewind can have any size
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, batchTimeout)
		defer cancel()
	}
	if err := s.refreshZones(ctx, batch.GetEvents()); err != nil {
		return err
	}
	return s.db.write(ctx, func(tx dbTx) error {
		// A crash of the database loses a batch together with its cursor, so it is copied again.
		if err := tx.commitAsynchronously(ctx); err != nil {
			return err
		}
		shard := batch.From.GetShard()
		var cursor string
		var watermarkMS int64
		if err := scan(ctx, tx, "SELECT cursor, watermark_ms FROM cursors WHERE shard = $1 FOR UPDATE", []any{shard}, &cursor, &watermarkMS); err != nil {
			return err
		}
		if cursor != api.FormatCursor(batch.From) {
			return analytics.ErrCursorMoved
		}
		err := tx.exec(ctx, "UPDATE cursors SET cursor = $2, watermark_ms = $3 WHERE shard = $1", shard, api.FormatCursor(batch.GetCursor()), batch.GetWatermarkMs())
		if err != nil {
			return err
		}
		switch gap := batch.GetGap(); {
		case batch.GetRewind() != nil:
			err = rewind(ctx, tx, shard, batch.GetRewind())
		case gap != nil:
			err = tx.exec(ctx, "INSERT INTO gaps VALUES ($1, $2, $3, $4, $5)", shard, gap.GetFromSeq(), gap.GetToSeq(), watermarkMS, batch.GetWatermarkMs())
		case len(batch.GetEvents()) > 0:
			err = ingest(ctx, tx, batch.GetEvents())
		}
		if err == nil && watermarkMS == 0 {
			err = tx.exec(ctx, "UPDATE gaps SET before_ms = $2 WHERE shard = $1 AND before_ms = 0", shard, batch.GetWatermarkMs())
		}
		if err == nil && changesPast(batch, watermarkMS) {
			err = revise(ctx, tx)
		}
		return err
	})
}

// changesPast reports whether a batch can change a report that was final. A new epoch or a gap
// can, if it replaces commits that the database has lost.
func changesPast(batch analytics.Batch, watermarkMS int64) bool {
	for _, e := range batch.GetEvents() {
		if e.GetTimeMs() < watermarkMS {
			return true
		}
	}
	return batch.GetRewind() != nil || batch.GetGap() != nil || batch.GetCursor().GetEpoch() != batch.From.GetEpoch() || batch.GetWatermarkMs() < watermarkMS
}
