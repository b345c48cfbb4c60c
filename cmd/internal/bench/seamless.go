package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
)

// SeamlessConfig configures the Seamless benchmark.
type SeamlessConfig struct {
	ClusterConfig
	// Players is the number of each brand's players, and Stranded that of the seamless brand's
	// while its wallet hangs.
	Players, Stranded int
	Pairs             int
	Duration          time.Duration // of one run
}

// SeamlessReport compares a seamless brand with a transfer brand on the same cluster.
type SeamlessReport struct {
	Schema  int             `json:"schema"`
	Players int             `json:"players"`
	RTTMS   float64         `json:"rtt_ms"`
	Latency SeamlessLatency `json:"latency"`
	Hung    HungWallet      `json:"hung"`
	CPU     SeamlessCPU     `json:"cpu"`
	// Verified counts the operations compared with the ledger, and CasinoRounds the rounds
	// compared with the wallet's books.
	Verified     int `json:"verified"`
	CasinoRounds int `json:"casino_rounds"`
}

// SeamlessLatency holds the medians of a round's first step while both brands play with pauses.
type SeamlessLatency struct {
	WalletMS      float64 `json:"wallet_ms"`       // the delay of every call to the wallet
	TransferP50MS float64 `json:"transfer_p50_ms"` // a spin with one commit
	SeamlessP50MS float64 `json:"seamless_p50_ms"`
	// Ratio is the seamless median divided by the wallet's delay plus two transfer medians.
	Ratio float64 `json:"ratio"`
}

// HungWallet describes a run in which the wallet accepts connections and never responds.
type HungWallet struct {
	Players int `json:"players"` // of the seamless brand
	// MemoryMiB is the largest node's resident memory before the wallet hangs, and after each
	// quarter of the run. It is 0 except on Linux.
	MemoryMiB   []float64 `json:"memory_mib"`
	RefusedBets int       `json:"refused_bets"` // of the seamless brand
	OutboxItems int64     `json:"outbox_items"` // at the end
	// OtherSteps counts the transfer brand's steps, and OtherRefusals those that failed.
	OtherSteps    int `json:"other_steps"`
	OtherRefusals int `json:"other_refusals"`
	// OtherRetries counts its steps that succeeded after a refused or slow first attempt.
	OtherRetries int     `json:"other_retries"`
	OtherP99MS   float64 `json:"other_p99_ms"`
}

// SeamlessCPU holds the three nodes' CPU time per round in alternating runs without pauses, with
// a wallet that responds at once.
type SeamlessCPU struct {
	TransferUS []float64 `json:"transfer_us"` // one for each run
	SeamlessUS []float64 `json:"seamless_us"`
	Ratio      float64   `json:"ratio"` // the median over the pairs of runs
}

const (
	walletDelay = 20 * time.Millisecond
	// spinPause is long enough for a win to be delivered before the next bet.
	spinPause     = 250 * time.Millisecond
	strandedPause = 2 * time.Second
)

// Seamless measures a seamless brand with a slow wallet, a hung one and an instant one.
func Seamless(ctx context.Context, cfg SeamlessConfig) (_ *SeamlessReport, err error) {
	b, err := startTwoBrands(ctx, cfg.ClusterConfig, cfg.Players, max(cfg.Players, cfg.Stranded))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.close()) }()
	r := &SeamlessReport{Schema: 1, Players: cfg.Players, RTTMS: trio.Milliseconds(cfg.RTT)}
	// The runs at full speed come last, because they would hide a growth of memory.
	for _, measure := range []func(context.Context, *twoBrands, *SeamlessReport) error{cfg.measureLatency, cfg.measureHung, cfg.measureCPU} {
		if err := measure(ctx, b, r); err != nil {
			return nil, err
		}
	}
	r.Verified = len(b.records)
	r.CasinoRounds, err = b.verifyBoth(ctx)
	return r, err
}

func (cfg SeamlessConfig) measureLatency(ctx context.Context, b *twoBrands, r *SeamlessReport) error {
	b.cfg.Progress(fmt.Sprintf("measuring for %s with a wallet that takes %s", cfg.Duration, walletDelay))
	b.delay.Store(int64(walletDelay))
	defer b.delay.Store(0)
	pause := spinPause + 2*cfg.RTT
	steps, err := b.run(ctx, func() { wait.For(ctx, cfg.Duration) }, playerGroup{b.transfer, pause}, playerGroup{b.seamless[:cfg.Players], pause})
	if err != nil {
		return err
	}
	spins := func(step history.Record) bool { return step.StakeMinor != 0 }
	l := SeamlessLatency{WalletMS: trio.Milliseconds(walletDelay), TransferP50MS: rankMS(latencies(steps[0], spins), 50), SeamlessP50MS: rankMS(latencies(steps[1], spins), 50)}
	if l.TransferP50MS == 0 || l.SeamlessP50MS == 0 {
		return errTooShort
	}
	l.Ratio = l.SeamlessP50MS / (l.WalletMS + 2*l.TransferP50MS)
	r.Latency = l
	return nil
}

func (cfg SeamlessConfig) measureHung(ctx context.Context, b *twoBrands, r *SeamlessReport) error {
	b.cfg.Progress(fmt.Sprintf("measuring for %s with a hung wallet", cfg.Duration))
	h := &r.Hung
	var listErr error
	steps, err := b.run(ctx, func() {
		h.MemoryMiB = append(h.MemoryMiB, b.largestMemoryMiB())
		b.delay.Store(hangs)
		defer b.delay.Store(0)
		for range 4 {
			wait.For(ctx, cfg.Duration/4)
			h.MemoryMiB = append(h.MemoryMiB, b.largestMemoryMiB())
		}
		h.OutboxItems, listErr = testcasino.Pending(ctx, b.client.Operator(b.token))
	}, playerGroup{b.transfer, spinPause}, playerGroup{b.seamless[:cfg.Stranded], strandedPause})
	if err = errors.Join(err, listErr); err != nil {
		return err
	}
	h.Players, h.OtherSteps = cfg.Stranded, len(steps[0])
	h.OtherP99MS = rankMS(latencies(steps[0], func(history.Record) bool { return true }), 99)
	for _, step := range steps[0] {
		if step.Effect != history.Applied {
			h.OtherRefusals++
		} else if step.Attempts > 1 {
			h.OtherRetries++
		}
	}
	for _, step := range steps[1] {
		if step.Effect != history.Applied {
			h.RefusedBets++
		}
	}
	if h.OtherSteps == 0 || h.RefusedBets == 0 {
		return errTooShort
	}
	return nil
}

func (cfg SeamlessConfig) measureCPU(ctx context.Context, b *twoBrands, r *SeamlessReport) error {
	var ratios []float64
	for pair := range cfg.Pairs {
		b.cfg.Progress(fmt.Sprintf("measuring pair %d of %d with an instant wallet", pair+1, cfg.Pairs))
		transferUS, err := cfg.cpuPerRound(ctx, b, b.transfer)
		if err != nil {
			return err
		}
		seamlessUS, err := cfg.cpuPerRound(ctx, b, b.seamless[:cfg.Players])
		if err != nil {
			return err
		}
		r.CPU.TransferUS, r.CPU.SeamlessUS = append(r.CPU.TransferUS, transferUS), append(r.CPU.SeamlessUS, seamlessUS)
		if transferUS > 0 { // the CPU time is unknown on some systems
			ratios = append(ratios, seamlessUS/transferUS)
		}
	}
	r.CPU.Ratio = stats.Median(ratios)
	return nil
}

func (cfg SeamlessConfig) cpuPerRound(ctx context.Context, b *twoBrands, seats []load.Seat) (us float64, err error) {
	var used time.Duration
	steps, err := b.run(ctx, func() {
		before := b.cpu()
		wait.For(ctx, cfg.Duration)
		used = b.cpu() - before
	}, playerGroup{seats: seats})
	if err != nil {
		return 0, err
	}
	rounds := len(latencies(steps[0], func(step history.Record) bool { return !step.RoundOpen }))
	if rounds == 0 {
		return 0, errTooShort
	}
	return float64(used.Microseconds()) / float64(rounds), nil
}

var errTooShort = errors.New("too few rounds ended in the measured time: measure for longer")

// latencies returns the sorted latencies of the acknowledged steps that keep selects.
func latencies(steps []history.Record, keep func(history.Record) bool) (times []time.Duration) {
	for _, step := range steps {
		if step.Effect == history.Applied && keep(step) {
			times = append(times, time.Duration(step.ReturnNS-step.CallNS))
		}
	}
	slices.Sort(times)
	return times
}
