package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/chaos/trio"
)

type benchConsensus struct {
	benchFlags
	Clients int     `help:"Concurrent clients. Each has its own wallet and sends one operation at a time (default ${default})." default:"1024" placeholder:"N"`
	Shards  int     `help:"Wallet shards the clients are spread over (default ${default})." default:"1" placeholder:"N"`
	Store   string  `help:"Raft log store: bolt or segments (default: the same as for a new node)." placeholder:"STORE" enum:",bolt,segments" default:""`
	Seconds float64 `help:"How long to measure (default ${default})." default:"10" placeholder:"N"`
	Profile string  `help:"Write a CPU profile of the measured process to FILE." placeholder:"FILE" type:"path"`
}

func (*benchConsensus) Help() string {
	return `Runs three complete nodes in this process, with mutual TLS over QUIC on real
sockets, real fsyncs, the journal, the hash chain and metrics. Clients deposit and
withdraw. An operation counts if a quorum committed it and it was applied within the
measured time. Clients call the shard's leader directly, so the results exclude the
player's network path; bench spins includes it.

cpu_us_per_op is the CPU time of the whole process: the clients, the leader and both
followers. fsyncs_per_s counts the log fsyncs of all three nodes.

The benchmark fails unless, at the end, every acknowledged operation is in its
wallet, the ledger sums to zero, and the replicas' hash chains are equal.

Examples:
  edgereel bench consensus
  edgereel bench consensus --clients 1 --seconds 5
  edgereel bench consensus --shards 16 --store segments --json
  edgereel bench consensus --rtt 40`
}

// Run runs the benchmark and prints the results.
func (b *benchConsensus) Run(ctx context.Context, std *streams) error {
	if b.Clients < 1 || b.Clients > maxBenchClients || b.Shards < 1 || b.Shards > maxBenchShards || b.Seconds <= 0 || b.Seconds > maxBenchSeconds {
		return usage("--clients must be between 1 and %d, --shards between 1 and %d, and --seconds above 0 and at most %d", maxBenchClients, maxBenchShards, maxBenchSeconds)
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
		fmt.Sprintf("Verified %d acknowledged operations. The ledger sums to zero and the replicas are equal.", r.Verified))
}
