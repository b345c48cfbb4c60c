package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/chaos/trio"
)

type benchConsensus struct {
	benchFlags
	Clients int     `help:"Clients at once, each with a wallet of its own, each one operation at a time (default ${default})." default:"1024" placeholder:"N"`
	Shards  int     `help:"Wallet shards the clients are spread over (default ${default})." default:"1" placeholder:"N"`
	Store   string  `help:"Kind of log: bolt or segments; without it the one a new node gets." placeholder:"STORE" enum:",bolt,segments" default:""`
	Seconds float64 `help:"How long to measure (default ${default})." default:"10" placeholder:"N"`
	Profile string  `help:"Write a CPU profile of the measured process to FILE." placeholder:"FILE" type:"path"`
}

// Help is shown by --help.
func (*benchConsensus) Help() string {
	return `Runs three whole nodes in this process (mutual TLS over QUIC between real sockets,
real files and syncs, journal, chain, metrics) and lets clients deposit and
withdraw. Counted is what was acknowledged, that is committed by a majority and
applied, within the measured time. An operation is handed to its shard's leader
by call, so the way of a player over the network is not in it; bench spins has
that. cpu_us_per_op is the processor time of the whole process: clients, leader
and both followers. fsyncs_per_s counts the syncs of all three nodes' logs.

At the end every acknowledged operation has to be in its wallet, the books sum to
zero and the replicas' chains be equal; else the benchmark fails.

Examples:
  edgereel bench consensus
  edgereel bench consensus --clients 1 --seconds 5
  edgereel bench consensus --shards 16 --store segments --json
  edgereel bench consensus --rtt 40`
}

// Run measures and reports.
func (b *benchConsensus) Run(ctx context.Context, std *streams) error {
	if b.Clients < 1 || b.Clients > maxBenchClients || b.Shards < 1 || b.Shards > maxBenchShards || b.Seconds <= 0 || b.Seconds > maxBenchSeconds {
		return usage("--clients is between 1 and %d, --shards between 1 and %d, --seconds at most %d", maxBenchClients, maxBenchShards, maxBenchSeconds)
	}
	cfg := trio.ConsensusConfig{ClusterConfig: trio.ClusterConfig{Shards: b.Shards, Store: b.Store}, Clients: b.Clients, Duration: seconds(b.Seconds)}
	var r *trio.ConsensusReport
	err := b.inProcess(ctx, std, cfg, b.Profile, func(ctx context.Context, cfg trio.ConsensusConfig) (err error) {
		r, err = trio.Consensus(ctx, cfg)
		return err
	})
	if err != nil {
		return err
	}
	return b.print(std.out, r, "STORE\tCLIENTS\tSHARDS\tOPS_PER_S\tP50_MS\tP99_MS\tCPU_US_PER_OP\tFSYNCS_PER_S",
		fmt.Sprintf("%s\t%d\t%d\t%.0f\t%.2f\t%.2f\t%.1f\t%.0f", r.Store, r.Clients, r.Shards, r.OpsPerS, r.P50MS, r.P99MS, r.CPUUSPerOp, r.FsyncsPerS),
		fmt.Sprintf("%d acknowledged operations found again, books zero, replicas equal.", r.Verified))
}
