package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/bench"
)

// Limits of players: each has a goroutine here and a wallet there.
const (
	maxBenchPlayers = 10_000
	maxBenchFaults  = 1000
)

type benchSpins struct {
	benchFlags
	Players int     `help:"Players at once, each with a wallet of its own, each one step at a time (default ${default})." default:"64" placeholder:"N"`
	Store   string  `help:"Kind of log: bolt or segments; without it the one a new node gets." placeholder:"STORE" enum:",bolt,segments" default:""`
	Seconds float64 `help:"How long to measure (default ${default})." default:"10" placeholder:"N"`
	Replay  bool    `help:"At the end have every outcome evaluated again."`
}

// Help is shown by --help.
func (*benchSpins) Help() string {
	return `Starts a cluster of three processes and plays rounds the whole way: client, QUIC,
the nearest node, the shard's leader, the game in its sandbox, a majority's
disks, the reply. Counted is a round whose last step was acknowledged in the
measured time; p50_ms and p99_ms are of that step. nodes_us_per_round is the
processor time of all three nodes, players_us_per_round that of this process,
which also writes down all that players saw.

At the end everything players were told is compared with the ledger; a difference
fails the benchmark.

Examples:
  edgereel bench spins
  edgereel bench spins --players 256 --seconds 20 --json
  edgereel bench spins --rtt 40 --players 512`
}

// Run measures and reports.
func (b *benchSpins) Run(ctx context.Context, std *streams) error {
	if b.Players < 1 || b.Players > maxBenchPlayers || b.Seconds <= 0 || b.Seconds > maxBenchSeconds {
		return usage("--players is between 1 and %d, --seconds at most %d", maxBenchPlayers, maxBenchSeconds)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, end, err := b.cluster(b.Store, std)
	if err != nil {
		return err
	}
	r, err := bench.Spins(ctx, bench.SpinsConfig{
		ClusterConfig: cluster, Players: b.Players, Duration: seconds(b.Seconds), Replay: b.Replay,
	})
	if err = errors.Join(err, end()); err != nil {
		return stopped(err)
	}
	return b.print(std.out, r, "PLAYERS\tROUNDS_PER_S\tP50_MS\tP99_MS\tNODES_US_PER_ROUND\tPLAYERS_US_PER_ROUND",
		fmt.Sprintf("%d\t%.0f\t%.2f\t%.2f\t%.0f\t%.0f", r.Players, r.RoundsPerS, r.P50MS, r.P99MS, r.NodesUSPerRound, r.PlayersUSPerRound),
		fmt.Sprintf("%d operations compared with the ledger, which is right.", r.Verified))
}

type benchFailover struct {
	benchFlags
	Kills   int    `help:"How often a leader is lost (default ${default})." default:"10" placeholder:"N"`
	How     string `help:"kill (SIGKILL), freeze (SIGSTOP), cut (a black hole: nothing leaves or arrives) or drain (planned stop) (default ${default})." default:"kill" enum:"kill,freeze,cut,drain" placeholder:"HOW"`
	Players int    `help:"Players at once (default ${default})." default:"9" placeholder:"N"`
	Store   string `help:"Kind of log: bolt or segments; without it the one a new node gets." placeholder:"STORE" enum:",bolt,segments" default:""`
}

// Help is shown by --help.
func (*benchFailover) Help() string {
	return `Starts a cluster of three processes under load and loses the leader of one shard
after the other, waiting each time until all is well again. Measured is, for each
loss, the time from the fault to the next round that another node acknowledges in
that shard. gap_median_ms and gap_max_ms are of each player's longest wait between
two acknowledgements in the whole run, retries included. refused counts
operations whose last answer was a refusal, but not the end that a session has after
ten thousand rounds. With --how cut there is a proxy before every node, which also
makes the round trips.

At the end everything players were told is compared with the ledger and all
outcomes are evaluated again; a difference fails the benchmark.

Examples:
  edgereel bench failover
  edgereel bench failover --how cut --rtt 100 --kills 20 --json
  edgereel bench failover --how drain`
}

// Run measures and reports.
func (b *benchFailover) Run(ctx context.Context, std *streams) error {
	if b.Players < 1 || b.Players > maxBenchPlayers || b.Kills < 1 || b.Kills > maxBenchFaults {
		return usage("--players is between 1 and %d, --kills between 1 and %d", maxBenchPlayers, maxBenchFaults)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, end, err := b.cluster(b.Store, std)
	if err != nil {
		return err
	}
	r, err := bench.Failover(ctx, bench.FailoverConfig{ClusterConfig: cluster, Players: b.Players, Faults: b.Kills, How: b.How})
	if err = errors.Join(err, end()); err != nil {
		return stopped(err)
	}
	return b.print(std.out, r, "HOW\tKILLS\tMEDIAN_MS\tP99_MS\tMAX_MS\tREFUSED\tGAP_MEDIAN_MS\tGAP_MAX_MS",
		fmt.Sprintf("%s\t%d\t%.0f\t%.0f\t%.0f\t%d\t%.0f\t%.0f", r.How, r.Kills, r.MedianMS, r.P99MS, r.MaxMS, r.Refused, r.GapMedianMS, r.GapMaxMS),
		fmt.Sprintf("%d operations compared with the ledger, which is right.", r.Verified))
}
