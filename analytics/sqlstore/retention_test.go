package sqlstore

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func testDeletedRows(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	opening, closing := spin(7, "acme", "2026-03-11 23:00:00", 1, 0), spin(8, "acme", "2026-03-12 01:00:00", 0, 0)
	opening.ClosesRound, closing.OpensRound, closing.Round = false, false, opening.GetRound()
	f.deliver(deposit(1, "acme", "2026-03-09 12:00:00", 1), deposit(2, "acme", "2026-03-10 12:00:00", 1), deposit(3, "acme", "2026-03-11 12:00:00", 1),
		deposit(4, "zenith", "2026-03-11 12:00:00", 1), spin(5, "acme", "2026-03-11 12:00:00", 1, 90), spin(6, "acme", "2026-03-11 12:00:00", 1, 50), opening, closing)
	deletedDays := func() (days [][]string) {
		f.view(func(ctx context.Context, v *View) {
			days = [][]string{
				must(v.Transactions(ctx, march, "", "", 1)).GetCoverage().GetDeletedDays(),
				must(v.Transactions(ctx, Filter{FromDay: "2026-03-10", ToDay: "2026-03-11", Operator: "acme"}, "", "", 1)).GetCoverage().GetDeletedDays(),
				must(v.LargeWins(ctx, march, 0, 5)).GetCoverage().GetDeletedDays(),
				must(v.Round(ctx, Filter{}, opening.GetRound(), "")).GetCoverage().GetDeletedDays(),
				strings.Fields(must(v.Transactions(ctx, Filter{}, "d1", "", 1)).GetCoverage().GetDetailsFromDay()),
			}
		})
		return days
	}
	equal(t, "deleted days at first", deletedDays(), [][]string{nil, nil, nil, nil, {}})
	for _, rows := range []string{"transactions WHERE day = '2026-03-09' OR operator = 'zenith'", "rounds WHERE win_minor = 50", "steps WHERE day = '2026-03-11'"} {
		f.execute("DELETE FROM " + rows)
	}
	equal(t, "deleted days", deletedDays(), [][]string{{"2026-03-09", "2026-03-11"}, nil, {"2026-03-11"}, {"2026-03-11"}, {"2026-03-10"}})
}

func testRetention(t *testing.T, database newDatabase) {
	f, h := openFixture(t, database(t), 1, 2), &history{start: "2026-01-20", days: 60}
	first, second := h.extend(1, 200), h.extend(2, 100)
	totals := func() (all []any) {
		f.view(func(ctx context.Context, v *View) {
			all = []any{must(v.Revenue(ctx, spring, Grouping{Day: true, Game: true})), must(v.Reconciliation(ctx, spring)), must(v.Returns(ctx, spring))}
		})
		return all
	}
	f.cfg.DetailRetention = 30 * 24 * time.Hour
	f.deliver(first...)
	f.settle()
	equal(t, "payments of January while a shard lags", f.count("transactions WHERE day < '2026-02'") > 0, true)
	f.cfg.DetailRetention = 0
	f.deliver(second...)
	before, recent := totals(), f.count("rounds WHERE day > '2026-02'")

	f.cfg.DetailRetention = 30 * 24 * time.Hour
	for range 10 { // heartbeats alone do the work
		f.pass("2026-03-22 00:00:00", 1, 2)
	}
	for _, table := range detailTables {
		equal(t, table+" of January", f.count(table+" WHERE day < '2026-02'"), 0)
	}
	equal(t, "later rounds", f.count("rounds"), recent)
	equal(t, "totals", totals(), before)
	f.view(func(ctx context.Context, v *View) {
		january, february := Filter{FromDay: "2026-01-01", ToDay: "2026-01-31"}, Filter{FromDay: "2026-02-01", ToDay: "2026-02-28"}
		for filter, lacks := range map[*Filter]bool{&january: true, &february: false} {
			equal(t, "payments are missing from "+filter.FromDay, must(v.Transactions(ctx, *filter, "", "", 10)).GetCoverage().GetMissingRecords() > 0, lacks)
			equal(t, "wins are missing from "+filter.FromDay, must(v.LargeWins(ctx, *filter, 0, 10)).GetCoverage().GetMissingRecords() > 0, lacks)
		}
		equal(t, "start of the history", must(v.Rounds(ctx, Filter{}, "s1w0", "", 10)).GetCoverage().GetDetailsFromDay(), "2026-02-01")
		if _, err := v.Round(ctx, Filter{}, h.rounds[0].GetRound(), ""); !errors.Is(err, ErrUnknownRound) || !strings.Contains(err.Error(), "2026-02-01") {
			t.Errorf("a deleted round returned %v", err)
		}
	})

	f.rewindTo(first[150])
	if err := f.Write(t.Context(), f.rewindBatch(first[5])); !errors.Is(err, errRewindPruned) {
		t.Errorf("a rewind of deleted rows returned %v", err)
	}
	equal(t, "a lost day is provisional", f.coverage(Filter{FromDay: "2026-01-30", ToDay: "2026-01-30"}, false).GetProvisional(), true)
}
