package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/bench"
)

const maxBenchRounds = 1_000_000_000

type benchAnalytics struct {
	benchFlags
	Database      string   `help:"PostgreSQL URL. Put the password in PGPASSWORD." required:"" placeholder:"URL"`
	Only          []string `help:"Measurements to run (default ${default})." enum:"catch-up,cost,visibility,month" default:"catch-up,cost,visibility,month" placeholder:"NAME"`
	Players       int      `help:"Concurrent players (default ${default})." default:"256" placeholder:"N"`
	HistoryRounds []int    `help:"History sizes for catch-up (default ${default})." default:"100000,400000" placeholder:"N"`
	Pairs         int      `help:"Pairs of runs for cost (default ${default})." default:"7" placeholder:"N"`
	RunRounds     int      `help:"Rounds in each of those runs (default ${default})." default:"10000" placeholder:"N"`
	Samples       int      `help:"Rounds to time for visibility (default ${default})." default:"20" placeholder:"N"`
	MonthRounds   []int    `help:"Sizes of the month (default ${default})." default:"1000000,10000000" placeholder:"N"`
	Profile       string   `help:"Write a CPU profile of this process to FILE." placeholder:"FILE" type:"path"`
}

func (*benchAnalytics) Help() string {
	return `Runs three nodes and the analytics service, with PostgreSQL as its only sink:

  catch-up    events a second and peak memory while it fills empty tables
  cost        the voters' CPU time per round, with and without the service
  visibility  the time until a report counts a new round, under full load
  month       events a second and uncached reports, on generated rounds

It writes only to new schemas named edgereel_bench_*, and drops them unless it is
killed. The server is under full load, and needs about 1 GB for each million rounds.

The exit code is 1 if a report is wrong. A slow result is not an error.

Examples:
  edgereel bench analytics --database postgres://127.0.0.1/scratch
  edgereel bench analytics --database postgres://127.0.0.1/scratch --only cost`
}

// sizeIfSelected returns the zero size, which skips a measurement, unless --only names it.
func sizeIfSelected[T any](only []string, name string, size T) (zero T) {
	if slices.Contains(only, name) {
		return size
	}
	return zero
}

// Run runs the benchmark and prints the results.
func (b *benchAnalytics) Run(ctx context.Context, std *streams, service Analytics) error {
	switch rounds := slices.Concat(b.HistoryRounds, b.MonthRounds, []int{b.RunRounds, b.Samples}); {
	case !strings.HasPrefix(b.Database, "postgres://") && !strings.HasPrefix(b.Database, "postgresql://"):
		return usage("--database must be a URL such as postgres://USER@HOST:PORT/DATABASE")
	case len(b.Only) == 0 || len(b.HistoryRounds) == 0 || len(b.MonthRounds) == 0:
		return usage("--only, --history-rounds and --month-rounds must not be empty")
	case slices.Min(rounds) < 1 || slices.Max(rounds) > maxBenchRounds:
		return usage("each number of rounds or samples must be between 1 and %d, without thousands separators", maxBenchRounds)
	case b.Pairs < 1 || b.Pairs > maxBenchPairs || b.Players < 1 || b.Players > maxBenchClients:
		return usage("--pairs must be between 1 and %d, and --players between 1 and %d", maxBenchPairs, maxBenchClients)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, endLog, err := b.cluster("", std)
	if err != nil {
		return err
	}
	endProfile, err := profile(b.Profile)
	if err != nil {
		return errors.Join(err, endLog())
	}
	r, err := bench.Analytics(ctx, bench.AnalyticsConfig{
		ClusterConfig: cluster, Postgres: service, DatabaseURL: b.Database, Players: b.Players, RunRounds: b.RunRounds,
		HistoryRounds: sizeIfSelected(b.Only, "catch-up", b.HistoryRounds), Pairs: sizeIfSelected(b.Only, "cost", b.Pairs),
		Samples: sizeIfSelected(b.Only, "visibility", b.Samples), MonthRounds: sizeIfSelected(b.Only, "month", b.MonthRounds),
	})
	if err := errors.Join(err, ctx.Err(), endProfile(), endLog()); err != nil {
		return stopped(err)
	}
	return b.print(std.out, r, "MEASUREMENT\tRESULT", analyticsRows(r), "The revenue reports match the rounds to the minor unit.")
}

func analyticsRows(r *bench.AnalyticsReport) string {
	var rows []string
	add := func(format string, args ...any) { rows = append(rows, fmt.Sprintf(format, args...)) }
	for _, c := range r.CatchUps {
		add("catching up with %d rounds\t%.0f events/s", c.Rounds, c.EventsPerS)
		add("  the service's peak memory\t%d MiB", c.PeakBytes>>20)
		add("  voters' CPU per event\t%.1f µs", c.VotersUSPerEvent)
	}
	if c := r.Cost; c != nil {
		add("voters' CPU per round\t%.1f µs, and %.1f µs without the service", c.USPerRound, c.BaselineUSPerRound)
		add("  ratio in %d pairs\t%.3f (%.2f to %.2f)", c.Pairs, c.Ratio, c.MinRatio, c.MaxRatio)
	}
	if v := r.Visibility; v != nil {
		add("a new round is in a report\tmedian %.0f ms, maximum %.0f ms", v.MedianMS, v.MaxMS)
	}
	for _, m := range r.Months {
		add("a month of %d rounds\t%.0f events/s", m.Rounds, m.EventsPerS)
		for _, q := range m.Reports {
			add("  %s\tmedian %.0f ms, maximum %.0f ms", q.Name, q.MedianMS, q.MaxMS)
		}
	}
	return strings.Join(rows, "\n")
}
