package sqlstore

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// sendBalances writes the balances after the events of shard 1, with one old round in each page.
func (f *fixture) sendBalances(events []*event, prunedSeq uint64) {
	last, open, accounts := events[len(events)-1], map[string]*event{}, map[[2]string]bool{}
	for _, e := range events {
		if accounts[[2]string{e.GetOperator(), e.GetCurrency()}] = true; e.GetOpensRound() && e.GetSeq() <= prunedSeq {
			open[e.GetRound()] = proto.CloneOf(e)
		}
		if r := open[e.GetRound()]; e.GetClosesRound() {
			delete(open, e.GetRound())
		} else if r != nil && e.GetKind() == "play" {
			r.RoundWinMinor, r.Seq, r.ChangeMinor, r.JackpotContributions = e.GetRoundWinMinor(), 0, 0, nil
		}
	}
	send := func(b *edgereelv1.ShardBalances) {
		equal(f.t, "need for balances", must(f.NeedsBalances(f.t.Context(), 1)), true)
		f.respond(1, last.GetSeq(), &edgereelv1.FollowResponse{Balances: b, WatermarkMs: last.GetTimeMs()})
	}
	for _, r := range open {
		send(&edgereelv1.ShardBalances{OldRounds: []*event{r}, More: true})
	}
	b := &edgereelv1.ShardBalances{Jackpots: countersAfter(events, "2026-12-31")}
	for a := range accounts {
		state := stateAfter(events, "2026-12-31", a[0], a[1])
		b.Totals = append(b.Totals, &edgereelv1.BalanceTotal{Operator: a[0], Currency: a[1], BalanceMinor: state[0], DebtMinor: state[2]})
	}
	send(b)
	equal(f.t, "need for balances", must(f.NeedsBalances(f.t.Context(), 1)), false)
}

// prunedFixture has the first response for a shard whose events before an index are pruned.
func prunedFixture(t *testing.T, database newDatabase, events []*event, first int) (_ *fixture, prunedSeq uint64) {
	f, seq := openFixture(t, database(t), 1, 2), events[first].GetSeq()-1
	f.respond(1, seq, &edgereelv1.FollowResponse{
		Gap: &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: seq}, Pruned: &edgereelv1.PrunedHistory{ToSeq: seq, BeginsMs: events[first].GetTimeMs()},
	})
	return f, seq
}

// completeDays checks every reconciliation and liability that claims to be complete against a
// database that has all events, and counts them.
func (f *fixture) completeDays(events []*event) (count int) {
	whole := openFixture(f.t, newSQLite(f.t), 1, 2)
	for _, shard := range []uint32{1, 2} {
		whole.deliver(slices.DeleteFunc(slices.Clone(events), func(e *event) bool { return e.GetShard() != shard })...)
	}
	read := func(of *fixture, day Filter) (reports []proto.Message) {
		of.view(func(ctx context.Context, v *View) {
			if must(v.Coverage(ctx, day, true)).GetMissingRecords() == 0 {
				reports = []proto.Message{must(v.Reconciliation(ctx, day)), must(v.Liability(ctx, day))}
			}
		})
		return reports
	}
	for day := "2026-02-24"; day <= "2026-03-06"; day = AddDays(day, 1) {
		for _, operator := range []string{"acme", "zenith", "idle"} {
			filter := Filter{FromDay: day, ToDay: day, Operator: operator}
			if got := read(f, filter); got != nil {
				equal(f.t, fmt.Sprint("reports of ", filter), got, read(whole, filter))
				count++
			}
		}
	}
	return count
}

func testOpeningBalances(t *testing.T, database newDatabase) {
	idle := &event{Shard: 1, Seq: 1, TimeMs: at("2026-02-20 12:00:00"), Kind: "deposit", Operator: "idle", Wallet: "i", Currency: "EUR", TransactionId: "i", AmountMinor: 9, ChangeMinor: 9}
	events, other := append([]*event{idle}, closingHistory(1)...), closingHistory(2)
	// Rounds that the pruned records have left open close or continue both before and after the balances.
	const first = 100
	for _, balancesAt := range []int{first + 1, first + 25, 290} {
		f, prunedSeq := prunedFixture(t, database, events, first)
		f.deliver(other...)
		f.deliver(events[first:balancesAt]...)
		equal(t, "complete days without balances", f.completeDays(slices.Concat(events[:balancesAt], other)), 0)
		f.sendBalances(events[:balancesAt], prunedSeq)
		f.deliver(events[balancesAt:]...)
		if complete := f.completeDays(slices.Concat(events, other)); complete < 3*4 {
			t.Errorf("with the balances at %d, only %d days are complete", balancesAt, complete)
		}

		kept := events[:first+10]
		if f.rewindTo(kept[len(kept)-1]); balancesAt > len(kept) {
			f.sendBalances(kept, prunedSeq)
		}
		if complete := f.completeDays(slices.Concat(kept, other)); complete < 3*4 {
			t.Errorf("with the balances at %d, only %d days are complete after a restore", balancesAt, complete)
		}
	}
}

// The balances include the written-off records, so they would be wrong for the days before those.
func testWriteOffBeforeBalances(t *testing.T, database newDatabase) {
	events := closingHistory(1)
	f, prunedSeq := prunedFixture(t, database, events, 20)
	f.deliver(events[20:280]...)
	f.respond(1, events[289].GetSeq(), &edgereelv1.FollowResponse{Gap: &edgereelv1.SequenceRange{FromSeq: events[280].GetSeq(), ToSeq: events[289].GetSeq()}})
	f.deliver(events[290:]...)
	f.sendBalances(events, prunedSeq)
	equal(t, "complete days", f.completeDays(events), 0)
}
