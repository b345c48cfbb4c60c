package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/node/trust/provision"
)

type benchIdle struct {
	Binary  string  `help:"Measure another Edgereel binary." placeholder:"FILE" type:"existingfile"`
	Shards  int     `help:"Number of shards (default: that of the binary's cluster init)." placeholder:"N"`
	WarmUp  float64 `help:"Seconds to wait for leaders to move to their home regions (default ${default})." default:"25" placeholder:"N"`
	Seconds float64 `help:"How long to measure (default ${default})." default:"30" placeholder:"N"`
	JSON    bool    `help:"Print JSON, see docs/cli-json.md."`
}

func (*benchIdle) Help() string {
	return `Creates a cluster of three node processes on loopback, and measures what a node uses
while it has no requests. Requires Linux. Keep the machine otherwise idle, because
waking a process costs less on a busy CPU.

Examples:
  edgereel bench idle --shards 48
  edgereel bench idle --binary ./edgereel-v0.8.0 --json`
}

// Run runs the benchmark and prints the results.
func (b *benchIdle) Run(ctx context.Context, std *streams) (err error) {
	inRange := b.Seconds >= 1 && b.Seconds <= maxBenchSeconds && b.WarmUp >= 0 && b.WarmUp <= maxBenchSeconds
	switch {
	case b.Shards != 0 && (b.Shards < 3 || b.Shards > provision.MaxShards):
		return usage("--shards must be between 3 and %d", provision.MaxShards)
	case !inRange:
		return usage("--seconds must be between 1 and %d, and --warm-up between 0 and %[1]d", maxBenchSeconds)
	case b.Binary == "":
		if b.Binary, err = os.Executable(); err != nil {
			return fmt.Errorf("find this binary: %w; pass it with --binary", err)
		}
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	r, err := bench.Idle(ctx, bench.IdleConfig{
		Binary: b.Binary, Shards: b.Shards, WarmUp: seconds(b.WarmUp), Duration: seconds(b.Seconds),
		Progress: func(text string) { fmt.Fprintln(std.err, text) },
	})
	if err != nil {
		return stopped(err)
	}
	flags := benchFlags{JSON: b.JSON}
	return flags.print(std.out, r, "SHARDS\tCPU_PERCENT\tPEAK_MEMORY_MIB\tDISK_MIB\tGOROUTINES",
		fmt.Sprintf("%d\t%.2f\t%.0f\t%.0f\t%.0f", r.Shards, r.CPUPercent, r.PeakMemoryMiB, r.DiskMiB, r.Goroutines), "Each figure is the mean of three nodes.")
}
