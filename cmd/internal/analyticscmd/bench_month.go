package analyticscmd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/sqlstore"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/bench"
)

const (
	monthMS          = 31 * 24 * 3_600_000
	monthBatchEvents = 4096
	monthStakeMinor  = 100
	reportRuns       = 7
)

var wholeMonth = sqlstore.Filter{FromDay: "2026-03-01", ToDay: "2026-03-31"}

// month writes generated rounds through the SQL sink.
type month struct {
	store            *sqlstore.Store
	rounds           int64
	progress         func(string)
	stored, ggrMinor atomic.Int64
}

// MeasureMonth implements bench.Postgres.
func (Commands) MeasureMonth(ctx context.Context, schemaURL string, rounds int, progress func(string)) (result bench.AnalyticsMonth, err error) {
	m, shards := &month{rounds: int64(rounds), progress: progress}, []uint32{1, 2, 3}
	if m.store, err = sqlstore.Open(sqlstore.Config{Database: schemaURL}); err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, m.store.Close()) }()
	if err := m.store.Prepare(ctx, shards); err != nil {
		return result, err
	}
	progress(fmt.Sprintf("storing a month of %d rounds", rounds))
	began := time.Now()
	work, writing := errgroup.WithContext(ctx)
	for i, shard := range shards {
		work.Go(func() error { return m.writeShard(writing, shard, (rounds+i)/len(shards)) })
	}
	if err := work.Wait(); err != nil {
		return result, err
	}
	result.Rounds, result.EventsPerS = rounds, float64(rounds)/time.Since(began).Seconds()
	result.Reports, err = m.timeReports(ctx)
	return result, err
}

// writeShard writes rounds of 2 brands, 3 currencies, 20 games and 100,000 wallets. At any
// time 500 sessions are active, and a session has 20 rounds on average.
func (m *month) writeShard(ctx context.Context, shard uint32, rounds int) error {
	random := rand.New(rand.NewPCG(uint64(shard), 2)) //nolint:gosec // the data must be repeatable
	startMS, digest := time.Date(2026, time.March, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), strings.Repeat("d", 64)
	var sessions [500]struct {
		player       uint64
		wallet, game string
	}
	var events []*edgereelv1.FeedEvent
	for i := range rounds {
		s := &sessions[random.IntN(len(sessions))]
		if s.wallet == "" || random.IntN(20) == 0 {
			s.player, s.game = random.Uint64N(100_000), fmt.Sprint("game-", random.IntN(20))
			s.wallet = fmt.Sprintf("%016x%016x", s.player*0x9e3779b97f4a7c15, shard) // scattered, like real ids
		}
		win := int64(random.IntN(3)/2) * int64(288*random.ExpFloat64())
		m.ggrMinor.Add(monthStakeMinor - win)
		events = append(events, &edgereelv1.FeedEvent{
			Shard: shard, Epoch: 1, Seq: uint64(i + 1), TimeMs: startMS + int64(i)*monthMS/int64(rounds), Kind: "play",
			Operator: []string{"acme", "zenith"}[s.player%2], Currency: []string{"EUR", "GBP", "USD"}[s.player%3], Exponent: 2,
			Wallet: s.wallet, Session: s.wallet + "-1", Round: s.wallet + "-" + strconv.Itoa(i+1), Game: s.game, ModuleDigest: digest, Mode: "base",
			OpensRound: true, ClosesRound: true, BetMinor: monthStakeMinor, CostMinor: monthStakeMinor, WinMinor: win, ChangeMinor: win - monthStakeMinor,
		})
		if len(events) == monthBatchEvents || i == rounds-1 {
			if err := m.write(ctx, shard, events); err != nil {
				return err
			}
			events = events[:0]
		}
	}
	return nil
}

func (m *month) write(ctx context.Context, shard uint32, events []*edgereelv1.FeedEvent) error {
	last, count := events[len(events)-1], int64(len(events))
	err := m.store.Write(ctx, analytics.Batch{
		From:           &edgereelv1.Cursor{Shard: shard, Seq: events[0].GetSeq() - 1},
		FollowResponse: &edgereelv1.FollowResponse{Events: events, WatermarkMs: last.GetTimeMs(), Cursor: &edgereelv1.Cursor{Shard: shard, Seq: last.GetSeq()}},
	})
	if stored := m.stored.Add(count); err == nil && stored%500_000 < count {
		m.progress(fmt.Sprintf("stored %d of %d rounds", stored, m.rounds))
	}
	return err
}

func errorOf[T any](_ T, err error) error { return err }

// timeReports calls the store, which is what the service does if its cache has no entry.
func (m *month) timeReports(ctx context.Context) (queries []bench.AnalyticsQuery, err error) {
	revenue := func(by sqlstore.Grouping) func(*sqlstore.View) error {
		return func(v *sqlstore.View) error { return m.checkRevenue(ctx, v, by) }
	}
	for _, report := range []struct {
		name string
		read func(*sqlstore.View) error
	}{
		{"revenue by day", revenue(sqlstore.Grouping{Day: true})},
		{"revenue by day, brand and game", revenue(sqlstore.Grouping{Day: true, Operator: true, Game: true})},
		{"rtp", func(v *sqlstore.View) error { return errorOf(v.Returns(ctx, wholeMonth)) }},
		{"large wins", func(v *sqlstore.View) error { return errorOf(v.LargeWins(ctx, wholeMonth, 0, 20)) }},
		{"reconciliation", func(v *sqlstore.View) error { return errorOf(v.Reconciliation(ctx, wholeMonth)) }},
	} {
		timesMS := make([]float64, reportRuns)
		for i := range timesMS {
			began := time.Now()
			if err := m.store.Read(ctx, report.read); err != nil {
				return nil, fmt.Errorf("%s: %w", report.name, err)
			}
			timesMS[i] = time.Since(began).Seconds() * 1000
		}
		slices.Sort(timesMS)
		queries = append(queries, bench.AnalyticsQuery{Name: report.name, MedianMS: timesMS[reportRuns/2], MaxMS: timesMS[reportRuns-1]})
	}
	return queries, nil
}

// checkRevenue reads a revenue report. Its sum over the currencies serves as a checksum.
func (m *month) checkRevenue(ctx context.Context, v *sqlstore.View, by sqlstore.Grouping) error {
	res, err := v.Revenue(ctx, wholeMonth, by)
	var rounds, ggrMinor int64
	for _, row := range res.GetRows() {
		rounds, ggrMinor = rounds+row.GetRounds(), ggrMinor+row.GetGgrMinor()
	}
	if err == nil && (rounds != m.rounds || ggrMinor != m.ggrMinor.Load()) {
		return fmt.Errorf("the report has a revenue of %d in %d rounds, instead of %d in %d", ggrMinor, rounds, m.ggrMinor.Load(), m.rounds)
	}
	return err
}
