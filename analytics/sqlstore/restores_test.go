package sqlstore

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"testing"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// restoreAfter returns the first response of a cluster that started at a later time.
func restoreAfter(kept *event, cluster, started string, voided ...*event) *edgereelv1.FollowResponse {
	seq := kept.GetSeq() + 1
	res := &edgereelv1.FollowResponse{
		Events: []*event{{Shard: 1, Epoch: 2, Seq: seq, TimeMs: kept.GetTimeMs(), Kind: "new_epoch", Details: map[string]string{
			"cluster": cluster, "lost_from_ms": fmt.Sprint(kept.GetTimeMs()), "lost_until_ms": fmt.Sprint(at(started)),
		}}},
		Cursor:      &edgereelv1.Cursor{Shard: 1, Epoch: 2, Seq: seq + 9, Epochs: []*edgereelv1.EpochStart{{Epoch: 1, FirstSeq: 1, Cluster: "a"}, {Epoch: 2, FirstSeq: seq, Cluster: cluster}}},
		WatermarkMs: at("2026-03-20 00:00:00"),
	}
	for _, e := range voided {
		res.VoidedPayments = append(res.VoidedPayments, &edgereelv1.VoidedPayment{Payment: e, VoidedByEpoch: 2})
	}
	return res
}

func (f *fixture) receive(res *edgereelv1.FollowResponse) {
	f.t.Helper()
	f.ok(f.Write(f.t.Context(), analytics.Batch{From: must(f.Cursor(f.t.Context(), 1)), FollowResponse: res}))
}

func (f *fixture) restatedDays(operator string) (days []string) {
	for _, r := range f.coverage(Filter{FromDay: march.FromDay, ToDay: march.ToDay, Operator: operator}, false).GetRestatements() {
		days = append(days, r.GetDay())
	}
	return days
}

// pastRestore is a feed that has only one response, and ends the service once that is stored.
type pastRestore struct {
	res  *edgereelv1.FollowResponse
	stop func()
}

func (pastRestore) Shards(context.Context) ([]uint32, error) { return []uint32{1}, nil }

func (p pastRestore) Follow(ctx context.Context, req *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error] {
	return func(yield func(*edgereelv1.FollowResponse, error) bool) {
		if req.GetAfter().GetSeq()+1 == p.res.GetEvents()[0].GetSeq() {
			yield(p.res, nil)
			p.stop()
		}
		<-ctx.Done()
	}
}

func testRestatementFromTheLedger(t *testing.T, database newDatabase) {
	kept, lost := spin(1, "acme", "2026-03-10 10:00:00", 1, 0), deposit(2, "acme", "2026-03-10 12:00:00", 500)
	restore := restoreAfter(kept, "b", "2026-03-12 02:00:00", lost)
	for name, fill := range map[string]func(*fixture){
		"rebuilt": func(f *fixture) { f.receive(restore) },
		"rewound": func(f *fixture) {
			f.deliver(lost)
			f.pass("2026-03-12 01:00:00", 1)
			f.rewindTo(kept)
			f.receive(restore)
			equal(t, "lost amount", f.coverage(march, false).GetRestatements()[0].GetPaymentsMinor(), 500)
		},
		"rebuilt by an earlier release": func(f *fixture) {
			plain := restoreAfter(kept, "b", "2026-03-12 02:00:00")
			plain.Events[0].Details = map[string]string{"cluster": "b"}
			f.receive(plain)
			ctx, stop := context.WithTimeout(t.Context(), batchTimeout)
			defer stop()
			analytics.New(slog.New(slog.DiscardHandler), analytics.Pipeline{Feed: pastRestore{restore, stop}, Sink: f.Store}).Run(ctx)
		},
	} {
		f := openFixture(t, database(t), 1)
		f.deliver(kept)
		fill(f)
		equal(t, name+": restated days", f.restatedDays(""), []string{"2026-03-10", "2026-03-11"})
		equal(t, name+": unread restores", len(must(f.UnreadRestores(t.Context(), 1))), 0)
		equal(t, name+": intervals of a later day", len(f.coverage(Filter{FromDay: "2026-03-12", ToDay: "2026-03-12"}, true).GetLostIntervals()), 0)
		equal(t, name+": intervals of a search", f.coverage(Filter{OnlyPayments: true}, false).GetLostIntervals(),
			[]*edgereelv1.LostInterval{{Epoch: 2, FromMs: kept.GetTimeMs(), UntilMs: at("2026-03-12 02:00:00")}})
		f.view(func(ctx context.Context, v *View) {
			equal(t, name+": search", must(v.Transactions(ctx, Filter{}, "d2", "", 10)), &edgereelv1.ListTransactionsResponse{Voided: []*edgereelv1.ReportedTransaction{{
				TransactionId: "d2", Kind: "deposit", Operator: "acme", Wallet: "acme", Currency: "EUR", AmountMinor: 500, TimeMs: lost.GetTimeMs(), Day: "2026-03-10", Shard: 1, Seq: 2, VoidedByEpoch: 2,
			}}})
		})
	}
}

func testLostIntervalDays(t *testing.T, database newDatabase) {
	f, kept := openFixture(t, database(t), 1), spin(2, "acme", "2026-03-10 20:00:00", 1, 0)
	f.deliver(spin(1, "zenith", "2026-03-10 10:00:00", 1, 0), kept)
	restore := restoreAfter(kept, "b", "2026-03-10 21:00:00")
	restore.Events = append(restore.Events, &event{Shard: 1, Seq: 4, TimeMs: kept.GetTimeMs(), Kind: "operator", Operator: "acme", Details: map[string]string{"time_zone": "Asia/Tokyo"}})
	f.receive(restore)
	equal(t, "a day that a lost change of zone ended", f.restatedDays("acme"), []string{"2026-03-10"})
	equal(t, "a day that had not ended", f.restatedDays("zenith"), nil)

	later := spin(3, "acme", "2026-03-10 20:30:00", 1, 0)
	f.rewindTo(kept)
	f.deliver(later)
	f.receive(restoreAfter(later, "c", "2026-03-10 22:00:00"))
	equal(t, "intervals after a second restore of the same backup", f.coverage(Filter{OnlyPayments: true}, false).GetLostIntervals(),
		[]*edgereelv1.LostInterval{{Epoch: 2, FromMs: later.GetTimeMs(), UntilMs: at("2026-03-10 22:00:00")}})
}
