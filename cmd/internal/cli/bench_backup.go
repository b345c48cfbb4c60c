package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/node/config"
)

const (
	maxBenchPairs = 100
	// backupWarmUp is one upload interval, so that a run measures the steady state.
	backupWarmUp = config.DefaultIntervalSeconds * time.Second
)

type benchBackup struct {
	benchFlags
	Wallets []int   `help:"Numbers of wallets to measure (default ${default})." default:"100000,1000000" placeholder:"N"`
	Clients int     `help:"Concurrent clients (default ${default})." default:"1024" placeholder:"N"`
	Pairs   int     `help:"Pairs of runs for each size (default ${default})." default:"5" placeholder:"N"`
	Seconds float64 `help:"How long each run is measured (default ${default})." default:"4" placeholder:"N"`
	Profile string  `help:"Write a CPU profile of the whole run to FILE." placeholder:"FILE" type:"path"`
}

func (*benchBackup) Help() string {
	return `Runs two clusters of three nodes in this process, and registers the same players in
one shard of each. One cluster is backed up to a directory on the same disk.

That backup is restored first. SERVING_S runs from the start of edgereel backup
restore until three new node processes accept a deposit and find a player by name.

The clusters then take turns accepting deposits at full speed. RATIO is the median,
over the pairs of runs, of the throughput with a backup divided by that without.
Deposits skip the public API and the games, so the backup's share of the cost is
greater than in play. Keep the machine otherwise idle.

Examples:
  edgereel bench backup
  edgereel bench backup --wallets 20000 --pairs 3 --json`
}

// Run runs the benchmark and prints the results.
func (b *benchBackup) Run(ctx context.Context, std *streams) error {
	switch {
	case b.Clients < 1 || b.Clients > maxBenchClients:
		return usage("--clients must be between 1 and %d", maxBenchClients)
	case len(b.Wallets) == 0 || slices.Min(b.Wallets) < b.Clients || slices.Max(b.Wallets) > maxBenchWallets:
		return usage("each number in --wallets must be between --clients (%d) and %d, without thousands separators", b.Clients, maxBenchWallets)
	case b.Pairs < 1 || b.Pairs > maxBenchPairs || b.Seconds <= 0 || b.Seconds > maxBenchSeconds:
		return usage("--pairs must be between 1 and %d, and --seconds above 0 and at most %d", maxBenchPairs, maxBenchSeconds)
	}
	cfg := trio.ConsensusConfig{Clients: b.Clients, Duration: seconds(b.Seconds), WarmUp: min(backupWarmUp, seconds(b.Seconds))}
	var r *bench.BackupReport
	err := b.inProcess(ctx, std, cfg, b.Profile, func(ctx context.Context, cfg trio.ConsensusConfig) (err error) {
		r, err = bench.Backup(ctx, bench.BackupConfig{ConsensusConfig: cfg, Wallets: b.Wallets, Pairs: b.Pairs})
		return err
	})
	if err != nil {
		return err
	}
	var load []string
	var verified uint64
	restores := []string{"", "WALLETS\tBACKUP_MIB\tRESTORE_S\tSERVING_S\tRESTORE_PEAK_MIB\tNODE_PEAK_MIB"}
	for _, s := range r.Sizes {
		load = append(load, fmt.Sprintf("%d\t%.0f\t%.0f\t%.3f (%.2f to %.2f)\t%.1f\t%.1f\t%.3f\t%.1f", s.Wallets, s.OpsPerS, s.BaselineOpsPerS,
			s.Ratio, s.MinRatio, s.MaxRatio, s.CPUUSPerOp, s.BaselineCPUUSPerOp, s.CPURatio, s.MaxBackupAgeMS/1000))
		restores = append(restores, fmt.Sprintf("%d\t%.1f\t%.1f\t%.1f\t%d\t%d", s.Wallets, float64(s.BackupBytes)/(1<<20),
			s.RestoreMS/1000, s.ServingMS/1000, s.RestorePeakBytes>>20, s.NodePeakBytes>>20))
		verified += s.Verified
	}
	return b.print(std.out, r, "WALLETS\tOPS_PER_S\tWITHOUT\tRATIO\tCPU_US_PER_OP\tWITHOUT\tCPU_RATIO\tMAX_AGE_S", strings.Join(append(load, restores...), "\n"),
		fmt.Sprintf("Verified %d acknowledged operations. The ledgers sum to zero and the replicas are equal.", verified))
}
