package cli

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
)

// Upper limits of --players and --kills. Each player needs a goroutine and a wallet.
const (
	maxBenchPlayers = 10_000
	maxBenchFaults  = 1000
	// The proxy of --how cut has a limited number of sockets, and each client needs three.
	maxBenchCutClients = 1300
)

type benchSpins struct {
	benchFlags
	Players int     `help:"Concurrent players. Each has their own wallet and plays one step at a time (default ${default})." default:"64" placeholder:"N"`
	Store   string  `help:"Raft log store: bolt or segments (default: the same as for a new node)." placeholder:"STORE" enum:",bolt,segments" default:""`
	Seconds float64 `help:"How long to measure (default ${default})." default:"10" placeholder:"N"`
	Shards  int     `help:"Number of shards (default 3)." placeholder:"N"`
	Replay  bool    `help:"Re-evaluate every outcome at the end."`
	Jackpot bool    `help:"Put the game into a jackpot pool with four tiers."`
}

func (*benchSpins) Help() string {
	return `Starts three node processes and plays rounds end to end: from the client over QUIC
to the nearest node, to the shard's leader, through the game's sandbox, to the disks
of a quorum, and back. A round counts if its last step was acknowledged within the
measured time.

p50_ms and p99_ms are the latency of that step. nodes_us_per_round is the CPU time
of all three nodes. players_us_per_round is the CPU time of this process, which also
records every response.

At the end, all responses are compared with the ledger. Any difference fails the
benchmark.

Examples:
  edgereel bench spins
  edgereel bench spins --players 256 --seconds 20 --json
  edgereel bench spins --rtt 40 --players 512`
}

// Run runs the benchmark and prints the results.
func (b *benchSpins) Run(ctx context.Context, std *streams) error {
	if b.Players < 1 || b.Players > maxBenchPlayers || b.Seconds <= 0 || b.Seconds > maxBenchSeconds {
		return usage("--players must be between 1 and %d, and --seconds above 0 and at most %d", maxBenchPlayers, maxBenchSeconds)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, end, err := b.cluster(b.Store, std)
	if err != nil {
		return err
	}
	cluster.Shards = b.Shards
	r, err := bench.Spins(ctx, bench.SpinsConfig{
		ClusterConfig: cluster, Players: b.Players, Duration: seconds(b.Seconds), Replay: b.Replay, Jackpot: b.Jackpot,
	})
	if err = errors.Join(err, end()); err != nil {
		return stopped(err)
	}
	return b.print(std.out, r, "PLAYERS\tROUNDS_PER_S\tP50_MS\tP99_MS\tNODES_US_PER_ROUND\tPLAYERS_US_PER_ROUND",
		fmt.Sprintf("%d\t%.0f\t%.2f\t%.2f\t%.0f\t%.0f", r.Players, r.RoundsPerS, r.P50MS, r.P99MS, r.NodesUSPerRound, r.PlayersUSPerRound),
		fmt.Sprintf("Verified %d operations against the ledger.", r.Verified))
}

type benchFailover struct {
	benchFlags
	Kills   int    `help:"Number of leader failures (default ${default})." default:"10" placeholder:"N"`
	How     string `help:"How the leader fails: kill (SIGKILL), freeze (SIGSTOP), cut (drop all its packets) or drain (planned stop) (default ${default}). With --own-clients, freeze-all suspends every node for 3 s, and refuse lowers the connection limit to fit the players and then starts as many again." default:"kill" enum:"kill,freeze,cut,drain,freeze-all,refuse" placeholder:"HOW"`
	Players int    `help:"Concurrent players (default ${default})." default:"9" placeholder:"N"`
	Shards  int    `help:"Number of shards (default 3)." placeholder:"N"`
	Store   string `help:"Raft log store: bolt or segments (default: the same as for a new node)." placeholder:"STORE" enum:",bolt,segments" default:""`

	OwnClients bool    `help:"Give each player their own client and socket, and measure one fault."`
	Pause      float64 `help:"With --own-clients, the mean pause between a player's rounds (default ${default})." default:"3" placeholder:"SECONDS"`
	Arrivals   int     `help:"With --own-clients, the players who arrive each second (default ${default})." default:"50" placeholder:"N"`
	Seconds    float64 `help:"With --own-clients, how long to measure after the fault (default ${default})." default:"25" placeholder:"N"`
}

func (*benchFailover) Help() string {
	return `Starts three node processes under load and fails the leader of one shard after
another, waiting for the cluster to recover each time. It measures the time from
each fault until another node acknowledges a round in that shard.

gap_median_ms and gap_max_ms summarize each player's longest wait between two
acknowledgements, including retries. refused counts operations that were finally
rejected, except when a session reached its limit of 10,000 rounds. With --how cut,
each node runs behind a proxy, which also adds the delay of --rtt.

With --own-clients, the players arrive gradually and pause between rounds. Up to 15 s
after the last arrival, the first region fails for the whole measured time. The report
shows each player's longest call before and after, the handshakes and attempts per
player, and the time until calls are normal again. If a player gives up, the
benchmark prints its report and then fails.

At the end, all responses are compared with the ledger and all outcomes are
re-evaluated. Any difference fails the benchmark.

Examples:
  edgereel bench failover
  edgereel bench failover --how cut --rtt 100 --kills 20 --json
  edgereel bench failover --how drain --shards 12
  edgereel bench failover --own-clients --players 1000 --shards 12 --how freeze`
}

// Run runs the benchmark and prints the results.
func (b *benchFailover) Run(ctx context.Context, std *streams, line *kong.Context) error {
	if err := b.checkClients(line); err != nil {
		return err
	}
	if b.Players < 1 || b.Players > maxBenchPlayers || b.Kills < 1 || b.Kills > maxBenchFaults {
		return usage("--players must be between 1 and %d, and --kills between 1 and %d", maxBenchPlayers, maxBenchFaults)
	}
	ctx, stop := benchContext(ctx)
	defer stop()
	cluster, end, err := b.cluster(b.Store, std)
	if err != nil {
		return err
	}
	cluster.Shards = b.Shards
	if b.OwnClients {
		return errors.Join(b.runClients(ctx, cluster, std), end())
	}
	r, err := bench.Failover(ctx, bench.FailoverConfig{ClusterConfig: cluster, Players: b.Players, Faults: b.Kills, How: b.How})
	if err = errors.Join(err, end()); err != nil {
		return stopped(err)
	}
	return b.print(std.out, r, "HOW\tKILLS\tMEDIAN_MS\tP99_MS\tMAX_MS\tREFUSED\tGAP_MEDIAN_MS\tGAP_MAX_MS",
		fmt.Sprintf("%s\t%d\t%.0f\t%.0f\t%.0f\t%d\t%.0f\t%.0f", r.How, r.Kills, r.MedianMS, r.P99MS, r.MaxMS, r.Refused, r.GapMedianMS, r.GapMaxMS),
		fmt.Sprintf("Verified %d operations against the ledger.", r.Verified))
}

// checkClients validates the flags that depend on --own-clients.
func (b *benchFailover) checkClients(line *kong.Context) error {
	given := func(names ...string) bool {
		return slices.ContainsFunc(line.Path, func(p *kong.Path) bool { return p.Flag != nil && slices.Contains(names, p.Flag.Name) })
	}
	everyonePlays := b.Pause >= 0 && b.Seconds >= 2*b.Pause+bench.FreezeAllTime.Seconds()
	switch {
	case !b.OwnClients && (given("pause", "arrivals", "seconds") || b.How == bench.FaultFreezeAll || b.How == bench.FaultRefuse):
		return usage("--pause, --arrivals, --seconds, --how freeze-all and --how refuse need --own-clients")
	case b.OwnClients && given("kills") && b.Kills != 1:
		return usage("--own-clients measures one fault; omit --kills")
	case b.OwnClients && b.How == bench.FaultCut && b.Players > maxBenchCutClients:
		return usage("--how cut supports at most %d clients; use --how freeze for a silent loss", maxBenchCutClients)
	case b.Arrivals < 1:
		return usage("--arrivals must be at least 1")
	case !everyonePlays || b.Seconds > maxBenchSeconds:
		return usage("--pause must be at least 0, and --seconds between twice the pause plus 3 and %d", maxBenchSeconds)
	}
	return nil
}

func (b *benchFailover) runClients(ctx context.Context, cluster bench.ClusterConfig, std *streams) error {
	// Real players do not share a garbage collector.
	defer nodecmd.Room()()
	defer debug.SetGCPercent(debug.SetGCPercent(200))
	r, err := bench.FailoverClients(ctx, bench.ClientsConfig{
		ClusterConfig: cluster, Players: b.Players, ArrivalsPerSecond: b.Arrivals, How: b.How, Pause: seconds(b.Pause), Duration: seconds(b.Seconds),
	})
	if err != nil {
		return stopped(err)
	}
	i, normal := r.Impact, "Calls did not return to normal for all players."
	if r.NormalAfterMS != nil {
		since := "the fault"
		if b.How == bench.FaultFreezeAll {
			since = "the nodes resumed"
		}
		normal = fmt.Sprintf("Calls were normal %.0f ms after %s.", *r.NormalAfterMS, since)
	}
	const row = "%s\t%d\t%.0f\t%.0f\t%.0f"
	err = b.print(std.out, r, "LONGEST_WAIT\tPLAYERS\tP50_MS\tP99_MS\tMAX_MS",
		fmt.Sprintf(row+"\n"+row,
			"before", i.Before.Players, i.Before.P50MS, i.Before.P99MS, i.Before.MaxMS, "after", i.After.Players, i.After.P50MS, i.After.P99MS, i.After.MaxMS),
		fmt.Sprintf("Per player in %g s: %.2f QUIC and %.2f TCP handshakes, and %.2f attempts for %.2f calls.\n%s\nVerified %d operations against the ledger.",
			i.Seconds, i.QUICPerPlayer, i.TCPPerPlayer, i.AttemptsPerPlayer, i.CallsPerPlayer, normal, r.Verified))
	return errors.Join(err, r.Err())
}
