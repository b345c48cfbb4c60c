package drill_test

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/sqlstore"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// rebuildReports fills an empty database from the pruned ledger.
func (a *aged) rebuildReports(c *cluster) *sqlstore.Store {
	store := must(sqlstore.Open(sqlstore.Config{Database: filepath.Join(c.t.TempDir(), "reports.db")}))(c.t)
	c.t.Cleanup(func() { check(c.t, store.Close()) })
	a.checkReconciliation(c, store)
	return store
}

// checkReconciliation copies the feed until today's reconciliation is complete and equals the wallets.
func (a *aged) checkReconciliation(c *cluster, store *sqlstore.Store) {
	var want [2]int64
	for _, id := range []string{a.anna, a.idle, a.absent, a.held} {
		w := c.show(id).GetWallet()
		want[0], want[1] = want[0]+w.GetBalanceMinor(), want[1]+w.GetHeldMinor()
	}
	// The day on which history begins is incomplete. That is today if the old records fill their last segment.
	retention := must(must(c.client.Node("eu", c.token))(c.t).GetRetention(c.t.Context(), &edgereelv1.GetRetentionRequest{}))(c.t)
	firstWholeDay := time.UnixMilli(retention.GetShards()[0].GetPruned().GetBeginsMs()).UTC().AddDate(0, 0, 1).Format(time.DateOnly)
	c.copyFeedUntil(store, "a reconciliation that closes", func(ctx context.Context, v *sqlstore.View) bool {
		day := max(time.Now().UTC().Format(time.DateOnly), firstWholeDay)
		filter := sqlstore.Filter{FromDay: day, ToDay: day}
		rows := must(v.Reconciliation(ctx, filter))(c.t).GetRows()
		return len(rows) == 1 && [2]int64{rows[0].GetClosingMinor(), rows[0].GetClosingEscrowMinor()} == want &&
			must(v.Coverage(ctx, filter, true))(c.t).GetMissingRecords() == 0
	})
}

// copyFeedUntil runs the analytics service until the database meets a condition.
func (c *cluster) copyFeedUntil(store *sqlstore.Store, what string, condition func(context.Context, *sqlstore.View) bool) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var copying sync.WaitGroup
	defer copying.Wait()
	defer cancel()
	feed := c.client.Feed(func() (string, error) { return c.token, nil })
	copying.Go(func() {
		analytics.New(slog.New(slog.DiscardHandler), analytics.Pipeline{Name: "reports", Feed: feed, Sink: store}).Run(ctx)
	})
	patience.Until(c.t, what, func() (met bool) {
		_ = store.Read(ctx, func(v *sqlstore.View) error { // it fails until the schema exists
			met = condition(ctx, v)
			return nil
		})
		return met
	})
}
