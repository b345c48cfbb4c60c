package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
)

// SpinsConfig configures the Spins benchmark.
type SpinsConfig struct {
	ClusterConfig
	Players  int
	Duration time.Duration
	// Replay makes the final verification re-evaluate every outcome.
	Replay bool
	// Jackpot puts the game into a pool.
	Jackpot bool
}

// SpinsReport holds the throughput, latency and CPU cost of complete rounds over the
// network.
type SpinsReport struct {
	Schema  int     `json:"schema"`
	Players int     `json:"players"`
	RTTMS   float64 `json:"rtt_ms"`
	Seconds float64 `json:"seconds"`

	Rounds     uint64  `json:"rounds"` // rounds whose last step was acknowledged during the measurement
	RoundsPerS float64 `json:"rounds_per_s"`
	P50MS      float64 `json:"p50_ms"` // median latency of a round's last step, including retries
	P99MS      float64 `json:"p99_ms"`
	// NodesUSPerRound is the CPU time of the three nodes, and PlayersUSPerRound is the
	// CPU time of the load generator.
	NodesUSPerRound   float64 `json:"nodes_us_per_round"`
	PlayersUSPerRound float64 `json:"players_us_per_round"`
	// Verified counts the operations compared with the ledger.
	Verified int `json:"verified"`
}

// spinsWarmUp is how long the load runs before measurement starts.
const spinsWarmUp = time.Second

// Spins measures complete rounds end to end, including the client, QUIC, game
// evaluation and replication to a quorum.
func Spins(ctx context.Context, cfg SpinsConfig) (_ *SpinsReport, err error) {
	if cfg.Players < 1 || cfg.Duration <= 0 {
		return nil, errors.New("a measurement needs at least one player and a positive duration")
	}
	p, err := startProcesses(ctx, cfg.ClusterConfig, dev.Options{}, false)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	if cfg.Jackpot {
		if err := p.addJackpot(ctx); err != nil {
			return nil, err
		}
	}
	g, err := p.play(ctx, cfg.Players)
	if err != nil {
		return nil, err
	}
	defer g.cancel()
	wait.For(ctx, spinsWarmUp)
	p.cfg.Progress(fmt.Sprintf("measuring for %s", cfg.Duration))
	began, nodes, own := time.Now(), p.cpu(), cputime.Used()
	wait.For(ctx, cfg.Duration)
	ended := time.Now()
	nodes, own = p.cpu()-nodes, cputime.Used()-own
	records, err := g.end()
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	report := &SpinsReport{Schema: 1, Players: cfg.Players, RTTMS: trio.Milliseconds(cfg.RTT), Seconds: ended.Sub(began).Seconds(), Verified: len(records)}
	report.count(records, began.UnixNano(), ended.UnixNano())
	if report.Rounds == 0 {
		return nil, errors.New("no round was acknowledged in the measured time: measure for longer")
	}
	n := float64(report.Rounds)
	report.RoundsPerS = n / report.Seconds
	report.NodesUSPerRound, report.PlayersUSPerRound = float64(nodes.Nanoseconds())/1e3/n, float64(own.Nanoseconds())/1e3/n
	if g.result.Unknown > 0 {
		return nil, fmt.Errorf("%d operations ended with an unknown outcome", g.result.Unknown)
	}
	if cfg.Jackpot {
		if err := p.checkJackpot(ctx); err != nil {
			return nil, err
		}
	}
	return report, p.verify(ctx, records, cfg.Replay)
}

// count summarises the rounds acknowledged between fromNS and toNS. A round's latency
// is that of its last step, which settles it.
func (r *SpinsReport) count(records []history.Record, fromNS, toNS int64) {
	var times []time.Duration
	for i := range records {
		x := &records[i]
		if x.Kind == history.KindPlay && x.Effect == history.Applied && !x.RoundOpen && x.ReturnNS >= fromNS && x.ReturnNS < toNS {
			times = append(times, time.Duration(x.ReturnNS-x.CallNS))
		}
	}
	slices.Sort(times)
	r.Rounds, r.P50MS, r.P99MS = uint64(len(times)), rankMS(times, 50), rankMS(times, 99)
}

// rankMS returns the nearest-rank percentile of the sorted durations, in milliseconds.
func rankMS(sorted []time.Duration, percent int) float64 {
	return trio.Milliseconds(stats.Quantile(sorted, percent))
}
