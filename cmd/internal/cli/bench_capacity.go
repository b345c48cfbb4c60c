package cli

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/bench"
)

const maxBenchRate = 100_000

type benchCapacity struct {
	Rate    int     `help:"Rounds a second (default ${default})." default:"1000" placeholder:"N"`
	Pairs   int     `help:"Pairs of runs (default ${default})." default:"3" placeholder:"N"`
	Seconds float64 `help:"Length of each run (default ${default})." default:"5" placeholder:"N"`
	Parent  string  `name:"data" help:"Create the temporary directories in DIR." placeholder:"DIR" type:"existingdir"`
	JSON    bool    `help:"Print JSON, see docs/cli-json.md."`
}

func (*benchCapacity) Help() string {
	return `Creates two clusters with 12 shards on loopback, and grows one from three voters to
six. It then plays at a fixed rate on each in turn, and reports the CPU time, journal
space and network traffic per round. At the end, all responses are compared with the
ledgers. Requires Linux.

A round costs less at a higher rate, because more rounds share each commit. If
ROUNDS_PER_S stays below --rate, the machine is saturated. All loopback traffic is
counted, so keep the machine otherwise idle.

Examples:
  edgereel bench capacity
  edgereel bench capacity --rate 10000 --pairs 5 --json`
}

// Run runs the benchmark and prints the results.
func (b *benchCapacity) Run(ctx context.Context, std *streams) (err error) {
	inRange := b.Rate >= 1 && b.Rate <= maxBenchRate && b.Pairs >= 1 && b.Pairs <= maxBenchRuns && b.Seconds >= 1 && b.Seconds <= maxBenchSeconds
	if !inRange {
		return usage("--rate must be between 1 and %d, --pairs between 1 and %d, and --seconds between 1 and %d", maxBenchRate, maxBenchRuns, maxBenchSeconds)
	}
	if runtime.GOOS != "linux" {
		return usage("this benchmark requires Linux")
	}
	flags := benchFlags{Parent: b.Parent, JSON: b.JSON}
	cfg := bench.CapacityConfig{RoundsPerSecond: b.Rate, Pairs: b.Pairs, Duration: seconds(b.Seconds), Progress: func(text string) { fmt.Fprintln(std.err, text) }}
	if cfg.Parent, err = flags.place(); err != nil {
		return err
	}
	if cfg.Binary, err = os.Executable(); err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	r, err := bench.Capacity(ctx, cfg)
	if err != nil {
		return stopped(err)
	}
	row := func(voters int, c bench.RoundCost) string {
		return fmt.Sprintf("%d\t%.0f\t%.0f\t%.0f\t%.0f\t%.0f", voters, c.RoundsPerS, c.BusiestCPUUS, c.TotalCPUUS, c.JournalBytes, c.NetworkBytes)
	}
	var rows []string
	for i := range r.Three {
		rows = append(rows, row(3, r.Three[i]), row(6, r.Six[i]))
	}
	return flags.print(std.out, r, "VOTERS\tROUNDS_PER_S\tBUSIEST_CPU_US\tTOTAL_CPU_US\tJOURNAL_BYTES\tNETWORK_BYTES", strings.Join(rows, "\n"),
		fmt.Sprintf("The busiest of six voters uses %.2f times the CPU of the busiest of three.\nVerified %d operations against the ledgers.", r.BusiestRatio, r.Verified))
}
