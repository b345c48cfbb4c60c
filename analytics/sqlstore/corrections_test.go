package sqlstore

import (
	"context"
	"fmt"
	"testing"
)

// disputes returns payments from 10 to 12 March.
func disputes() (events []*event) {
	for i, p := range []struct {
		day                        int
		wallet, kind, id, original string
		amountMinor                int64
	}{
		{10, "a", "deposit", "in", "", 7777},
		{10, "a", "withdraw", "out", "", -4444},
		{10, "a", "chargeback", "dispute", "", -50000},
		{10, "b", "withdraw", "dispute", "", -50000},
		{10, "b", "correction", "goodwill", "", 50000}, // the day's corrections cancel out
		{11, "a", "reverse", "r1", "dispute", 50000},
		{11, "a", "reverse", "r2", "in", -7777},
		{11, "a", "reverse", "r3", "out", 4444},
		{11, "a", "reverse", "r4", "never arrived", 0},
		{11, "a", "correction", "fee", "", -900},
		{12, "a", "chargeback", "second", "", -30},
		{12, "a", "chargeback", "third", "", -5},
		{12, "a", "reverse", "r5", "third", 5},
	} {
		e := deposit(uint64(i+1), "acme", fmt.Sprintf("2026-03-%d 12:00:00", p.day), p.amountMinor)
		e.Wallet, e.Kind, e.TransactionId, e.OriginalTransactionId = p.wallet, p.kind, p.id, p.original
		events = append(events, e)
	}
	return events
}

const notSplit = "false 0 0 0 0"

var splitDisputes = []string{"true -50000 50000 0 0", "true 50000 -900 -7777 4444", "true -30 0 0 0", "true -30 49100 -7777 4444"}

// splits describes the three days of disputes and their month.
func (f *fixture) splits() (rows []string) {
	f.view(func(ctx context.Context, v *View) {
		days := must(v.Reconciliation(ctx, Filter{FromDay: "2026-03-10", ToDay: "2026-03-12"})).GetRows()
		for _, r := range append(days, must(v.MonthlyReconciliation(ctx, march)).GetRows()...) {
			rows = append(rows, fmt.Sprint(r.GetCorrectionsSplit(), r.GetChargebacksMinor(), r.GetManualCorrectionsMinor(), r.GetReversedDepositsMinor(), r.GetReversedWithdrawalsMinor()))
		}
	})
	return rows
}

func testCorrections(t *testing.T, database newDatabase) {
	f, events := openFixture(t, database(t), 1), disputes()
	f.deliver(events[:5]...)
	f.deliver(events[5:]...)
	equal(t, "sums", f.splits(), splitDisputes)
	f.view(func(ctx context.Context, v *View) {
		var kinds []string
		for _, row := range must(v.Transactions(ctx, Filter{FromDay: "2026-03-11", ToDay: "2026-03-11"}, "", "", 10)).GetTransactions() {
			kinds = append(kinds, row.GetReversedKind())
		}
		equal(t, "reversed kinds", kinds, []string{"chargeback", "deposit", "withdraw", "", ""})
	})
	f.rewindTo(events[5])
	equal(t, "sums after a restore", f.splits(), []string{splitDisputes[0], "true 50000 0 0 0", "true 0 0 0 0", "true 0 50000 0 0"})
	f.deliver(events[6:]...)
	f.execute("DELETE FROM transactions")
	f.ok(f.Prepare(t.Context(), []uint32{1}))
	equal(t, "sums without the payments", f.splits(), splitDisputes)
}

func testCorrectionsOfEarlierReleases(t *testing.T, database newDatabase) {
	f := releasedDatabase(t, database, disputes()...)
	restart := func() []string {
		f.ok(f.Prepare(t.Context(), []uint32{1}))
		return f.splits()
	}
	equal(t, "sums from v0.3.0", restart(), splitDisputes)
	equal(t, "the schema version, which v0.8.0 must accept", f.count("applied_migrations"), 5)

	// After a rollback from v0.5.0, v0.4.0 has voided one day and copied another.
	f.execute("UPDATE daily_corrections SET day = '2026-03-13' WHERE day = '2026-03-12'")
	equal(t, "a day that v0.4.0 copied", f.splits()[2], notSplit)
	equal(t, "that day once the migration is recorded", restart()[2], notSplit)
	f.execute(forgetAdditions)
	equal(t, "sums after the migration", restart(), splitDisputes)

	f.execute(forgetAdditions + "; DROP TABLE daily_corrections; DROP TABLE lost_intervals; DELETE FROM transactions WHERE day = '2026-03-10'")
	equal(t, "sums from v0.4.0 with a deleted day", restart(), []string{notSplit, notSplit, splitDisputes[2], notSplit})
}
