package sqlstore

import (
	"context"
	"errors"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
)

// A report that waits for the locks of a migration has a snapshot from before it, in which the new
// totals are empty.
func testReportDuringMigration(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, spin(1, "acme", "2026-03-15 12:00:00", 10, 0))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var turnoverMinor int64
	report := func() error {
		return f.Read(ctx, func(v *View) error {
			res, err := v.Revenue(ctx, march, Grouping{})
			for _, row := range res.GetTotals() {
				turnoverMinor += row.GetTurnoverMinor()
			}
			return err
		})
	}
	var early errgroup.Group
	f.ok(f.db.write(ctx, func(tx dbTx) error {
		_, err := migrate(ctx, tx)
		early.Go(report)
		for waiting := false; err == nil && !waiting; {
			err = scan(ctx, tx, "SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'store_state'::regclass AND NOT granted)", nil, &waiting)
		}
		return err
	}))
	if err := early.Wait(); !errors.Is(err, errNotMigrated) {
		t.Fatalf("a report that began during the migration returned a turnover of %d and the error %v", turnoverMinor, err)
	}
	f.ok(report())
	equal(t, "turnover after the migration", turnoverMinor, 10)
}

// A dropped partition also disappears from older snapshots, which do not know of the retention yet.
func testReportDuringRetention(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.deliver(spin(1, "acme", "2026-01-15 12:00:00", 1, 0), spin(2, "acme", "2026-03-15 12:00:00", 1, 0))
	f.cfg.DetailRetention = 30 * 24 * time.Hour
	f.view(func(ctx context.Context, v *View) {
		f.settle()
		if res, err := v.Rounds(ctx, Filter{}, "acme", "", 10); !errors.Is(err, errPartitionDropped) {
			t.Errorf("a list that began before the deletion returned %d rounds, the coverage %v and the error %v", len(res.GetRounds()), res.GetCoverage(), err)
		}
		if _, err := v.Round(ctx, Filter{}, "acme-1", ""); !errors.Is(err, errPartitionDropped) {
			t.Errorf("a round that has just been deleted returned %v", err)
		}
	})
	f.view(func(ctx context.Context, v *View) {
		res := must(v.Rounds(ctx, Filter{}, "acme", "", 10))
		equal(t, "rounds after the deletion", len(res.GetRounds()), 1)
		equal(t, "start of the history", res.GetCoverage().GetDetailsFromDay(), "2026-02-01")
	})
}
