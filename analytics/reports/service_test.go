package reports

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/testkit/servers"
)

const (
	testSecret = "the secret of the tests"
	testWallet = "0123456789abcdef0123456789abcdef"
)

var (
	today     = time.Date(2026, 3, 11, 12, 0, 0, 0, time.UTC)
	yesterday = today.AddDate(0, 0, -1)
	everyone  = reportscope.Scope{All: true}
	quiet     = slog.New(slog.DiscardHandler)
)

// countingCache counts the reports that had to be computed.
type countingCache struct {
	Cache

	computed atomic.Int64
}

func (c *countingCache) Set(ctx context.Context, key string, value []byte, useful time.Duration) {
	c.computed.Add(1)
	c.Cache.Set(ctx, key, value, useful)
}

type fixture struct {
	edgereelv1connect.ReportServiceClient

	t     *testing.T
	store *sqlstore.Store
	cache *countingCache
	seq   uint64
}

func newFixture(t *testing.T, cache Cache) *fixture {
	store, err := sqlstore.Open(sqlstore.Config{
		Database: filepath.Join(t.TempDir(), "reports.db"), Now: func() time.Time { return today },
		TimeZones: func(context.Context) (map[string]sqlstore.Zone, error) {
			return map[string]sqlstore.Zone{"acme": {Name: "UTC"}}, nil
		},
	})
	if err == nil {
		err = store.Prepare(t.Context(), []uint32{1})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	f := &fixture{t: t, store: store, cache: &countingCache{Cache: cache}}
	server := httptest.NewServer((&Service{Store: store, Cache: f.cache, Secret: testSecret, Logger: quiet}).Handler())
	t.Cleanup(server.Close)
	f.ReportServiceClient = edgereelv1connect.NewReportServiceClient(connect.NewClient(connecthttp.NewTransport(server.Client(), server.URL)))
	return f
}

func (f *fixture) write(seq uint64, res *edgereelv1.FollowResponse) {
	res.Cursor = &edgereelv1.Cursor{Shard: 1, Seq: seq}
	if err := f.store.Write(f.t.Context(), analytics.Batch{From: &edgereelv1.Cursor{Shard: 1, Seq: f.seq}, FollowResponse: res}); err != nil {
		f.t.Fatal(err)
	}
	f.seq = seq
}

func (f *fixture) spin(at time.Time, operator, game string, costMinor int64) {
	f.write(f.seq+1, &edgereelv1.FollowResponse{WatermarkMs: at.UnixMilli(), Events: []*edgereelv1.FeedEvent{{
		Shard: 1, Seq: f.seq + 1, TimeMs: at.UnixMilli(), Kind: "play", Operator: operator, Game: game, Currency: "EUR",
		Wallet: testWallet, Round: fmt.Sprint(testWallet, "-", f.seq+1), OpensRound: true, ClosesRound: true, CostMinor: costMinor,
	}}})
}

func (f *fixture) as(scope reportscope.Scope) context.Context {
	ctx, info := connect.NewClientContext(f.t.Context())
	scope.AddTo(info.RequestHeader(), testSecret)
	return ctx
}

const (
	computed = 1
	cached   = 0
)

func (f *fixture) wantTurnover(scope reportscope.Scope, day string, wantMinor, source int64) {
	f.t.Helper()
	res, err := f.GetRevenue(f.as(scope), &edgereelv1.GetRevenueRequest{Filter: &edgereelv1.ReportFilter{FromDay: day, ToDay: day}})
	var got int64
	for _, row := range res.GetRows() {
		got += row.GetTurnoverMinor()
	}
	if n := f.cache.computed.Swap(0); err != nil || got != wantMinor || n != source || res.GetCoverage().GetWatermarkMs() == 0 {
		f.t.Errorf("%+v, %s: computed %d times, want %d and a turnover of %d: %v, %v", scope, day, n, source, wantMinor, res, err)
	}
}

func (f *fixture) checkCache() {
	f.spin(yesterday, "acme", "comet", 1)
	f.wantTurnover(everyone, "yesterday", 1, computed)
	f.wantTurnover(everyone, "yesterday", 1, cached)
	f.spin(yesterday, "zenith", "harbor", 10)
	f.wantTurnover(everyone, "yesterday", 11, computed)
	f.wantTurnover(reportscope.Scope{Operator: "acme"}, "yesterday", 1, computed)
	f.wantTurnover(reportscope.Scope{Games: []string{"harbor"}}, "yesterday", 10, computed)
	f.wantTurnover(reportscope.Scope{}, "yesterday", 0, computed)

	// A final report survives later play, but not a restore or a clock that is set back.
	f.spin(today, "acme", "comet", 100)
	f.wantTurnover(everyone, "yesterday", 11, computed)
	f.spin(today, "acme", "comet", 100)
	f.wantTurnover(everyone, "yesterday", 11, cached)
	f.write(1, &edgereelv1.FollowResponse{Rewind: &edgereelv1.Rewind{KeptSeq: 1, LostToSeq: f.seq, Epoch: 2}})
	f.spin(today, "acme", "comet", 100)
	f.wantTurnover(everyone, "yesterday", 1, computed)
	f.spin(yesterday, "acme", "comet", 1000)
	f.spin(today, "acme", "comet", 100)
	f.wantTurnover(everyone, "yesterday", 1001, computed)
}

func TestMemoryCache(t *testing.T) { newFixture(t, NewMemoryCache()).checkCache() }

func TestRedisCache(t *testing.T) {
	server := servers.Redis(t)
	cache, err := NewRedisCache(server.URL, testSecret, quiet)
	if err != nil {
		t.Fatal(err)
	}
	defer cache.Close()
	cache.timeout = time.Minute
	f := newFixture(t, cache)
	f.checkCache()

	f.wantTurnover(everyone, "today", 200, computed)
	do := func(command string, args ...any) any {
		reply, err := cache.client.Do(t.Context(), command, args...)
		if err != nil {
			t.Fatal(err)
		}
		return reply
	}
	for _, key := range do("KEYS", "*").([]any) {
		value, _ := do("GET", key).([]byte) // it may have expired
		if strings.Contains(string(value), "\x03EUR") || do("TTL", key) == int64(-1) {
			t.Errorf("%s is readable or never expires", key)
		}
		do("SET", key, "") // the encoding of an empty report
	}
	f.wantTurnover(everyone, "today", 200, computed)
	do("FLUSHALL")
	f.wantTurnover(everyone, "today", 200, computed)
	f.wantTurnover(everyone, "today", 200, cached)
	server.Stop()
	f.wantTurnover(everyone, "today", 200, computed)
}

// slowCache holds up the reports that use the cache, each with its connection to the database.
type slowCache struct {
	Cache

	waiting chan struct{}
	resume  chan struct{}
}

func (c *slowCache) Get(ctx context.Context, key string) ([]byte, bool) {
	c.waiting <- struct{}{}
	<-c.resume
	return c.Cache.Get(ctx, key)
}

func TestSlowTenantDelaysNoOther(t *testing.T) {
	const calls = 20
	cache := &slowCache{Cache: NewMemoryCache(), waiting: make(chan struct{}, calls), resume: make(chan struct{})}
	f := newFixture(t, cache)
	f.spin(today, "acme", "comet", 1)
	f.spin(today, "zenith", "comet", 10)
	var slow sync.WaitGroup
	defer slow.Wait()
	defer close(cache.resume)
	for range calls {
		slow.Go(func() {
			_, err := f.GetRevenue(f.as(reportscope.Scope{Operator: "acme"}), &edgereelv1.GetRevenueRequest{})
			if err != nil && api.DetailOf(err).GetCode() != "overloaded" {
				t.Error(err)
			}
		})
	}
	for range maxTenantReports {
		<-cache.waiting
	}
	if _, err := f.ListTransactions(f.as(reportscope.Scope{Operator: "zenith"}), &edgereelv1.ListTransactionsRequest{}); err != nil || len(cache.waiting) > 0 {
		t.Errorf("another brand's report returned %v, and %d reports ran beyond the limit", err, len(cache.waiting))
	}
}

func TestRefusals(t *testing.T) {
	f := newFixture(t, NewMemoryCache())
	f.spin(today, "acme", "comet", 1)
	errorOf := func(_ any, err error) error { return err }
	revenue := func(ctx context.Context, filter *edgereelv1.ReportFilter, by ...string) error {
		return errorOf(f.GetRevenue(ctx, &edgereelv1.GetRevenueRequest{Filter: filter, GroupBy: by}))
	}
	wrongSecret, info := connect.NewClientContext(t.Context())
	everyone.AddTo(info.RequestHeader(), "another secret")
	zenith, studio, round := reportscope.Scope{Operator: "zenith"}, reportscope.Scope{Games: []string{"comet"}}, &edgereelv1.GetRoundRequest{Round: testWallet + "-1"}
	if _, err := f.GetRound(f.as(everyone), round); err != nil {
		t.Fatal(err)
	}
	if err := revenue(f.as(studio), &edgereelv1.ReportFilter{Operator: "acme"}); err != nil {
		t.Fatal(err)
	}
	for code, errs := range map[string][]error{
		"reports_not_configured": {revenue(t.Context(), nil), revenue(wrongSecret, nil)},
		"wrong_operator":         {revenue(f.as(zenith), &edgereelv1.ReportFilter{Operator: "acme"})},
		"unknown_operator":       {revenue(f.as(everyone), &edgereelv1.ReportFilter{Operator: "acne"}), revenue(f.as(studio), &edgereelv1.ReportFilter{Operator: "acne"})},
		"unknown_round":          {errorOf(f.GetRound(f.as(zenith), round))},
		"wrong_role":             {errorOf(f.GetRound(f.as(studio), round)), errorOf(f.ListLargeWins(f.as(studio), &edgereelv1.ListLargeWinsRequest{}))},
		"invalid": {
			revenue(f.as(everyone), nil, "wallet"),
			errorOf(f.GetRevenue(f.as(everyone), &edgereelv1.GetRevenueRequest{Limit: sqlstore.MaxRows + 1})),
			errorOf(f.GetReconciliation(f.as(everyone), &edgereelv1.GetReconciliationRequest{Limit: 1, PageToken: "2020-01-01"})),
			errorOf(f.GetLiability(f.as(everyone), &edgereelv1.GetLiabilityRequest{Day: "soon"})),
			revenue(f.as(everyone), &edgereelv1.ReportFilter{FromDay: "2026-02-30"}),
			revenue(f.as(everyone), &edgereelv1.ReportFilter{FromDay: "today", ToDay: "yesterday"}),
			revenue(f.as(everyone), &edgereelv1.ReportFilter{FromDay: "2025-03-10"}),
			revenue(f.as(everyone), &edgereelv1.ReportFilter{FromDay: "2026-03-04"}, "hour"),
			errorOf(f.ListLargeWins(f.as(everyone), &edgereelv1.ListLargeWinsRequest{MinWinMinor: 5})),
			errorOf(f.ListRounds(f.as(everyone), &edgereelv1.ListRoundsRequest{Wallet: testWallet, Limit: 1001})),
			errorOf(f.ListTransactions(f.as(everyone), &edgereelv1.ListTransactionsRequest{PageToken: "x"})),
			errorOf(f.GetLiability(f.as(everyone), &edgereelv1.GetLiabilityRequest{Filter: &edgereelv1.ReportFilter{ToDay: "today"}})),
			errorOf(f.GetReconciliation(f.as(everyone), &edgereelv1.GetReconciliationRequest{Filter: &edgereelv1.ReportFilter{Game: "comet"}})),
		},
	} {
		for i, err := range errs {
			if api.DetailOf(err).GetCode() != code {
				t.Errorf("case %d of %s returned %v", i, code, err)
			}
		}
	}
	f.store.Close()
	if err := revenue(f.as(everyone), nil); api.DetailOf(err).GetCode() != "reports_unavailable" {
		t.Errorf("a report without a database returned %v", err)
	}
}

// A database that was filled from a pruned ledger has the revenue of later days, but no balances until the feed sends them.
func TestPrunedLedger(t *testing.T) {
	f := newFixture(t, NewMemoryCache())
	pruned := &edgereelv1.PrunedHistory{ToSeq: 100, BeginsMs: today.AddDate(0, 0, -5).UnixMilli()}
	f.write(100, &edgereelv1.FollowResponse{Gap: &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: 100}, Pruned: pruned})
	f.spin(yesterday, "acme", "comet", 1)
	f.spin(today, "acme", "comet", 1)
	filter := &edgereelv1.ReportFilter{FromDay: "yesterday", ToDay: "yesterday"}
	revenue, err := f.GetRevenue(f.as(everyone), &edgereelv1.GetRevenueRequest{Filter: filter})
	if c := revenue.GetCoverage(); err != nil || c.GetProvisional() || c.GetMissingRecords() != 0 {
		t.Errorf("the revenue has the coverage %v: %v", c, err)
	}
	for _, source := range []string{"computed", "cached"} {
		balances, err := f.GetReconciliation(f.as(everyone), &edgereelv1.GetReconciliationRequest{Filter: filter})
		if c := balances.GetCoverage(); err != nil || c.GetMissingRecords() != 101 || fmt.Sprint(c.GetDeletedDays()) != "[2026-03-06]" {
			t.Errorf("the %s reconciliation has the coverage %v: %v", source, c, err)
		}
	}
}

func TestJackpotReport_TakesYearsOfAdjustments(t *testing.T) {
	f, req := newFixture(t, NewMemoryCache()), &edgereelv1.GetJackpotReportRequest{}
	change := &edgereelv1.JackpotChange{TimeMs: today.UnixMilli(), Kind: "adjust", Total: &edgereelv1.JackpotAmount{Minor: 1}}
	for _, operator := range []string{"acme", "rival"} {
		f.spin(today, operator, "comet", 10)
		req.Accounts = append(req.Accounts, &edgereelv1.JackpotAccount{
			Pot: &edgereelv1.JackpotPotId{Operator: operator, Pool: "gold", Currency: "EUR", Tier: "mini"}, Changes: slices.Repeat([]*edgereelv1.JackpotChange{change}, 10_000),
		})
	}
	res, err := f.GetJackpotReport(f.as(reportscope.Scope{Operator: "acme"}), req)
	if rows := res.GetRows(); len(rows) != 1 || rows[0].GetOperator() != "acme" || rows[0].GetClosingMinor() != 10_000 {
		t.Errorf("a brand gets %v, %v", rows, err)
	}
}
