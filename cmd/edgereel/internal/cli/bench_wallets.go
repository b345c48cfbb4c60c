package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/chaos/trio"
)

// Bounds of bench wallets: fewer say nothing, more fill the memory.
const (
	minBenchWallets = 20_000
	maxBenchWallets = 50_000_000
)

type benchWallets struct {
	benchFlags
	Wallets int     `help:"Wallets in the shard at the end (default ${default})." default:"1000000" placeholder:"N"`
	Clients int     `help:"Clients at once (default ${default})." default:"1024" placeholder:"N"`
	Store   string  `help:"Kind of log: bolt or segments; without it the one a new node gets." placeholder:"STORE" enum:",bolt,segments" default:""`
	Seconds float64 `help:"How long each of the two loads is measured (default ${default})." default:"5" placeholder:"N"`
	Profile string  `help:"Write a CPU profile of the whole run to FILE." placeholder:"FILE" type:"path"`
}

// Help is shown by --help.
func (*benchWallets) Help() string {
	return `Runs three whole nodes in this process and opens wallets in one shard, through
its log. bytes_per_wallet is what each further wallet adds to one node's heap after
a collection. restart_ms is from starting a stopped follower until it has applied
all that was committed by then: snapshot, journal and log. snapshot_stall_ms is the
longest time in which the leader applied nothing while it took a snapshot under
load, the median of three; it is an upper bound, because whatever else delays an
entry on this machine is in it: steady_pause_ms is the same without a snapshot.
ops_per_s is of clients that pay into wallets all over the shard; few_ops_per_s is
the same in the same run on 100,000 wallets, ratio the one over the other.

Ten million wallets need about 16 GB of memory for the three nodes together (set
GOMEMLIMIT to bound it) and 30 GB of disk, which is given back at the end.

Examples:
  edgereel bench wallets
  edgereel bench wallets --wallets 10000000 --store segments --json`
}

// Run measures and reports.
func (b *benchWallets) Run(ctx context.Context, std *streams) error {
	if b.Wallets < minBenchWallets || b.Wallets > maxBenchWallets || b.Clients < 1 || b.Clients > b.Wallets/10 || b.Seconds <= 0 || b.Seconds > maxBenchSeconds {
		return usage("--wallets is between %d and %d, --clients at most a tenth of it, --seconds at most %d", minBenchWallets, maxBenchWallets, maxBenchSeconds)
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
		fmt.Sprintf("%d acknowledged operations found again, books zero, replicas equal.", r.Verified))
}
