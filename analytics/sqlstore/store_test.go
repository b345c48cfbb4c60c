package sqlstore

import (
	"context"
	"errors"
	"math"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestSQLite(t *testing.T) {
	tier.CI(t)
	testStore(t, newSQLite)
}

func TestPostgres(t *testing.T) {
	tier.CI(t)
	server := servers.Postgres(t, "fsync=off")
	// Every table is published, and every statement passes a pooler, as in many installations.
	direct := must(pgx.Connect(t.Context(), server.URL))
	defer direct.Close(t.Context())
	must(direct.Exec(t.Context(), "CREATE PUBLICATION everything FOR ALL TABLES"))
	database := schemasOf(servers.PgBouncer(t, server))
	testStore(t, database)
	for name, test := range map[string]func(*testing.T, newDatabase){
		"partitions": testPartitions, "users' objects": testUsersObjects, "linear rewind": testLinearRewind, "slow reports": testSlowReports,
		"users' keys": testUsersKeys, "report during a migration": testReportDuringMigration, "report during the retention": testReportDuringRetention,
	} {
		t.Run(name, func(t *testing.T) { test(t, database) })
	}
	t.Run("server crash", func(t *testing.T) {
		tier.Long(t)
		f := openFixture(t, server.URL, 1)
		events := []*event{spin(1, "acme", "2026-03-01 12:00:00", 10, 0), spin(2, "acme", "2026-03-01 12:00:00", 10, 0)}
		f.deliver(events[0])
		next := batchOf(must(f.Cursor(t.Context(), 1)), events[1:])
		server.Stop()
		if f.Write(t.Context(), next) == nil {
			t.Fatal("a write succeeded without a server")
		}
		server.Start()
		from, err := f.Cursor(t.Context(), 1)
		if err != nil { // the pool still had its old connection
			from = must(f.Cursor(t.Context(), 1))
		}
		f.deliver(events[from.GetSeq():]...)
		equal(t, "rounds", f.count("rounds"), 2)
		equal(t, "turnover", f.turnoverByDay("acme"), map[string]int64{"2026-03-01": 20})
	})
}

func testStore(t *testing.T, database newDatabase) {
	for name, test := range map[string]func(*testing.T, newDatabase){
		"reports": testReports, "returns": testReturns, "business days": testBusinessDays, "changed zone": testChangedZone, "coverage": testCoverage,
		"two instances": testTwoInstances, "failed batch": testFailedBatch, "rewind": testRewind, "extreme values": testExtremeValues,
		"eight decimals": testEightDecimals, "seamless": testSeamless, "migration": testMigration, "migration after a deletion": testMigrationAfterDeletion,
		"zones in the feed": testZonesInTheFeed, "added shard": testAddedShard, "stored zones": testStoredZones, "periods close": testPeriodsClose, "months": testMonths, "pages": testPages,
		"interrupted rewind": testInterruptedRewind, "restatement": testRestatement, "deleted rows": testDeletedRows, "retention": testRetention,
		"overflow": testOverflow, "other operators": testOtherOperators, "unknown zone": testUnknownZone, "lost commits": testLostCommits,
		"pruned ledger": testPrunedLedger, "round opened in a gap": testRoundOpenedInGap, "pruned zone": testPrunedZone,
		"restatement after an added shard": testRestatementAfterAddedShard, "opening balances": testOpeningBalances, "write-off before the balances": testWriteOffBeforeBalances,
		"restatement from the ledger": testRestatementFromTheLedger, "days of a lost interval": testLostIntervalDays,
		"additions": testAdditionsMigration, "corrections": testCorrections, "corrections of earlier releases": testCorrectionsOfEarlierReleases,
		"jackpots": testJackpots, "jackpot changes": testJackpotChanges, "pruned jackpots": testPrunedJackpots, "jackpots after a migration": testJackpotsAfterMigration,
	} {
		t.Run(name, func(t *testing.T) {
			if name == "opening balances" || name == "months" {
				tier.CI(t)
			}
			test(t, database)
		})
	}
}

func testTwoInstances(t *testing.T, database newDatabase) {
	shared, alone := database(t), openFixture(t, newSQLite(t), 1, 2)
	instances := []*fixture{openFixture(t, shared, 1, 2), openFixture(t, shared, 1, 2)}
	var work errgroup.Group
	for _, shard := range []uint32{1, 2} {
		events := new(history).extend(shard, 120)
		alone.deliver(events...)
		for i, f := range instances {
			work.Go(func() error {
				for {
					from := must(f.Cursor(t.Context(), shard))
					left := events[from.GetSeq()/events[0].GetSeq():]
					if len(left) == 0 {
						return nil
					}
					if err := f.Write(t.Context(), batchOf(from, left[:min(len(left), 11+6*i)])); err != nil && !errors.Is(err, analytics.ErrCursorMoved) {
						return err
					}
				}
			})
		}
	}
	alone.ok(work.Wait())
	stale := batchOf(&edgereelv1.Cursor{Shard: 1}, new(history).extend(1, 5))
	if err := instances[0].Write(t.Context(), stale); !errors.Is(err, analytics.ErrCursorMoved) {
		t.Errorf("a batch from an old cursor returned %v", err)
	}
	equal(t, "contents", instances[1].everything(), alone.everything())
}

func (f *fixture) execute(statement string) {
	f.ok(f.db.write(f.t.Context(), func(tx dbTx) error { return tx.exec(f.t.Context(), statement) }))
}

func testFailedBatch(t *testing.T, database newDatabase) {
	f, events := openFixture(t, database(t), 1), new(history).extend(1, 60)
	f.deliver(events[:30]...)
	contents, cursor := f.everything(), must(f.Cursor(t.Context(), 1))
	f.execute("ALTER TABLE win_bounds RENAME TO hidden") // the last table that a batch writes
	if f.Write(t.Context(), batchOf(cursor, events[30:])) == nil {
		t.Fatal("the batch did not fail")
	}
	f.execute("ALTER TABLE hidden RENAME TO win_bounds")
	equal(t, "cursor", must(f.Cursor(t.Context(), 1)), cursor)
	equal(t, "contents", f.everything(), contents)

	f.execute("INSERT INTO applied_migrations VALUES ('from a later release')")
	if err := f.Prepare(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "upgrade the service") {
		t.Errorf("a newer schema returned %v", err)
	}
}

func testRewind(t *testing.T, database newDatabase) {
	events, other := new(history).extend(1, 300), new(history).extend(2, 60)
	f, clean := openFixture(t, database(t), 1, 2), openFixture(t, newSQLite(t), 1, 2)
	f.deliver(other...)
	f.deliver(events...)
	clean.deliver(other...)
	clean.deliver(events[:130]...)
	whole, lost := f.everything(), map[string]int{}
	for _, table := range []string{"rounds", "steps", "transactions"} {
		lost[table] = f.count(table) - clean.count(table)
	}
	kept := events[129].GetSeq()
	f.respond(1, kept, &edgereelv1.FollowResponse{Rewind: &edgereelv1.Rewind{KeptSeq: kept, LostToSeq: events[299].GetSeq(), Epoch: 2}})
	equal(t, "contents after the rewind", f.everything(), clean.everything())
	for table, want := range lost {
		equal(t, "void "+table, f.count("void_"+table+" WHERE voided_by_epoch = 2"), max(1, want))
	}
	f.deliver(events[130:]...)
	equal(t, "contents after the sequences and round ids were used again", f.everything(), whole)
}

// One brand's input must not stop the sink for the others.
func testExtremeValues(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	var events []*event
	for i := range 4 {
		amount := []int64{math.MaxInt64 - 1, 1 - math.MaxInt64}[i%2]
		events = append(events, &event{
			Shard: 1, Seq: uint64(i + 1), TimeMs: at("2026-03-01 12:00:00"), Kind: []string{"deposit", "withdraw"}[i%2], Operator: "whale", Wallet: "w",
			Currency: "EUR", AmountMinor: amount, ChangeMinor: amount, TransactionId: "a\x00'; --\n" + strings.Repeat("?", i),
		})
	}
	f.deliver(append(events, spin(5, "acme", "2026-03-01 12:00:00", 10, 3))...)
	f.view(func(ctx context.Context, v *View) {
		equal(t, "matches", len(must(v.Transactions(ctx, Filter{}, events[1].GetTransactionId(), "", 10)).GetTransactions()), 1)
		equal(t, "balance", must(v.Reconciliation(ctx, Filter{FromDay: "2026-03-01", ToDay: "2026-03-01", Operator: "acme"})).GetRows()[0].GetClosingMinor(), -7)
		if res, err := v.Reconciliation(ctx, march); !errors.Is(err, ErrTooLarge) {
			t.Errorf("a sum above 64 bits returned %v, %v", res, err)
		}
	})
}

// A total that was above 64 bits for a while must still be exact afterwards.
func testOverflow(t *testing.T, database newDatabase) {
	const huge = math.MaxInt64 - 1000
	f, seq := openFixture(t, database(t), 1), uint64(0)
	pay := func(day string, amounts ...int64) (res *edgereelv1.GetReconciliationResponse, err error) {
		for _, amount := range amounts {
			seq++
			f.deliver(&event{Shard: 1, Seq: seq, TimeMs: at(day + " 12:00:00"), Kind: "reverse", Operator: "acme", AmountMinor: amount, ChangeMinor: amount})
		}
		f.view(func(ctx context.Context, v *View) { res, err = v.Reconciliation(ctx, march) })
		return res, err
	}
	equal(t, "opening balance", must(pay("2026-02-01", 123, huge, huge, -huge, -huge)).GetRows()[0].GetOpeningMinor(), 123)
	must(pay("2026-02-02", huge))
	if _, err := pay("2026-02-03", huge); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a sum of days above 64 bits returned %v", err)
	}
	equal(t, "opening balance", must(pay("2026-02-04", -huge, -huge)).GetRows()[0].GetOpeningMinor(), 123)
}

// Sums above 53 bits are exact, and a figure that is derived from two sums never wraps around.
func testEightDecimals(t *testing.T, database newDatabase) {
	const large = 1<<61 + 1
	f, seq := openFixture(t, database(t), 1), uint64(0)
	play := func(times int, costMinor int64, change func(*event)) {
		for range times {
			seq++
			e := spin(seq, "acme", "2026-03-02 12:00:00", costMinor, large)
			e.Currency, e.Exponent = "USDT", 8
			change(e)
			f.deliver(e)
		}
	}
	leaveOpen := func(e *event) { e.ClosesRound = false }
	play(3, 1e13+1, func(*event) {})
	play(1, large, leaveOpen)
	f.view(func(ctx context.Context, v *View) {
		equal(t, "revenue", must(v.Revenue(ctx, march, Grouping{})).GetTotals()[0].GetGgrMinor(), 3*(1e13+1-large))
		equal(t, "liability", must(v.Liability(ctx, Filter{})).GetRows()[0].GetLiabilityMinor(), 2*large)
	})
	play(1, large, leaveOpen)
	play(2, 0, func(e *event) { e.Grant = "spring" })
	f.view(func(ctx context.Context, v *View) {
		_, revenueErr := v.Revenue(ctx, march, Grouping{})
		if _, err := v.Liability(ctx, Filter{}); !errors.Is(err, ErrTooLarge) || !errors.Is(revenueErr, ErrTooLarge) {
			t.Errorf("above 64 bits, the liability returned %v and the revenue %v", err, revenueErr)
		}
	})
}

// The cursors of a feed for one operator have passed the events of all others.
func testOtherOperators(t *testing.T, database newDatabase) {
	location := database(t)
	for _, operator := range []string{"acme", "", "zenith", "acme"} {
		store := must(Open(Config{Database: location, Operator: operator}))
		for _, err := range []error{store.Prepare(t.Context(), []uint32{1}), store.Read(t.Context(), func(*View) error { return nil })} {
			if (err == nil) != (operator == "acme") {
				t.Errorf("a service for %q returned %v", operator, err)
			}
		}
		store.Close()
	}
}

// If the database has lost its newest commits, a restore or a write-off can change a final
// report without a rewind.
func testLostCommits(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	version := func() (text string) {
		f.view(func(_ context.Context, v *View) { text = v.Version(&edgereelv1.ReportCoverage{}) })
		return text
	}
	for _, res := range []*edgereelv1.FollowResponse{
		{Cursor: &edgereelv1.Cursor{Shard: 1, Epoch: 2, Seq: 1}},
		{Cursor: &edgereelv1.Cursor{Shard: 1, Epoch: 2, Seq: 5}, Gap: &edgereelv1.SequenceRange{FromSeq: 2, ToSeq: 5}},
	} {
		before := version()
		f.ok(f.Write(t.Context(), analytics.Batch{From: must(f.Cursor(t.Context(), 1)), FollowResponse: res}))
		if version() == before {
			t.Errorf("cached reports survive %v", res)
		}
	}
}

// A host that has lost its power does not refuse connections.
func TestLong_PostgresSkipsASilentHost(t *testing.T) {
	tier.Long(t)
	silent := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	defer silent.Close()
	location := must(url.Parse(servers.Postgres(t).URL))
	location.Host = silent.Addr().String() + "," + location.Host
	store := must(Open(Config{Database: location.String()}))
	defer store.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := store.Prepare(ctx, []uint32{1}); err != nil {
		t.Error(err)
	}
}

func TestOpen_KeepsPasswordsOutOfErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, database := range []string{"", "mysql://u:hunter2@127.0.0.1/d", "postgres://u:hunter2@127.0.0.1:port/d", "host=127.0.0.1 password=hunter2"} {
		if _, err := Open(Config{Database: database}); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q returned %v", database, err)
		}
	}
}
