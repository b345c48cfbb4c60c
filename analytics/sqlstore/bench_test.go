package sqlstore

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/testkit/servers"
)

var benchRounds = flag.Int("rounds", 1_000_000, "rounds in the month that the benchmarks store")

func BenchmarkSQLite(b *testing.B)   { benchmarkMonth(b, newSQLite(b)) }
func BenchmarkPostgres(b *testing.B) { benchmarkMonth(b, servers.Postgres(b).URL) }

func benchWallet(shard uint32, player int) string {
	return fmt.Sprintf("%016x%016x", uint64(player)*0x9e3779b97f4a7c15, shard)
}

// storeMonth writes a shard's rounds of 2 brands, 3 currencies, 20 games and 100,000 wallets.
// At any time 500 sessions are active, and a session has 20 rounds on average.
func (f *fixture) storeMonth(shard uint32, rounds int) error {
	random, startMS, digest := rand.New(rand.NewPCG(uint64(shard), 2)), at("2026-03-01 00:00:00"), strings.Repeat("d", 64)
	var sessions [500]struct{ player, game int }
	var events []*event
	for i := range rounds {
		s := &sessions[random.IntN(len(sessions))]
		if s.player == 0 || random.IntN(20) == 0 {
			s.player, s.game = 1+random.IntN(100_000), random.IntN(20)
		}
		wallet, win := benchWallet(shard, s.player), int64(random.IntN(3)/2)*int64(288*random.ExpFloat64())
		events = append(events, &event{
			Shard: shard, Epoch: 1, Seq: uint64(i + 1), TimeMs: startMS + int64(i)*31*24*hourMS/int64(rounds), Kind: "play",
			Operator: []string{"acme", "zenith"}[s.player%2], Currency: []string{"EUR", "GBP", "USD"}[s.player%3], Exponent: 2,
			Wallet: wallet, Session: wallet + "-1", Round: fmt.Sprint(wallet, "-", i+1), Game: fmt.Sprint("game-", s.game), ModuleDigest: digest, Mode: "base",
			OpensRound: true, ClosesRound: true, BetMinor: 100, CostMinor: 100, WinMinor: win, ChangeMinor: win - 100,
		})
		if len(events) == 4096 || i == rounds-1 {
			if err := f.Write(f.t.Context(), batchOf(must(f.Cursor(f.t.Context(), shard)), events)); err != nil {
				return err
			}
			events = events[:0]
		}
	}
	return nil
}

func benchmarkMonth(b *testing.B, database string) {
	f := openFixture(b, database, 1, 2, 3)
	b.ResetTimer()
	var work errgroup.Group
	for shard := range uint32(3) {
		work.Go(func() error { return f.storeMonth(shard+1, *benchRounds/3) })
	}
	f.ok(work.Wait())
	eventsPerSecond := float64(*benchRounds) / b.Elapsed().Seconds()
	run := func(name string, report func(context.Context, *View)) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				f.view(report)
			}
			b.ReportMetric(eventsPerSecond, "stored-events/s")
		})
	}
	run("revenue by day", func(ctx context.Context, v *View) { must(v.Revenue(ctx, march, Grouping{Day: true})) })
	run("revenue by all", func(ctx context.Context, v *View) {
		must(v.Revenue(ctx, march, Grouping{Day: true, Operator: true, Game: true}))
	})
	run("returns", func(ctx context.Context, v *View) { must(v.Returns(ctx, march)) })
	run("large wins", func(ctx context.Context, v *View) { must(v.LargeWins(ctx, march, 0, 20)) })
	run("reconciliation", func(ctx context.Context, v *View) { must(v.Reconciliation(ctx, march)) })
	run("round history", func(ctx context.Context, v *View) { must(v.Rounds(ctx, Filter{}, benchWallet(1, 7), "", 100)) })
}
