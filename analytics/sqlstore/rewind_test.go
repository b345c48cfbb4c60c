package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// failingDatabase loses its connection after some transactions.
type failingDatabase struct {
	database

	writesLeft int
}

var errDisconnected = errors.New("disconnected")

func (d *failingDatabase) write(ctx context.Context, fn func(dbTx) error) error {
	if d.writesLeft--; d.writesLeft < 0 {
		return errDisconnected
	}
	return d.database.write(ctx, fn)
}

func testInterruptedRewind(t *testing.T, database newDatabase) {
	events := new(history).extend(1, 300)
	f, kept := openFixture(t, database(t), 1), events[20]
	f.deliver(events...)
	epochs := []*edgereelv1.EpochStart{{Epoch: 1, FirstSeq: 1, Cluster: "a"}, {Epoch: 2, FirstSeq: 9000, Cluster: "b"}}
	heartbeat := batchOf(must(f.Cursor(t.Context(), 1)), events)
	heartbeat.Events, heartbeat.Cursor.Epochs = nil, epochs
	f.ok(f.Write(t.Context(), heartbeat))
	working := f.db
	// Each attempt commits one transaction, and leaves the database as it was at its cursor.
	for _, want := range []*edgereelv1.Cursor{
		{Shard: 1, Epoch: 2, Seq: 15000 - rewindSeqs, Epochs: epochs},
		{Shard: 1, Epoch: 1, Seq: 15000 - 2*rewindSeqs, Epochs: epochs[:1]},
		{Shard: 1, Epoch: 1, Seq: 15000 - 3*rewindSeqs, Epochs: epochs[:1]},
		{Shard: 1, Seq: kept.GetSeq()},
	} {
		batch := f.rewindBatch(kept)
		f.db = &failingDatabase{working, 1}
		err := f.Write(t.Context(), batch)
		f.db = working
		if errors.Is(err, errDisconnected) == (want.GetSeq() == kept.GetSeq()) {
			t.Fatalf("the attempt that should reach %v returned %v", want, err)
		}
		equal(t, "cursor", must(f.Cursor(t.Context(), 1)), want)
		equal(t, "provisional", f.coverage(Filter{FromDay: "2026-03-10", ToDay: "2026-03-10"}, false).GetProvisional(), true)
		clean := openFixture(t, newSQLite(t), 1)
		clean.deliver(events[:want.GetSeq()/50]...)
		equal(t, fmt.Sprint("contents at ", want.GetSeq()), f.everything(), clean.everything())
	}
}

// countingDatabase adds up the index entries of rounds that its transactions read.
type countingDatabase struct {
	database

	entries int64
}

func (d *countingDatabase) write(ctx context.Context, fn func(dbTx) error) error {
	const read = "SELECT SUM(pg_stat_get_xact_tuples_returned(indexrelid))::bigint FROM pg_index WHERE indrelid = 'rounds_2026_03'::regclass"
	return d.database.write(ctx, func(tx dbTx) error {
		var before, after int64
		err := errors.Join(scan(ctx, tx, read, nil, &before), fn(tx), scan(ctx, tx, read, nil, &after))
		d.entries += after - before
		return err
	})
}

func testLinearRewind(t *testing.T, database newDatabase) {
	const lost = 6 * rewindSeqs
	f := openFixture(t, database(t), 1)
	var events []*event
	for seq := range uint64(lost + 1) {
		e := spin(seq+1, "acme", "2026-03-10 12:00:00", 1, 0)
		e.Wallet = fmt.Sprint("w", seq%20)
		e.Round, events = fmt.Sprint(e.GetWallet(), "-", seq+1), append(events, e)
	}
	f.ok(f.Write(t.Context(), batchOf(&edgereelv1.Cursor{Shard: 1}, events)))
	// An older snapshot, such as a long query's, keeps deleted rows in the indexes.
	f.view(func(context.Context, *View) {
		counting := &countingDatabase{database: f.db}
		f.db = counting
		f.rewindTo(events[0])
		t.Logf("%d index entries for %d rounds", counting.entries, lost)
		if counting.entries < lost || counting.entries > 4*lost {
			t.Error("a rewind should read each round's index entries only a few times")
		}
	})
}

func (f *fixture) coverage(filter Filter, cumulative bool) (c *edgereelv1.ReportCoverage) {
	f.view(func(ctx context.Context, v *View) { c = must(v.Coverage(ctx, filter, cumulative)) })
	return c
}

func deposit(seq uint64, operator, when string, amountMinor int64) *event {
	return &event{
		Shard: 1, Seq: seq, TimeMs: at(when), Kind: "deposit", Operator: operator, Wallet: operator, Currency: "EUR",
		TransactionId: fmt.Sprint("d", seq), AmountMinor: amountMinor, ChangeMinor: amountMinor,
	}
}

func testRestatement(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1, 2)
	kept := []*event{spin(1, "acme", "2026-03-09 12:00:00", 1, 0), inShard(2, spin(1, "acme", "2026-03-09 12:00:00", 1, 0))}
	f.deliver(kept[0], deposit(2, "acme", "2026-03-10 12:00:00", 500), spin(3, "acme", "2026-03-12 01:00:00", 1000, 0))
	f.deliver(kept[1], inShard(2, spin(2, "acme", "2026-03-10 13:00:00", 10, 25)))
	f.pass("2026-03-12 02:00:00", 1, 2)
	f.rewindTo(kept[0])
	f.rewindTo(kept[1]) // no day is final at this moment
	f.pass("2026-03-14 00:00:00", 1, 2)
	restated := []*edgereelv1.Restatement{{Day: "2026-03-10", Epoch: 2, Operator: "acme", Currency: "EUR", Operations: 2, PaymentsMinor: 500, StakesMinor: 10, WinsMinor: 25}}
	for _, test := range []struct {
		filter     Filter
		cumulative bool
		want       []*edgereelv1.Restatement
	}{
		{Filter{FromDay: "2026-03-09"}, true, nil},
		{Filter{FromDay: "2026-03-10"}, false, restated},
		{Filter{FromDay: "2026-03-10", Operator: "zenith"}, false, nil},
		{Filter{FromDay: "2026-03-10", LimitGames: true}, false, []*edgereelv1.Restatement{{Day: "2026-03-10", Epoch: 2}}},
		{Filter{FromDay: "2026-03-11"}, false, nil},
		{Filter{FromDay: "2026-03-11"}, true, restated}, // its opening balance has changed
		{Filter{FromDay: "2026-03-12"}, true, nil},      // it was not final
	} {
		test.filter.ToDay = test.filter.FromDay
		equal(t, fmt.Sprintf("restatements of %+v", test.filter), f.coverage(test.filter, test.cumulative).GetRestatements(), test.want)
	}
	f.view(func(ctx context.Context, v *View) {
		found := must(v.Transactions(ctx, Filter{}, "d2", "", 10))
		if len(found.GetTransactions()) != 0 || len(found.GetVoided()) != 1 || found.GetVoided()[0].GetVoidedByEpoch() != 2 {
			t.Errorf("the search for a lost payment returned %v", found)
		}
		equal(t, "another brand's lost payments", len(must(v.Transactions(ctx, Filter{Operator: "zenith"}, "d2", "", 10)).GetVoided()), 0)
	})
}

// The service may learn of an added shard, which makes every day provisional, just before it learns of a restore.
func testRestatementAfterAddedShard(t *testing.T, database newDatabase) {
	f, kept := openFixture(t, database(t), 1), spin(1, "acme", "2026-03-10 10:00:00", 1, 0)
	f.deliver(kept, spin(2, "acme", "2026-03-10 12:00:00", 10, 0))
	f.pass("2026-03-11 12:00:00", 1)
	f.ok(f.Prepare(t.Context(), []uint32{1, 2}))
	f.rewindTo(kept)
	equal(t, "restated days", f.rowsOf("SELECT day FROM restatements"), []string{"2026-03-10"})
}
