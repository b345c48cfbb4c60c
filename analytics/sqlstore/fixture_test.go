package sqlstore

import (
	stdcmp "cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/servers"
)

type event = edgereelv1.FeedEvent

// newDatabase returns the location of an empty database.
type newDatabase func(testing.TB) string

func newSQLite(t testing.TB) string { return filepath.Join(t.TempDir(), "a dir?#%", "reports.db") }

func schemasOf(server *servers.Server) newDatabase {
	return func(t testing.TB) string {
		schema, conn := fmt.Sprint("s", rand.Uint64()), must(pgx.Connect(t.Context(), server.URL))
		defer conn.Close(t.Context())
		must(conn.Exec(t.Context(), "CREATE SCHEMA "+schema))
		location := must(url.Parse(server.URL))
		query := location.Query()
		query.Set("search_path", schema)
		location.RawQuery = query.Encode()
		return location.String()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		t.Errorf("%s (-want +got):\n%.3000s", what, diff)
	}
}

func at(text string) int64 { return must(time.Parse("2006-01-02 15:04:05", text)).UnixMilli() }

type fixture struct {
	*Store

	t     testing.TB
	zones map[string]string
	nowMS int64
	// changedAtMS says when the settings of an operator in zones last changed.
	changedAtMS map[string]int64
}

func openFixture(t testing.TB, database string, shards ...uint32) *fixture {
	f := &fixture{t: t, nowMS: at("2027-01-01 00:00:00")}
	f.Store = must(Open(Config{
		Database: database, Now: func() time.Time { return time.UnixMilli(f.nowMS) }, TimeZones: f.timeZones,
	}))
	t.Cleanup(func() { f.Close() })
	f.ok(f.Prepare(t.Context(), shards))
	return f
}

func (f *fixture) timeZones(context.Context) (map[string]Zone, error) {
	zones := map[string]Zone{}
	for operator, name := range f.zones {
		zones[operator] = Zone{name, f.changedAtMS[operator]}
	}
	return zones, nil
}

func (f *fixture) ok(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func batchOf(from *edgereelv1.Cursor, events []*event) analytics.Batch {
	last := events[len(events)-1]
	return analytics.Batch{From: from, FollowResponse: &edgereelv1.FollowResponse{
		Events: events, WatermarkMs: last.GetTimeMs(), Cursor: &edgereelv1.Cursor{Shard: last.GetShard(), Seq: last.GetSeq()},
	}}
}

// deliver writes events of one shard, in batches that split rounds.
func (f *fixture) deliver(events ...*event) {
	f.t.Helper()
	for part := range slices.Chunk(events, 97) {
		f.ok(f.Write(f.t.Context(), batchOf(must(f.Cursor(f.t.Context(), part[0].GetShard())), part)))
	}
}

// respond writes a response without events.
func (f *fixture) respond(shard uint32, seq uint64, res *edgereelv1.FollowResponse) {
	f.t.Helper()
	res.Cursor = &edgereelv1.Cursor{Shard: shard, Seq: seq}
	f.ok(f.Write(f.t.Context(), analytics.Batch{From: must(f.Cursor(f.t.Context(), shard)), FollowResponse: res}))
}

func (f *fixture) view(fn func(context.Context, *View)) {
	f.t.Helper()
	f.ok(f.Read(f.t.Context(), func(v *View) error {
		fn(f.t.Context(), v)
		return nil
	}))
}

func (f *fixture) count(rows string) (n int) {
	f.view(func(ctx context.Context, v *View) { f.ok(scan(ctx, v.tx, "SELECT COUNT(*) FROM "+rows, nil, &n)) })
	return n
}

// settle completes the maintenance that further batches would.
func (f *fixture) settle() {
	f.t.Helper()
	for more := true; more; {
		counted, pruned := must(f.countPeriod(f.t.Context())), must(f.prune(f.t.Context()))
		more = counted || pruned
	}
}

// pass moves every shard's watermark, as heartbeats do.
func (f *fixture) pass(when string, shards ...uint32) {
	f.t.Helper()
	for _, shard := range shards {
		f.respond(shard, must(f.Cursor(f.t.Context(), shard)).GetSeq(), &edgereelv1.FollowResponse{WatermarkMs: at(when)})
	}
}

// rewindTo undoes the events of a shard after the kept one.
func (f *fixture) rewindTo(kept *event) {
	f.t.Helper()
	f.ok(f.Write(f.t.Context(), f.rewindBatch(kept)))
}

func (f *fixture) rewindBatch(kept *event) analytics.Batch {
	from := must(f.Cursor(f.t.Context(), kept.GetShard()))
	return analytics.Batch{From: from, FollowResponse: &edgereelv1.FollowResponse{
		Rewind: &edgereelv1.Rewind{KeptSeq: kept.GetSeq(), LostToSeq: from.GetSeq(), Epoch: 2},
		Cursor: &edgereelv1.Cursor{Shard: kept.GetShard(), Seq: kept.GetSeq()}, WatermarkMs: kept.GetTimeMs(),
	}}
}

// spring covers every history.
var spring = Filter{FromDay: "2026-01-01", ToDay: "2026-04-30"}

var march = Filter{FromDay: "2026-03-01", ToDay: "2026-03-31"}

// everything returns the detail rows and the reports that cover the other tables.
func (f *fixture) everything() (all []any) {
	f.view(func(ctx context.Context, v *View) {
		all = []any{
			must(v.Revenue(ctx, march, Grouping{Day: true, Operator: true, Game: true})), must(v.Revenue(ctx, march, Grouping{Hour: true})),
			must(v.Returns(ctx, march)), must(v.Reconciliation(ctx, march)), must(v.LargeWins(ctx, march, 0, 2)),
			must(v.Revenue(ctx, spring, Grouping{Month: true, Game: true})), must(v.Revenue(ctx, spring, Grouping{Day: true})), must(v.MonthlyReconciliation(ctx, spring)),
			must(v.Liability(ctx, Filter{ToDay: "2026-03-10"})), must(v.Jackpots(ctx, spring, nil, false)),
			fmt.Sprint(must(selectRows[transaction](ctx, v.tx, "SELECT * FROM transactions ORDER BY shard, seq"))),
			fmt.Sprint(must(selectRows[step](ctx, v.tx, "SELECT * FROM steps ORDER BY shard, seq"))),
			fmt.Sprint(must(selectRows[round](ctx, v.tx, "SELECT * FROM rounds UNION ALL SELECT * FROM open_rounds ORDER BY shard, seq"))),
		}
	})
	return all
}

// spin is a round of one step in shard 1.
func spin(seq uint64, operator, when string, costMinor, winMinor int64) *event {
	return &event{
		Shard: 1, Seq: seq, TimeMs: at(when), Kind: "play", Operator: operator, Wallet: operator, Round: fmt.Sprintf("%s-%d", operator, seq), Game: "g0", Currency: "EUR",
		OpensRound: true, ClosesRound: true, CostMinor: costMinor, WinMinor: winMinor, RoundWinMinor: winMinor, ChangeMinor: winMinor - costMinor,
	}
}

// history is random play, with the true state of its rounds and balances.
type history struct {
	// start and days default to three days from 10 March.
	start string
	days  int64

	events   []*event
	rounds   []*edgereelv1.ReportedRound
	balances map[string]int64 // by operator and currency
}

// extend adds events to a shard that has none, and returns them. Their sequences leave room
// for a rewind of several ranges.
func (h *history) extend(shard uint32, count int) []*event {
	random, open := rand.New(rand.NewPCG(uint64(shard), 1)), map[int]*edgereelv1.ReportedRound{}
	if h.balances == nil {
		h.balances = map[string]int64{}
	}
	startMS, lengthMS := at(stdcmp.Or(h.start, "2026-03-10")+" 00:00:00"), stdcmp.Or(h.days, 3)*24*hourMS
	for i := range count {
		w := random.IntN(24)
		e := &event{
			Shard: shard, Epoch: 1, Seq: uint64(i+1) * 50, TimeMs: startMS + int64(i)*lengthMS/int64(count), Kind: "play",
			Operator: []string{"acme", "zenith"}[w%2], Currency: []string{"EUR", "JPY"}[w/2%2], Wallet: fmt.Sprintf("s%dw%d", shard, w),
		}
		r := open[w]
		switch {
		case random.IntN(8) == 0:
			r, e.TransactionId, e.Kind, e.AmountMinor = nil, fmt.Sprint("t", i), []string{"deposit", "withdraw", "reverse"}[i%3], []int64{5000, -70, -3}[i%3]
		case r == nil:
			e.OpensRound, e.Mode, e.BetMinor = true, "base", 10+random.Int64N(90)
			if e.CostMinor = e.GetBetMinor(); random.IntN(6) == 0 {
				e.Grant, e.PromotionMinor, e.CostMinor = "welcome", e.GetBetMinor(), 0
			}
			r = &edgereelv1.ReportedRound{
				Round: fmt.Sprintf("%s-%d", e.GetWallet(), i+1), Operator: e.GetOperator(), Wallet: e.GetWallet(), Currency: e.GetCurrency(), Game: fmt.Sprint("g", random.IntN(3)),
				Mode: "base", BetMinor: e.GetBetMinor(), CostMinor: e.GetCostMinor(), Grant: e.GetGrant(), Status: "open", OpenedAtMs: e.GetTimeMs(), Shard: shard,
			}
			open[w], h.rounds = r, append(h.rounds, r)
		case random.IntN(5) == 0:
			e.Kind, e.Resolution = "resolve", "refund"
		}
		if r != nil {
			e.Round, e.Game, e.ClosesRound = r.GetRound(), r.GetGame(), random.IntN(2) == 0
			if e.GetKind() == "play" {
				r.WinMinor += random.Int64N(2) * random.Int64N(300)
				e.RoundWinMinor = r.GetWinMinor()
			}
		}
		if e.GetClosesRound() {
			delete(open, w)
			r.Status, r.ClosedAtMs, r.Day = "closed", e.GetTimeMs(), time.UnixMilli(e.GetTimeMs()).UTC().Format(time.DateOnly)
			if e.GetKind() == "resolve" {
				r.Status, r.Resolution, r.WinMinor, e.CostMinor = "refunded", "refund", 0, -r.GetCostMinor()
			}
			e.WinMinor = r.GetWinMinor()
		}
		e.ChangeMinor = e.GetAmountMinor() - e.GetCostMinor() + e.GetWinMinor()
		h.balances[e.GetOperator()+e.GetCurrency()] += e.GetChangeMinor()
		h.events = append(h.events, e)
	}
	return h.events[len(h.events)-count:]
}
