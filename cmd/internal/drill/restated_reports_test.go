package drill_test

import (
	"context"
	"database/sql"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

// A restore undoes a deposit of the day before, and the report database is lost too.
func testRestatedReports(t *testing.T, l lost) {
	wait.For(t.Context(), 24*time.Hour)
	c := startCluster(t, l.restore(t, "prod-2", "--time", l.beforeWrong()).dir)
	path := filepath.Join(t.TempDir(), "reports.db")
	store := must(sqlstore.Open(sqlstore.Config{Database: path}))(t)
	defer store.Close()
	day := time.UnixMilli(l.wrongMS).UTC().Format(time.DateOnly)
	restated := func(ctx context.Context, v *sqlstore.View) bool {
		coverage := must(v.Coverage(ctx, sqlstore.Filter{FromDay: day, ToDay: day, Operator: "acme"}, false))(t)
		found := must(v.Transactions(ctx, sqlstore.Filter{Operator: "acme"}, "=wrong", "", 10))(t)
		return !coverage.GetProvisional() && len(coverage.GetRestatements()) == 1 && len(found.GetTransactions()) == 0 &&
			slices.ContainsFunc(found.GetVoided(), func(p *edgereelv1.ReportedTransaction) bool {
				return p.GetAmountMinor() == 5000 && p.GetTimeMs() == l.wrongMS && p.GetWallet() == l.wallets[anna] && p.GetVoidedByEpoch() == 2
			})
	}
	c.copyFeedUntil(store, "the restatement in an empty database", restated)

	db := must(sql.Open("sqlite", path+"?_pragma=busy_timeout(30000)"))(t)
	defer db.Close()
	must(db.ExecContext(t.Context(), "DELETE FROM lost_intervals; DELETE FROM void_transactions"))(t)
	c.copyFeedUntil(store, "the restatement in a database as v0.4.0 would have rebuilt it", restated)
}
