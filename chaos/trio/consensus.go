package trio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
)

// ConsensusConfig says what to measure.
type ConsensusConfig struct {
	ClusterConfig
	// Clients is the number of concurrent clients, spread over the shards. Each has
	// its own wallet and one operation in flight.
	Clients  int
	Duration time.Duration
	// WarmUp is how long the load runs before the measurement. The default is 250 ms.
	WarmUp time.Duration
	// CPU returns the CPU time that this process has used, or 0 if it is unknown.
	CPU func() time.Duration
	// Now is the clock; nil means time.Now.
	Now func() time.Time
	// Progress, if not nil, receives progress messages.
	Progress func(string)
}

// ConsensusReport holds the throughput, latency and cost of durable operations.
type ConsensusReport struct {
	Schema  int     `json:"schema"`
	Store   string  `json:"store"`
	Clients int     `json:"clients"`
	Shards  int     `json:"shards"`
	RTTMS   float64 `json:"rtt_ms"`
	Seconds float64 `json:"seconds"`

	Operations uint64  `json:"operations"` // acknowledged in that time
	OpsPerS    float64 `json:"ops_per_s"`
	P50MS      float64 `json:"p50_ms"` // including retries
	P99MS      float64 `json:"p99_ms"`
	// CPUUSPerOp includes the clients and all replicas.
	CPUUSPerOp float64 `json:"cpu_us_per_op"`
	FsyncsPerS float64 `json:"fsyncs_per_s"` // of all three logs
	// Retries counts attempts with a retryable error or an unknown outcome.
	Retries uint64 `json:"retries"`
	// Verified counts the acknowledged operations found in the ledger at the end,
	// including those outside the measured interval.
	Verified uint64 `json:"verified"`
}

func (cfg *ConsensusConfig) setDefaults() error {
	if cfg.Clients < 1 || cfg.Duration <= 0 {
		return errors.New("a measurement needs at least one client and a positive duration")
	}
	cfg.WarmUp = cmp.Or(cfg.WarmUp, 250*time.Millisecond)
	if cfg.CPU == nil {
		cfg.CPU = func() time.Duration { return 0 }
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	return nil
}

// Consensus measures durable wallet operations on three nodes.
func Consensus(ctx context.Context, cfg ConsensusConfig) (_ *ConsensusReport, err error) {
	if err := cfg.setDefaults(); err != nil {
		return nil, err
	}
	cfg.Progress("starting three nodes")
	c, err := New(ctx, cfg.ClusterConfig)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	cfg.Progress(fmt.Sprintf("opening %d wallets", cfg.Clients))
	seats, err := c.openClients(ctx, cfg.Clients)
	if err != nil {
		return nil, err
	}
	report := &ConsensusReport{
		Schema: 1, Store: c.Store(), Clients: cfg.Clients, Shards: cfg.Shards, RTTMS: Milliseconds(cfg.RTT),
	}
	if err := c.measure(ctx, &cfg, seats, report); err != nil {
		return nil, errors.Join(err, c.Err())
	}
	cfg.Progress("verifying the ledger")
	if err := c.verify(ctx, seats); err != nil {
		return nil, errors.Join(err, c.Err())
	}
	for _, s := range seats {
		report.Verified += s.operations
		report.Retries += s.retries
	}
	return report, c.Err()
}

// measure runs all clients and reads the counters before and after the measured
// interval. It returns an error if ctx is canceled.
func (c *Cluster) measure(ctx context.Context, cfg *ConsensusConfig, seats []*benchClient, report *ConsensusReport) error {
	var p phase
	var work sync.WaitGroup
	var failed error
	work.Go(func() {
		// Operations are never canceled, so that each has a known outcome.
		failed = each(seats, func(s *benchClient) error { return s.play(context.WithoutCancel(ctx), &p, cfg.Now) })
	})
	defer func() {
		p.over.Store(true)
		work.Wait()
	}()
	wait.For(ctx, cfg.WarmUp)
	cfg.Progress(fmt.Sprintf("measuring for %s", cfg.Duration))
	syncs, err := c.Fsyncs()
	if err != nil {
		return err
	}
	began, cpu := cfg.Now(), cfg.CPU()
	p.counts.Store(true)
	wait.For(ctx, cfg.Duration)
	p.counts.Store(false)
	took, cpu := cfg.Now().Sub(began), cfg.CPU()-cpu
	after, err := c.Fsyncs()
	if err != nil {
		return err
	}
	p.over.Store(true)
	work.Wait()
	if failed != nil {
		return failed
	}
	if ctx.Err() != nil {
		return fmt.Errorf("stopped before the end: %w", ctx.Err())
	}
	times := sortedTimes(seats)
	if len(times) == 0 {
		return errors.New("no operation was acknowledged in the measured time: measure for longer")
	}
	report.Seconds, report.Operations = took.Seconds(), uint64(len(times))
	report.OpsPerS = float64(report.Operations) / took.Seconds()
	report.P50MS, report.P99MS = Milliseconds(stats.Quantile(times, 50)), Milliseconds(stats.Quantile(times, 99))
	report.CPUUSPerOp = float64(cpu.Nanoseconds()) / 1e3 / float64(report.Operations)
	report.FsyncsPerS = float64(after-syncs) / took.Seconds()
	return nil
}

// Milliseconds converts d to fractional milliseconds.
func Milliseconds(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e6 }
