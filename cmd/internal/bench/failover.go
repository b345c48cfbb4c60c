package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/internal/wait"
)

// The faults that Failover can inject into a shard's leader.
const (
	FaultKill   = "kill"
	FaultFreeze = "freeze"
	FaultCut    = "cut"
	FaultDrain  = "drain"
)

// FailoverConfig configures the Failover benchmark.
type FailoverConfig struct {
	ClusterConfig
	Players int
	// Faults is the number of faults to inject, and How is one of the Fault constants.
	Faults int
	How    string
}

// FailoverReport describes the delays that players saw during leader failures.
type FailoverReport struct {
	Schema int     `json:"schema"`
	How    string  `json:"how"` // kill, freeze, drain or cut
	RTTMS  float64 `json:"rtt_ms"`
	Kills  int     `json:"kills"`

	// MedianMS, P99MS and MaxMS summarise the time from a fault to the next
	// acknowledged step in a shard that the failed node led.
	MedianMS float64 `json:"median_ms"`
	P99MS    float64 `json:"p99_ms"`
	MaxMS    float64 `json:"max_ms"`
	// Refused counts operations whose final response was a refusal. It excludes
	// session_expired, which only tells the client to open a new session.
	Refused uint64 `json:"refused"`
	// GapMedianMS and GapMaxMS summarise each player's longest interval between two
	// acknowledgements.
	GapMedianMS float64 `json:"gap_median_ms"`
	GapMaxMS    float64 `json:"gap_max_ms"`

	Each     []float64 `json:"each_ms"` // the failover time of each fault
	Players  int       `json:"players"`
	Verified int       `json:"verified"` // operations compared with the ledger
}

// fault records one injected leader failure.
type fault struct {
	atNS  int64
	node  string
	shard uint32
}

// Failover injects leader failures under load and measures how long players wait.
func Failover(ctx context.Context, cfg FailoverConfig) (_ *FailoverReport, err error) {
	if cfg.Players < 1 || cfg.Faults < 1 {
		return nil, errors.New("a measurement needs at least one player and one fault")
	}
	p, err := startProcesses(ctx, cfg.ClusterConfig, dev.Options{Restart: true}, cfg.How == FaultCut)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	inject, err := p.injector(cfg.How)
	if err != nil {
		return nil, err
	}
	g, err := p.play(ctx, cfg.Players)
	if err != nil {
		return nil, err
	}
	defer g.cancel()
	// A failover is only visible in a shard that has a player. The first players live in
	// different regions.
	shards, err := p.shardsOf(ctx, g.seats[:min(len(g.seats), len(p.file.Nodes))])
	if err != nil {
		return nil, err
	}
	var faults []fault
	for i := range cfg.Faults {
		f, err := p.failLeader(ctx, shards[i%len(shards)], inject)
		if err != nil {
			return nil, fmt.Errorf("fault %d: %w", i+1, err)
		}
		faults = append(faults, f)
		p.cfg.Progress(fmt.Sprintf("fault %d of %d: %s of %s, which led shard %d", i+1, cfg.Faults, cfg.How, f.node, f.shard))
	}
	records, err := g.end()
	if err != nil {
		return nil, err
	}
	report := &FailoverReport{Schema: 1, How: cfg.How, RTTMS: trio.Milliseconds(cfg.RTT), Kills: len(faults), Players: cfg.Players, Verified: len(records)}
	if err := report.count(records, faults); err != nil {
		return nil, err
	}
	if g.result.Unknown > 0 {
		return nil, fmt.Errorf("%d operations ended with an unknown outcome", g.result.Unknown)
	}
	return report, p.verify(ctx, records, true)
}

// shardsOf returns the shard of each seat's wallet.
func (p *processes) shardsOf(ctx context.Context, seats []load.Seat) ([]uint32, error) {
	operator := p.client.Operator(p.file.OperatorToken)
	var shards []uint32
	for _, seat := range seats {
		read, err := operator.GetWallet(ctx, seat.Wallet, false)
		if err != nil {
			return nil, fmt.Errorf("read the wallet of %s: %w", seat.Player, err)
		}
		shards = append(shards, read.GetPosition().GetShard())
	}
	return shards, nil
}

// Each fault lasts at least faultTime. The cluster must then recover within healWait,
// and stay healthy for stableTime before the next fault. A replica counts as healthy
// if it lags by at most stableLag Raft log entries.
const (
	stableLag  = 100
	healWait   = 90 * time.Second
	stableTime = 1500 * time.Millisecond
	faultTime  = 4 * time.Second
)

// failLeader waits for a stable cluster, injects a fault into the shard's leader and
// ends the fault after faultTime.
func (p *processes) failLeader(ctx context.Context, shard uint32, inject injection) (fault, error) {
	leader, err := p.awaitStable(ctx, shard)
	if err != nil {
		return fault{}, err
	}
	if err := p.reloadFile(); err != nil {
		return fault{}, err
	}
	at := time.Now()
	if err := inject.begin(ctx, leader); err != nil {
		return fault{}, err
	}
	wait.For(ctx, faultTime)
	if err := inject.end(context.WithoutCancel(ctx), leader); err != nil {
		return fault{}, err
	}
	return fault{atNS: at.UnixNano(), node: leader, shard: shard}, ctx.Err()
}

// awaitStable waits until the cluster has been stable for stableTime, and returns the
// given shard's leader. The cluster is stable if all nodes respond, agree on every
// leader and are caught up.
func (p *processes) awaitStable(ctx context.Context, shard uint32) (leader string, err error) {
	ctx, cancel := context.WithTimeout(ctx, healWait)
	defer cancel()
	var since time.Time
	for {
		now, err := p.leaders(ctx)
		if err == nil && now[shard] == leader && leader != "" {
			if time.Since(since) >= stableTime {
				return leader, nil
			}
		} else {
			leader, since = now[shard], time.Now()
		}
		if !wait.For(ctx, 100*time.Millisecond) {
			return "", fmt.Errorf("the cluster has not recovered after %s: %w", healWait, errors.Join(err, ctx.Err()))
		}
	}
}

// leaders returns the leader of each shard. It fails if the nodes disagree or one is
// lagging.
func (p *processes) leaders(ctx context.Context) (map[uint32]string, error) {
	agreed := map[uint32]string{}
	for _, n := range p.file.Nodes {
		caller, err := p.client.Node(n.Node, p.file.OperatorToken)
		if err != nil {
			return nil, err
		}
		ask, cancel := context.WithTimeout(ctx, time.Second)
		status, err := caller.Status(ask)
		cancel()
		if err != nil {
			return nil, err
		}
		for _, s := range status.GetShards() {
			if other, known := agreed[s.GetShard()]; s.GetLeader() == "" || known && other != s.GetLeader() {
				return nil, fmt.Errorf("%s reports %q as the leader of shard %d", n.Node, s.GetLeader(), s.GetShard())
			}
			if s.GetLag() > stableLag {
				return nil, fmt.Errorf("%s is %d entries behind in shard %d", n.Node, s.GetLag(), s.GetShard())
			}
			agreed[s.GetShard()] = s.GetLeader()
		}
	}
	return agreed, nil
}

// count fills in the report from the players' history. A fault's failover time ends
// when a different node first acknowledges a game step in the affected shard. The
// report also summarises each player's longest wait.
func (r *FailoverReport) count(records []history.Record, faults []fault) error {
	var waits []time.Duration
	for i, f := range faults {
		first := int64(0)
		for j := range records {
			x := &records[j]
			if x.Kind == history.KindPlay && x.Effect == history.Applied && x.Shard == f.shard && x.Node != f.node && x.ReturnNS > f.atNS &&
				(first == 0 || x.ReturnNS < first) {
				first = x.ReturnNS
			}
		}
		if first == 0 || i+1 < len(faults) && first > faults[i+1].atNS {
			return fmt.Errorf("fault %d: no round was acknowledged in shard %d before the next fault", i+1, f.shard)
		}
		wait := time.Duration(first - f.atNS)
		waits = append(waits, wait)
		r.Each = append(r.Each, trio.Milliseconds(wait))
	}
	slices.Sort(waits)
	r.MedianMS, r.P99MS, r.MaxMS = rankMS(waits, 50), rankMS(waits, 99), rankMS(waits, 100)
	for i := range records {
		x := &records[i]
		if x.Mutating() && x.Effect != history.Applied && x.Effect != history.Unknown && x.Code != "session_expired" {
			r.Refused++
		}
	}
	gaps := longestGaps(records)
	r.GapMedianMS, r.GapMaxMS = rankMS(gaps, 50), rankMS(gaps, 100)
	return nil
}

// longestGaps returns each wallet's longest interval between two acknowledged steps,
// sorted.
func longestGaps(records []history.Record) []time.Duration {
	acknowledged := map[string][]int64{}
	for i := range records {
		if x := &records[i]; x.Kind == history.KindPlay && x.Effect == history.Applied {
			acknowledged[x.Wallet] = append(acknowledged[x.Wallet], x.ReturnNS)
		}
	}
	var gaps []time.Duration
	for _, times := range acknowledged {
		slices.Sort(times)
		longest := int64(0)
		for i := 1; i < len(times); i++ {
			longest = max(longest, times[i]-times[i-1])
		}
		gaps = append(gaps, time.Duration(longest))
	}
	slices.Sort(gaps)
	return gaps
}
