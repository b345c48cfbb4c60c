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
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// batchTimeout ends a write to a host that has failed without closing its connections.
const batchTimeout = time.Minute

// Config configures a Store.
type Config struct {
	// Database is a postgres:// URL or the path of a SQLite file.
	Database string
	// Operator is the only operator in the feed, or "" if the feed has all.
	Operator string
	// DetailRetention is how long rounds, steps and payments are kept at least, or 0 to keep them forever.
	DetailRetention time.Duration
	// TimeZones returns the current time zone of each operator. It is called only if the
	// feed does not name a zone. Operators that it omits use UTC, as do all if it is nil.
	TimeZones func(context.Context) (map[string]Zone, error)
	// Now defaults to time.Now.
	Now func() time.Time
	// Logger may be nil.
	Logger *slog.Logger
}

// Store is an [analytics.Sink]. It is safe for concurrent use.
type Store struct {
	cfg         Config
	db          database
	maintenance maintenance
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
	err := s.db.write(ctx, func(tx dbTx) error {
		added, err := migrate(ctx, tx)
		if err != nil {
			return err
		}
		if err := s.claim(ctx, tx); err != nil {
			return err
		}
		// An added shard has no watermark yet, but a restore must still know which days were final.
		var finalMS int64
		if err := scan(ctx, tx, "SELECT COALESCE(MIN(watermark_ms), 0) FROM cursors", nil, &finalMS); err != nil {
			return err
		}
		var rows [][]any
		for _, shard := range shards {
			rows = append(rows, []any{shard, api.FormatCursor(&edgereelv1.Cursor{Shard: shard})})
		}
		if err := tx.execEach(ctx, "INSERT INTO cursors VALUES ($1, $2, 0) ON CONFLICT DO NOTHING", rows); err != nil {
			return err
		}
		if err := tx.exec(ctx, "UPDATE store_state SET final_ms = $1 WHERE final_ms < $1", finalMS); err != nil {
			return err
		}
		if err := revise(ctx, tx); err != nil || !added {
			return err
		}
		return completeCorrections(ctx, tx)
	})
	if err == nil {
		s.partitionTables(ctx)
		s.maintenance.due.Store(true)
	}
	return err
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
	return tx.exec(ctx, "UPDATE store_state SET revision = $1", newRevision())
}

func newRevision() string { return rand.Text() }

// Cursor implements [analytics.Sink].
func (s *Store) Cursor(ctx context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	var text string
	err := s.db.write(ctx, func(tx dbTx) error {
		return scan(ctx, tx, "SELECT cursor FROM cursors WHERE shard = $1", []any{shard}, &text)
	})
	if err != nil {
		return nil, err
	}
	return api.ParseCursor(text)
}

// Write implements [analytics.Sink]. A rewind that fails may have moved the cursor part of the way.
func (s *Store) Write(ctx context.Context, batch analytics.Batch) error {
	if batch.GetRewind() != nil {
		return s.rewind(ctx, batch)
	}
	var zones map[string]Zone
	write := func(ctx context.Context, tx dbTx) error { return s.writeBatch(ctx, tx, batch, zones) }
	err := s.commit(ctx, write)
	if errors.Is(err, errNeedsZones) {
		if zones, err = s.currentZones(ctx); err == nil {
			err = s.commit(ctx, write)
		}
	}
	if errors.Is(err, errNoPartition) {
		if err = s.addPartitions(ctx, batch.GetEvents()); err == nil {
			err = s.commit(ctx, write)
		}
	}
	if err == nil {
		s.maintain(ctx)
	}
	return err
}

// commit runs a transaction that moves a cursor.
func (s *Store) commit(ctx context.Context, fn func(context.Context, dbTx) error) error {
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	return s.db.write(ctx, func(tx dbTx) error {
		// A crash of the database loses a batch together with its cursor, so it is copied again.
		if err := tx.commitAsynchronously(ctx); err != nil {
			return err
		}
		return fn(ctx, tx)
	})
}

// moveCursor locks a shard, and returns its previous watermark.
func moveCursor(ctx context.Context, tx dbTx, from, to *edgereelv1.Cursor, watermarkMS int64) (previousMS int64, _ error) {
	var stored string
	if err := scan(ctx, tx, "SELECT cursor, watermark_ms FROM cursors WHERE shard = $1 FOR UPDATE", []any{from.GetShard()}, &stored, &previousMS); err != nil {
		return 0, err
	}
	if stored != api.FormatCursor(from) {
		return 0, analytics.ErrCursorMoved
	}
	if err := moveJackpotCursor(ctx, tx, from.GetShard(), api.FormatCursor(to)); err != nil {
		return 0, err
	}
	return previousMS, tx.exec(ctx, "UPDATE cursors SET cursor = $2, watermark_ms = $3 WHERE shard = $1", from.GetShard(), api.FormatCursor(to), watermarkMS)
}

func (s *Store) writeBatch(ctx context.Context, tx dbTx, batch analytics.Batch, zones map[string]Zone) error {
	shard := int64(batch.From.GetShard())
	watermarkMS, err := moveCursor(ctx, tx, batch.From, batch.GetCursor(), batch.GetWatermarkMs())
	if err != nil {
		return err
	}
	switch {
	case batch.GetGap() != nil:
		err = insertGap(ctx, tx, batch, watermarkMS)
	case batch.GetBalances() != nil:
		err = s.storeBalances(ctx, tx, batch, zones)
	case len(batch.GetEvents()) > 0:
		err = s.ingest(ctx, tx, shard, batch.GetEvents(), zones)
	}
	if err == nil {
		err = storeRestores(ctx, tx, batch.FollowResponse)
	}
	if err == nil && watermarkMS == 0 {
		err = tx.exec(ctx, "UPDATE gaps SET before_ms = $2 WHERE shard = $1 AND before_ms = 0", shard, batch.GetWatermarkMs())
	}
	if err == nil && changesPast(batch, watermarkMS) {
		err = revise(ctx, tx)
	}
	if watermarkMS/maintenanceIntervalMS != batch.GetWatermarkMs()/maintenanceIntervalMS {
		s.maintenance.due.Store(true)
	}
	return err
}

// changesPast reports whether a batch can change a report that was final. A new epoch or a gap
// can, if it replaces commits that the database has lost.
func changesPast(batch analytics.Batch, watermarkMS int64) bool {
	for _, e := range batch.GetEvents() {
		if e.GetTimeMs() < watermarkMS {
			return true
		}
	}
	return batch.GetGap() != nil || batch.GetCursor().GetEpoch() != batch.From.GetEpoch() || batch.GetWatermarkMs() < watermarkMS
}
