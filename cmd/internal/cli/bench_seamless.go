package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/internal/stats"
)

// minSeamlessSeconds lets a call to a hung wallet time out.
const minSeamlessSeconds = 3

type benchSeamless struct {
	benchFlags
	Players  int     `help:"Concurrent players of each brand (default ${default})." default:"64" placeholder:"N"`
	Stranded int     `help:"Players of the seamless brand while its wallet hangs (default ${default})." default:"1000" placeholder:"N"`
	Pairs    int     `help:"Pairs of runs that measure CPU time (default ${default})." default:"3" placeholder:"N"`
	Seconds  float64 `help:"Length of each run (default ${default})." default:"5" placeholder:"N"`
	Shards   int     `help:"Number of shards (default 3)." placeholder:"N"`
}

func (*benchSeamless) Help() string {
	return `Starts three node processes with a transfer brand and a seamless brand. The seamless
brand's wallet runs in this process, on loopback and without TLS.

First the wallet takes 20 ms, and both brands' players pause between spins. A seamless
spin should take that time plus two transfer spins, which have one commit each. Then
the wallet hangs while the transfer brand keeps playing. Finally the wallet responds
at once, and the brands take turns to play without pauses.

At the end, all responses and the wallet's books are compared with the ledger. Any
difference fails the benchmark.

Examples:
  edgereel bench seamless
  edgereel bench seamless --rtt 40 --pairs 1 --seconds 20 --json`
}

// Run runs the benchmark and prints the results.
func (b *benchSeamless) Run(ctx context.Context, std *streams) error {
	switch {
	case min(b.Players, b.Stranded) < 1 || max(b.Players, b.Stranded) > maxBenchPlayers:
		return usage("--players and --stranded must be between 1 and %d", maxBenchPlayers)
	case b.Pairs < 1 || b.Pairs > maxBenchRuns || b.Seconds < minSeamlessSeconds || b.Seconds > maxBenchSeconds:
		return usage("--pairs must be between 1 and %d, and --seconds between %d and %d", maxBenchRuns, minSeamlessSeconds, maxBenchSeconds)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, end, err := b.cluster("", std)
	if err != nil {
		return err
	}
	cluster.Shards = b.Shards
	r, err := bench.Seamless(ctx, bench.SeamlessConfig{
		ClusterConfig: cluster, Players: b.Players, Stranded: b.Stranded, Pairs: b.Pairs, Duration: seconds(b.Seconds),
	})
	if err = errors.Join(err, end()); err != nil {
		return stopped(err)
	}
	l, h := r.Latency, r.Hung
	rows := []string{
		fmt.Sprintf("%.0f ms\tmedian spin\t%.2f ms\t%.2f ms\t%.2f x (wallet + 2 transfer spins)", l.WalletMS, l.TransferP50MS, l.SeamlessP50MS, l.Ratio),
		fmt.Sprintf("instant\tnodes' CPU per round\t%.0f us\t%.0f us\t%.2f x", stats.Median(r.CPU.TransferUS), stats.Median(r.CPU.SeamlessUS), r.CPU.Ratio),
		fmt.Sprintf("hung\trefusals\t%d of %d, %d retried\t%d\t", h.OtherRefusals, h.OtherSteps, h.OtherRetries, h.RefusedBets),
	}
	return b.print(std.out, r, "WALLET\tMEASUREMENT\tTRANSFER\tSEAMLESS\tRATIO", strings.Join(rows, "\n"), fmt.Sprintf(
		"While the wallet hung, the largest node went from %.0f to %.0f MiB, and the outbox reached %d items.\nVerified %d operations against the ledger, and %d rounds against the wallet's books.",
		h.MemoryMiB[0], h.MemoryMiB[len(h.MemoryMiB)-1], h.OutboxItems, r.Verified, r.CasinoRounds))
}
