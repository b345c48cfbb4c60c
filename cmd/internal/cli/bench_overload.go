package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
)

const (
	overloadRTTMS = 40
	// maxOverloadPlayers is the number of tokens that one play stream can hold, and
	// maxOverloadSeconds keeps a player within the rounds of one session.
	maxOverloadPlayers = 4095
	maxOverloadSeconds = 60
)

type benchOverload struct {
	benchFlags
	Players       int     `help:"Players of the flooding operator (default ${default})." default:"512" placeholder:"N"`
	Seconds       float64 `help:"Length of each of the six phases (default ${default})." default:"10" placeholder:"N"`
	CallsPerShard int     `help:"The nodes' traffic.calls_per_shard (default ${default})." default:"32" placeholder:"N"`
	Queue         int     `help:"The nodes' limits.queue (default ${default})." default:"4096" placeholder:"N"`
}

func (*benchOverload) Help() string {
	return `Starts three node processes and measures the peak goodput of one shard. Goodput
counts the rounds acknowledged within 250 ms. One operator then offers 10 times the
peak on a play stream and 3 times over HTTP/2, on a fixed schedule that ignores
retry_after_ms, while a second operator plays up to 50 rounds per second.

One machine cannot generate 10 times the load that saturates its CPUs. The capacity
is therefore bounded by --calls-per-shard rounds per --rtt, which defaults to 40 ms
here. The second example bounds it by the shard's queue, and the third by the CPUs.
OFFERED is the multiple of the peak that really reached the node.

At the end, all responses are compared with the ledger. Any difference fails the
benchmark.

Examples:
  edgereel bench overload
  edgereel bench overload --calls-per-shard 8192 --queue 8 --rtt 80 --players 256
  edgereel bench overload --calls-per-shard 256 --rtt 1 --seconds 5 --json`
}

// Run runs the benchmark and prints the results.
func (b *benchOverload) Run(ctx context.Context, std *streams) error {
	if b.Players < 1 || b.Players > maxOverloadPlayers || !(b.Seconds >= 0.1 && b.Seconds <= maxOverloadSeconds) {
		return usage("--players must be between 1 and %d, and --seconds between 0.1 and %d", maxOverloadPlayers, maxOverloadSeconds)
	}
	if b.CallsPerShard < 1 || b.Queue < 1 {
		return usage("--calls-per-shard and --queue must be positive")
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	b.RTT = cmp.Or(b.RTT, overloadRTTMS)
	cluster, end, err := b.cluster("", std)
	if err != nil {
		return err
	}
	defer nodecmd.Room()() // so that the generator spends little time on garbage collection
	r, err := bench.Overload(ctx, bench.OverloadConfig{
		ClusterConfig: cluster, Players: b.Players, Duration: seconds(b.Seconds), CallsPerShard: b.CallsPerShard, Queue: b.Queue,
	})
	if err = errors.Join(err, end()); err != nil {
		return stopped(err)
	}
	var rows []string
	for _, f := range r.Floods {
		rows = append(rows, fmt.Sprintf("%s\t%.0f\t%.1fx of %.0fx\t%.0f%%\t%.0f -> %.0f (%.2fx)\t%.0f -> %.0f\t%.2f", f.Protocol, f.PeakPerS,
			f.OfferedFactor, f.TargetFactor, f.GoodputPercent, f.QuietP99MS, f.FloodP99MS, f.P99Ratio, f.MemoryBeforeMiB, f.MemoryPeakMiB, f.LeaderCores))
	}
	return b.print(std.out, r, "PROTOCOL\tPEAK_PER_S\tOFFERED\tGOODPUT\tSECOND_OPERATOR_P99_MS\tPEAK_MEMORY_MIB\tLEADER_CORES", strings.Join(rows, "\n"),
		fmt.Sprintf("The nodes ran with %d calls per shard, a queue of %d and a round trip of %g ms.\nVerified %d operations against the ledger.",
			r.CallsPerShard, r.Queue, r.RTTMS, r.Verified))
}
