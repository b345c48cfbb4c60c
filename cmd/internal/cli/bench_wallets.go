package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/chaos/trio"
)

// Limits of --wallets. Fewer wallets give no meaningful result, and more exhaust
// memory.
const (
	minBenchWallets = 20_000
	maxBenchWallets = 50_000_000
)

type benchWallets struct {
	benchFlags
	Wallets int     `help:"Number of wallets to open, at least 20,000 (default ${default})." default:"1000000" placeholder:"N"`
	Clients int     `help:"Concurrent clients (default ${default})." default:"1024" placeholder:"N"`
	Store   string  `help:"Raft log store: bolt or segments (default: the same as for a new node)." placeholder:"STORE" enum:",bolt,segments" default:""`
	Seconds float64 `help:"How long each of the two loads is measured (default ${default})." default:"5" placeholder:"N"`
	Profile string  `help:"Write a CPU profile of the whole run to FILE." placeholder:"FILE" type:"path"`
}

func (*benchWallets) Help() string {
	return `Runs three complete nodes in this process and opens wallets in one shard through its
Raft log.

bytes_per_wallet is the heap that each additional wallet uses on one node, after
garbage collection. restart_ms is the time that a restarted follower needs to apply
everything committed before its start, from snapshot, journal and log.

snapshot_stall_ms is the longest time in which the leader applied nothing while it
took a snapshot under load (median of three). It is an upper bound, because it
includes all other delays on this machine. steady_pause_ms is the same measurement
without a snapshot.

ops_per_s is the rate of deposits spread over all wallets. few_ops_per_s is that
rate with 100,000 wallets in the same run, and ratio is the first divided by the
second.

Ten million wallets need about 16 GB of memory for the three nodes together (limit
it with GOMEMLIMIT) and 30 GB of disk space, which is freed at the end.

Examples:
  edgereel bench wallets
  edgereel bench wallets --wallets 10000000 --store segments --json`
}

// Run runs the benchmark and prints the results.
func (b *benchWallets) Run(ctx context.Context, std *streams) error {
	if b.Wallets < minBenchWallets || b.Wallets > maxBenchWallets || b.Clients < 1 || b.Clients > b.Wallets/10 || b.Seconds <= 0 || b.Seconds > maxBenchSeconds {
		return usage("--wallets must be between %d and %d, --clients between 1 and a tenth of --wallets, and --seconds above 0 and at most %d", minBenchWallets, maxBenchWallets, maxBenchSeconds)
	}
	cfg := trio.ConsensusConfig{ClusterConfig: trio.ClusterConfig{Store: b.Store}, Clients: b.Clients, Duration: seconds(b.Seconds)}
	var r *trio.WalletsReport
	err := b.inProcess(ctx, std, cfg, b.Profile, func(ctx context.Context, cfg trio.ConsensusConfig) (err error) {
		r, err = trio.Wallets(ctx, trio.WalletsConfig{ConsensusConfig: cfg, Wallets: b.Wallets})
		return err
	})
	if err != nil {
		return err
	}
	return b.print(std.out, r, "WALLETS\tBYTES_PER_WALLET\tRESTART_MS\tSNAPSHOT_STALL_MS\tSTEADY_PAUSE_MS\tOPS_PER_S\tFEW_OPS_PER_S\tRATIO",
		fmt.Sprintf("%d\t%.0f\t%.0f\t%.1f\t%.1f\t%.0f\t%.0f\t%.2f", r.Wallets, r.BytesPerWallet, r.RestartMS, r.SnapshotStallMS, r.SteadyPauseMS, r.OpsPerS, r.FewOpsPerS, r.Ratio),
		fmt.Sprintf("Verified %d acknowledged operations. The ledger sums to zero and the replicas are equal.", r.Verified))
}
