package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
)

// OverloadConfig configures the Overload benchmark.
type OverloadConfig struct {
	ClusterConfig
	Players int
	// Duration is the length of each of the six phases.
	Duration time.Duration
	// CallsPerShard and Queue are the nodes' traffic.calls_per_shard and limits.queue.
	CallsPerShard, Queue int
}

// OverloadReport holds the results of flooding one shard through its leader.
type OverloadReport struct {
	Schema  int     `json:"schema"`
	Players int     `json:"players"`
	Seconds float64 `json:"seconds"` // the length of each phase
	// RTTMS, CallsPerShard and Queue bound the shard's capacity.
	RTTMS         float64       `json:"rtt_ms"`
	CallsPerShard int           `json:"calls_per_shard"`
	Queue         int           `json:"queue"`
	Floods        []FloodReport `json:"floods"`
	// Verified counts the operations compared with the ledger.
	Verified int `json:"verified"`
}

// FloodReport holds the results for one protocol.
type FloodReport struct {
	Protocol string  `json:"protocol"`   // stream or http2
	PeakPerS float64 `json:"peak_per_s"` // the goodput of a closed loop, or that of the flood if it is higher
	// TargetFactor is the scheduled load as a multiple of the peak. OfferedFactor and
	// OfferedPerS count only the requests that the node responded to.
	TargetFactor  float64 `json:"target_factor"`
	OfferedFactor float64 `json:"offered_factor"`
	OfferedPerS   float64 `json:"offered_per_s"`
	// GoodputPerS counts both operators' rounds that were acknowledged within 250 ms of their
	// scheduled time. GoodputPercent compares it with the peak.
	GoodputPerS    float64 `json:"goodput_per_s"`
	GoodputPercent float64 `json:"goodput_percent"`
	// QuietP99MS and FloodP99MS are the second operator's latency, including retries, alone and
	// during the flood. P99Ratio is their ratio.
	QuietP99MS float64 `json:"quiet_p99_ms"`
	FloodP99MS float64 `json:"flood_p99_ms"`
	P99Ratio   float64 `json:"p99_ratio"`
	// MemoryBeforeMiB and MemoryPeakMiB are the leader's peak resident memory before and after
	// the flood. LeaderCores is its CPU use during the flood. They are 0 except on Linux.
	MemoryBeforeMiB float64 `json:"memory_before_mib"`
	MemoryPeakMiB   float64 `json:"memory_peak_mib"`
	LeaderCores     float64 `json:"leader_cores"`
}

// The second operator's steady load. It is at most a tenth of the peak.
const (
	secondOperator  = "second"
	secondPlayers   = 16
	secondPerSecond = 50
)

// overloadRun is the state of one run. The first node leads the shard of all wallets.
type overloadRun struct {
	cfg           OverloadConfig
	cluster       *processes
	recorder      *load.Recorder
	first, second crowd
}

// Overload measures goodput and fairness while one operator offers far more rounds than a
// shard can serve.
func Overload(ctx context.Context, cfg OverloadConfig) (_ *OverloadReport, err error) {
	p, err := startProcesses(ctx, cfg.ClusterConfig, dev.Options{Configure: func(node *config.Config) {
		node.Operators = append(node.Operators, config.Operator{ID: secondOperator, Jurisdiction: "demo"})
		node.Traffic = config.Traffic{CallsPerShard: cfg.CallsPerShard, MaxWaitMS: 100}
		node.Limits.Queue = cfg.Queue
		node.Limits.RatePerSecond = 1e6 // measure shedding, not rate limits
	}}, false)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	var mu sync.Mutex
	var records []history.Record
	run := &overloadRun{cfg: cfg, cluster: p, recorder: load.NewRecorder(func(r history.Record) {
		mu.Lock()
		defer mu.Unlock()
		records = append(records, r)
	})}
	if err := run.openWallets(ctx); err != nil {
		return nil, err
	}
	report := &OverloadReport{
		Schema: 1, Players: cfg.Players, Seconds: cfg.Duration.Seconds(), RTTMS: trio.Milliseconds(cfg.RTT), CallsPerShard: cfg.CallsPerShard, Queue: cfg.Queue,
		Floods: []FloodReport{{Protocol: "stream", TargetFactor: 10}, {Protocol: "http2", TargetFactor: 3}},
	}
	for i, dial := range []dialer{dialStream, dialHTTP2} {
		if err := run.measure(ctx, dial, &report.Floods[i]); err != nil {
			return nil, err
		}
	}
	run.first.recordRefused()
	run.recorder.Flush()
	report.Verified = len(records)
	return report, p.verify(ctx, records, false)
}

func (o *overloadRun) openWallets(ctx context.Context) error {
	p := o.cluster
	p.cfg.Progress(fmt.Sprintf("opening %d wallets", o.cfg.Players+secondPlayers))
	admin, err := p.client.Node(p.file.Nodes[0].Node, p.file.OperatorToken)
	if err != nil {
		return err
	}
	issued, err := admin.IssueToken(ctx, &edgereelv1.IssueTokenRequest{
		Holder: secondOperator, Roles: []string{token.RoleOperator}, TtlSeconds: benchTokenTTL, Person: "bench", Reason: "bench overload",
	})
	if err != nil {
		return fmt.Errorf("issue the second operator's token: %w", err)
	}
	if o.first, err = o.openCrowd(ctx, p.file.OperatorToken, o.cfg.Players); err != nil {
		return err
	}
	o.second, err = o.openCrowd(ctx, issued.GetToken(), secondPlayers)
	if err != nil {
		return err
	}
	return awaitHomeLeader(ctx, admin, p.file.Nodes[0].Region)
}

// awaitHomeLeader waits until a node leads the shard of its region. Until then it forwards
// every call, and the extra round trip would halve the measured peak.
func awaitHomeLeader(ctx context.Context, node *client.NodeCaller, region string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		status, err := node.Status(ctx)
		for _, shard := range status.GetShards() {
			if shard.GetHomeRegion() == region && shard.GetLeader() == node.Name() {
				return nil
			}
		}
		if !wait.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("wait for %s to lead its shard: %w", node.Name(), errors.Join(err, ctx.Err()))
		}
	}
}

// measure runs one protocol's three phases and fills in r.
func (o *overloadRun) measure(ctx context.Context, dial dialer, r *FloodReport) error {
	p, duration := o.cluster, o.cfg.Duration
	first, err := dial(ctx, p.file)
	if err != nil {
		return err
	}
	defer first.close()
	p.cfg.Progress(r.Protocol + ": measuring the peak")
	peak := o.first[:min(len(o.first), o.cfg.CallsPerShard)].closedLoop(ctx, first, duration)
	if err := errors.Join(ctx.Err(), peak.err); err != nil {
		return err
	}
	if r.PeakPerS = peak.goodputPerS(); r.PeakPerS == 0 {
		return fmt.Errorf("no round was acknowledged within %s; use an idle machine or a lower --rtt", goodWithin)
	}
	second, err := dial(ctx, p.file)
	if err != nil {
		return err
	}
	defer second.close()
	p.cfg.Progress(r.Protocol + ": measuring the second operator alone")
	steady := min(secondPerSecond, r.PeakPerS/10)
	quiet := o.second.openLoop(ctx, second, duration, steady, (*spinner).spinUntilServed)

	p.cfg.Progress(fmt.Sprintf("%s: offering %.0f rounds per second", r.Protocol, r.TargetFactor*r.PeakPerS))
	pid := p.file.Nodes[0].PID
	cpu := cputime.Of(pid)
	r.MemoryBeforeMiB = peakMemoryMiB(pid)
	beside := make(chan *phase)
	go func() {
		beside <- o.second.openLoop(ctx, second, duration, steady, (*spinner).spinUntilServed)
	}()
	flood := o.first.openLoop(ctx, first, duration, r.TargetFactor*r.PeakPerS, (*spinner).spinUnlessLate)
	disturbed := <-beside

	r.MemoryPeakMiB, r.LeaderCores = peakMemoryMiB(pid), (cputime.Of(pid)-cpu).Seconds()/duration.Seconds()
	r.OfferedPerS, r.GoodputPerS = float64(flood.responses)/duration.Seconds(), flood.goodputPerS()+disturbed.goodputPerS()
	r.PeakPerS = max(r.PeakPerS, r.GoodputPerS) // an underestimated peak would flatter both ratios
	r.OfferedFactor, r.GoodputPercent = r.OfferedPerS/r.PeakPerS, 100*r.GoodputPerS/r.PeakPerS
	r.QuietP99MS, r.FloodP99MS = quiet.p99MS(), disturbed.p99MS()
	r.P99Ratio = r.FloodP99MS / r.QuietP99MS
	return errors.Join(ctx.Err(), quiet.err, flood.err, disturbed.err)
}
