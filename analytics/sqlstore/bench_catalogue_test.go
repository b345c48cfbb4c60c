//go:build linux

package sqlstore

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/servers"
)

const (
	catalogueBrands  = 10
	catalogueGames   = 100
	catalogueWallets = 1_000_000
	// cellPlayers is the number of wallets that play each game of a brand in each currency on each day.
	cellPlayers = 300
)

var (
	catalogueCurrencies = []string{"EUR", "GBP", "USD"}
	generatedMonths     = flag.Int("months", 1, "months for which BenchmarkCatalogue generates the players of each day and game")
)

// BenchmarkCatalogue reads the revenue of 10 brands, 100 games, three currencies and a million
// wallets from PostgreSQL. A month should take at most 200 ms, and a year 1 s.
//
// A year has 330 million plays, so the totals are generated instead of the rounds. The months before
// the last few get copies of December's merged sets, which reports of whole months read in place of the days'.
func BenchmarkCatalogue(b *testing.B) {
	f := openFixture(b, servers.Postgres(b, "fsync=off", "autovacuum=off", "max_parallel_workers_per_gather=0", "max_wal_size=4GB").URL+"&pool_max_conns=1", 1)
	f.storeYear()
	first := fmt.Sprintf("2026-%02d-01", 13-*generatedMonths)
	for day := first; day <= "2026-12-31"; day = AddDays(day, 1) {
		f.storePlayers(day)
	}
	f.pass("2027-01-01 00:00:00", 1)
	f.settle()
	f.execute(`INSERT INTO player_periods SELECT DISTINCT month, 1 FROM monthly_totals UNION SELECT day, 1 FROM daily_brand_totals ON CONFLICT DO NOTHING;
		INSERT INTO period_players SELECT p.period, game, chunk, operator, currency, players, CASE WHEN game = '' AND length(p.period) = 7 THEN members ELSE '' END
		FROM player_periods AS p JOIN period_players AS s ON s.period = substr('2026-12-01', 1, length(p.period)) WHERE p.period < '` + monthOf(first) + `'; ANALYZE`)

	month, year := Filter{FromDay: "2026-12-01", ToDay: "2026-12-31"}, Filter{FromDay: "2026-01-01", ToDay: "2026-12-31"}
	page := month
	page.Page.Limit = MaxRows
	for _, report := range []struct {
		name   string
		filter Filter
		by     Grouping
	}{
		{"month by day", month, Grouping{Day: true}},
		{"month by brand", month, Grouping{Operator: true}},
		{"month by game", month, Grouping{Game: true}},
		{"month by brand and game", month, Grouping{Operator: true, Game: true}},
		{"30 days by day", Filter{FromDay: "2026-12-02", ToDay: month.ToDay}, Grouping{Day: true}},
		{"30 days by game", Filter{FromDay: "2026-12-02", ToDay: month.ToDay}, Grouping{Game: true}},
		{"page of a month by day, brand and game", page, Grouping{Day: true, Operator: true, Game: true}},
		{"year by day", year, Grouping{Day: true}},
		{"year by month and brand", year, Grouping{Month: true, Operator: true}},
		{"year by month and game", year, Grouping{Month: true, Game: true}},
		{"year by game without players", year, Grouping{Game: true, OmitPlayers: true}},
	} {
		b.Run(report.name, func(b *testing.B) {
			began := f.cpuTime()
			for b.Loop() {
				f.view(func(ctx context.Context, v *View) {
					if row := must(v.Revenue(ctx, report.filter, report.by)).GetRows()[0]; (row.GetPlayers() == 0) != report.by.OmitPlayers {
						b.Fatalf("the first row is %v", row)
					}
				})
			}
			b.ReportMetric(float64((f.cpuTime()-began).Milliseconds())/float64(b.N), "cpu-ms/op")
		})
	}
}

func (f *fixture) storeYear() {
	const figures = "SUM(rounds), SUM(turnover_minor), SUM(wins_minor), 0, 0, 0, 0, 0"
	f.execute(fmt.Sprintf(`SET LOCAL enable_seqscan = on; UPDATE store_state SET wallets = %d;
		INSERT INTO daily_totals SELECT (DATE '2026-01-01' + d)::text, 'brand-' || b, 'game-' || g, c, 2, 28800, 2880000, 2764800, 0, 0, 0, 0, 0
		FROM generate_series(0, 364) d, generate_series(1, %d) b, generate_series(1, %d) g, unnest('{%s}'::text[]) c;
		INSERT INTO monthly_totals SELECT substr(day, 1, 7), operator, game, currency, exponent, %[5]s FROM daily_totals GROUP BY 1, 2, 3, 4, 5;
		INSERT INTO daily_brand_totals SELECT day, operator, currency, exponent, %[5]s FROM daily_totals GROUP BY 1, 2, 3, 4`,
		catalogueWallets, catalogueBrands, catalogueGames, strings.Join(catalogueCurrencies, ","), figures))
}

// storePlayers gives each cell a random selection of the wallets of its brand and currency.
func (f *fixture) storePlayers(day string) {
	random, accounts := rand.New(rand.NewPCG(uint64(at(day+" 00:00:00")), 3)), catalogueBrands*len(catalogueCurrencies)
	var rows [][]any
	for a := range accounts {
		for game := range catalogueGames {
			chunks := map[int64][]uint32{}
			for n := a; n < catalogueWallets; n += accounts * (1 + random.IntN(2*catalogueWallets/accounts/cellPlayers)) {
				chunks[int64(n/chunkWallets)] = append(chunks[int64(n/chunkWallets)], uint32(n%chunkWallets))
			}
			for chunk, members := range chunks {
				rows = append(rows, []any{chunk, day, fmt.Sprint("brand-", 1+a%catalogueBrands), fmt.Sprint("game-", 1+game), catalogueCurrencies[a/catalogueBrands], encodeSet(members)})
			}
		}
	}
	f.ok(f.db.write(f.t.Context(), func(tx dbTx) error {
		return tx.insert(f.t.Context(), "daily_players", "chunk, day, operator, game, currency, members", rows)
	}))
	f.execute(fmt.Sprintf("INSERT INTO player_periods VALUES ('%s', 0), ('%s', 0) ON CONFLICT DO NOTHING", day, monthOf(day)))
}

// cpuTime returns the CPU time of this process and of the server's only reading process.
func (f *fixture) cpuTime() time.Duration {
	var own syscall.Rusage
	f.ok(syscall.Getrusage(syscall.RUSAGE_SELF, &own))
	stat := must(os.ReadFile("/proc/" + f.rowsOf("SELECT pg_backend_pid()::text")[0] + "/stat"))
	fields := strings.Fields(string(stat))
	ticks := must(strconv.Atoi(fields[13])) + must(strconv.Atoi(fields[14]))
	return time.Duration(own.Utime.Nano()+own.Stime.Nano()) + time.Duration(ticks)*10*time.Millisecond
}
