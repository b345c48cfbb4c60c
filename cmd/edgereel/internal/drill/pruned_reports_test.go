package drill_test

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/analytics"
	"github.com/edgereel/edgereel/internal/analytics/sqlstore"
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
	ctx, cancel := context.WithCancel(c.t.Context())
	var copying sync.WaitGroup
	defer copying.Wait()
	defer cancel()
	feed := c.client.Feed(func() (string, error) { return c.token, nil })
	copying.Go(func() {
		analytics.New(slog.New(slog.DiscardHandler), analytics.Pipeline{Name: "reports", Feed: feed, Sink: store}).Run(ctx)
	})
	eventually(c.t, "a reconciliation that closes", func() (closes bool) {
		today := time.Now().UTC().Format(time.DateOnly)
		filter := sqlstore.Filter{FromDay: today, ToDay: today}
		_ = store.Read(ctx, func(v *sqlstore.View) error { // it fails until the schema exists
			rows := must(v.Reconciliation(ctx, filter))(c.t).GetRows()
			closes = len(rows) == 1 && [2]int64{rows[0].GetClosingMinor(), rows[0].GetClosingEscrowMinor()} == want &&
				must(v.Coverage(ctx, filter, true))(c.t).GetMissingRecords() == 0
			return nil
		})
		return closes
	})
}
