package trio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// ConsensusConfig says what to measure.
type ConsensusConfig struct {
	ClusterConfig
	// Clients work at once, each with a wallet of its own, each one operation at
	// a time; they are spread over the shards.
	Clients  int
	Duration time.Duration
	// WarmUp is played before anything counts; 0 is a quarter of a second.
	WarmUp time.Duration
	// CPU is the processor time of this process so far; 0 where it is not known.
	CPU func() time.Duration
	// Now is the clock; nil means time.Now.
	Now func() time.Time
	// Progress is told what happens; nil tells nobody.
	Progress func(string)
}

// ConsensusReport is what durable operations cost.
type ConsensusReport struct {
	Schema  int     `json:"schema"`
	Store   string  `json:"store"`
	Clients int     `json:"clients"`
	Shards  int     `json:"shards"`
	RTTMS   float64 `json:"rtt_ms"`
	Seconds float64 `json:"seconds"`

	Operations uint64  `json:"operations"` // acknowledged in that time
	OpsPerS    float64 `json:"ops_per_s"`
	P50MS      float64 `json:"p50_ms"` // repeats included
	P99MS      float64 `json:"p99_ms"`
	// CPUUSPerOp is of everything: clients and all replicas.
	CPUUSPerOp float64 `json:"cpu_us_per_op"`
	FsyncsPerS float64 `json:"fsyncs_per_s"` // of all three logs
	// Retries counts attempts that were refused for now or stayed unknown.
	Retries uint64 `json:"retries"`
	// Verified counts the acknowledged operations found again at the end, those
	// outside of the measured time included.
	Verified uint64 `json:"verified"`
}

func (cfg *ConsensusConfig) setDefaults() error {
	if cfg.Clients < 1 || cfg.Duration <= 0 {
		return errors.New("a measurement needs at least one client and some time")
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
	seats, err := c.seats(ctx, cfg.Clients)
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

// measure lets all seats work and reads the counters around the measured time.
// Where ctx ends, what was measured so far counts.
func (c *Cluster) measure(ctx context.Context, cfg *ConsensusConfig, seats []*seat, report *ConsensusReport) error {
	var p phase
	var work sync.WaitGroup
	var failed error
	work.Go(func() {
		// Operations are not cut short: each ends with a known effect.
		failed = each(seats, func(s *seat) error { return s.play(context.WithoutCancel(ctx), &p, cfg.Now) })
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
	report.P50MS, report.P99MS = Milliseconds(Quantile(times, 50)), Milliseconds(Quantile(times, 99))
	report.CPUUSPerOp = float64(cpu.Nanoseconds()) / 1e3 / float64(report.Operations)
	report.FsyncsPerS = float64(after-syncs) / took.Seconds()
	return nil
}

// Milliseconds gives a time as a figure.
func Milliseconds(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e6 }
