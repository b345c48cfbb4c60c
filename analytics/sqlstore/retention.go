package sqlstore

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// pruneRows is how many rows one step deletes from a table that has no partition to drop.
const pruneRows = 4096

// detailTables grow with the number of operations.
var detailTables = []string{"rounds", "steps", "transactions"}

// prune deletes some details of the months that are older than the retention. It returns false if
// none are left.
func (s *Store) prune(ctx context.Context) (deleted bool, _ error) {
	if s.cfg.DetailRetention == 0 {
		return false, nil
	}
	month, err := s.announcePruning(ctx)
	if err != nil || month == "" {
		return false, err
	}
	for _, table := range append(slices.Clone(detailTables), "casino_rounds") {
		err := s.db.write(ctx, func(tx dbTx) (err error) {
			if deleted, err = dropPartition(ctx, tx, table, month); err == nil && !deleted {
				deleted, err = deleteOldest(ctx, tx, table, firstDayOf(month))
			}
			return err
		})
		if err != nil {
			return false, fmt.Errorf("delete %s before %s: %w", table, month, err)
		}
		if deleted {
			return true, nil
		}
	}
	s.maintenance.prunedBefore = month
	return false, nil
}

// announcePruning returns the first month to keep, or "" if there is nothing to delete. From then
// on, reports say that the earlier details are deleted.
func (s *Store) announcePruning(ctx context.Context) (month string, _ error) {
	err := s.db.write(ctx, func(tx dbTx) error {
		var watermarkMS int64
		var oldest string
		if err := scan(ctx, tx, "SELECT COALESCE(MIN(watermark_ms), 0), (SELECT COALESCE(MIN(day), '') FROM daily_balances) FROM cursors", nil, &watermarkMS, &oldest); err != nil {
			return err
		}
		// The watermark keeps the months that a shard is still writing, and the extra day allows for time zones.
		first := time.UnixMilli(min(watermarkMS, s.cfg.Now().UnixMilli())).Add(-s.cfg.DetailRetention).UTC().AddDate(0, 0, -1).Format(monthLayout)
		if oldest == "" || first <= monthOf(oldest) || first == s.maintenance.prunedBefore {
			return nil
		}
		month = first
		return tx.exec(ctx, "UPDATE store_state SET details_from_day = $1, revision = $2 WHERE details_from_day < $1", firstDayOf(month), newRevision())
	})
	return month, err
}

// deleteOldest follows the primary key, because not every table has an index of days.
func deleteOldest(ctx context.Context, tx dbTx, table, beforeDay string) (bool, error) {
	var shard, lastSeq int64
	var shards []int64
	if err := tx.query(ctx, "SELECT shard FROM cursors ORDER BY shard", nil, []any{&shard}, func() { shards = append(shards, shard) }); err != nil {
		return false, err
	}
	for _, shard := range shards {
		err := scan(ctx, tx, "SELECT COALESCE(MAX(seq), 0) FROM (SELECT seq, day FROM "+table+" WHERE shard = $1 ORDER BY seq LIMIT $2) AS oldest WHERE day < $3",
			[]any{shard, pruneRows, beforeDay}, &lastSeq)
		if err != nil {
			return false, err
		}
		if lastSeq == 0 {
			continue
		}
		if err := tx.exec(ctx, "DELETE FROM "+table+" WHERE shard = $1 AND seq <= $2 AND day < $3", shard, lastSeq, beforeDay); err != nil {
			return false, err
		}
		return true, notePruned(ctx, tx, [][]any{{shard, lastSeq}})
	}
	return false, nil
}

// notePruned takes pairs of a shard and its newest deleted sequence, which a rewind must not pass.
func notePruned(ctx context.Context, tx dbTx, rows [][]any) error {
	return tx.upsert(ctx, "pruned_shards", "shard", "last_seq", "last_seq = excluded.last_seq WHERE excluded.last_seq > t.last_seq", rows)
}
