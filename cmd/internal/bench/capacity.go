package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/internal/wait"
)

// CapacityConfig configures the Capacity benchmark.
type CapacityConfig struct {
	// Binary is the edgereel binary, and Parent is where the nodes' directories are created.
	Binary, Parent  string
	RoundsPerSecond int
	Pairs           int
	Duration        time.Duration // of one run
	Progress        func(string)
}

// CapacityReport compares three voters with six under the same load.
type CapacityReport struct {
	Schema int         `json:"schema"`
	Three  []RoundCost `json:"three_voters"` // one for each run
	Six    []RoundCost `json:"six_voters"`
	// BusiestRatio is the busiest voter's CPU time with six voters relative to three,
	// as the median over the pairs of runs.
	BusiestRatio float64 `json:"busiest_ratio"`
	Verified     int     `json:"verified"` // operations compared with the ledgers
}

// RoundCost is what one round cost during a run.
type RoundCost struct {
	RoundsPerS   float64 `json:"rounds_per_s"`   // the rate that was reached
	BusiestCPUUS float64 `json:"busiest_cpu_us"` // on the busiest voter
	TotalCPUUS   float64 `json:"total_cpu_us"`   // on all voters
	JournalBytes float64 `json:"journal_bytes"`  // on all voters
	// NetworkBytes counts every packet on this machine's loopback interface once.
	NetworkBytes float64 `json:"network_bytes"`
}

const (
	capacityShards = 12
	// capacityPlayers is large enough to spread the wallets evenly over the shards.
	capacityPlayers = 480
	// balanceTimeout bounds the wait for leaders to move to their preferred voters.
	balanceTimeout = 3 * time.Minute
)

// Capacity plays at a fixed rate, in turns on a cluster of three voters and on one that
// has grown to six.
func Capacity(ctx context.Context, cfg CapacityConfig) (*CapacityReport, error) {
	r := &CapacityReport{Schema: 1}
	return r, cfg.withPlayers(ctx, 3, r, func(ctx context.Context, three *pacedCluster) error {
		return cfg.withPlayers(ctx, 6, r, func(ctx context.Context, six *pacedCluster) error {
			var ratios []float64
			for pair := range cfg.Pairs {
				cfg.Progress(fmt.Sprintf("measuring pair %d of %d", pair+1, cfg.Pairs))
				small, err := three.measure(ctx, cfg)
				if err != nil {
					return err
				}
				large, err := six.measure(ctx, cfg)
				if err != nil {
					return err
				}
				r.Three, r.Six = append(r.Three, small), append(r.Six, large)
				ratios = append(ratios, large.BusiestCPUUS/small.BusiestCPUUS)
			}
			r.BusiestRatio = stats.Median(ratios)
			return nil
		})
	})
}

// pacedCluster is a cluster whose players play one round for each value sent to turns.
type pacedCluster struct {
	nodes []planNode
	turns chan struct{}
}

// withPlayers starts a cluster and its players, calls use, and verifies the ledger.
func (cfg CapacityConfig) withPlayers(ctx context.Context, voters int, r *CapacityReport, use func(context.Context, *pacedCluster) error) error {
	cfg.Progress(fmt.Sprintf("starting a cluster of %d voters", voters))
	return withPlanCluster(ctx, cfg.Binary, cfg.Parent, capacityShards, func(ctx context.Context, c *planCluster) error {
		for len(c.nodes) < voters {
			if err := c.grow(ctx); err != nil {
				return err
			}
		}
		p, err := c.connect(ctx)
		if err != nil {
			return err
		}
		defer func() { _ = p.client.Close() }()
		p.cfg.Progress, p.turns = cfg.Progress, make(chan struct{})
		if err := p.awaitEvenLeaders(ctx); err != nil {
			return err
		}
		players, err := p.play(ctx, capacityPlayers)
		if err != nil {
			return err
		}
		err = use(ctx, &pacedCluster{c.nodes, p.turns})
		records, endErr := players.end()
		if err = errors.Join(err, endErr); err != nil {
			return err
		}
		r.Verified += len(records)
		return p.verify(ctx, records, false)
	})
}

// connect returns a client for all of the cluster's nodes.
func (c *planCluster) connect(ctx context.Context) (p *processes, err error) {
	p = &processes{dir: c.dir}
	if p.file, err = clusterfile.Read(c.clusterFile()); err != nil {
		return nil, err
	}
	p.file.Nodes = nil
	for _, n := range c.nodes {
		p.file.Nodes = append(p.file.Nodes, clusterfile.Node{Node: n.name, Region: n.region, API: n.address()})
	}
	config, err := p.file.ClientConfig()
	if err != nil {
		return nil, err
	}
	p.client, err = client.New(ctx, config)
	return p, err
}

// awaitEvenLeaders waits until every node leads the same number of shards.
func (p *processes) awaitEvenLeaders(ctx context.Context) error {
	p.cfg.Progress("waiting for the leaders to spread evenly")
	ctx, cancel := context.WithTimeout(ctx, balanceTimeout)
	defer cancel()
	for {
		leaders, err := p.leaders(ctx)
		led, most := map[string]int{}, 0
		for _, node := range leaders {
			led[node]++
			most = max(most, led[node])
		}
		if most*len(p.file.Nodes) == capacityShards {
			return nil
		}
		if !wait.For(ctx, 200*time.Millisecond) {
			return fmt.Errorf("the nodes lead %v shards: %w", led, errors.Join(err, ctx.Err()))
		}
	}
}

// measure plays for a second to warm up, and then for the configured time.
func (c *pacedCluster) measure(ctx context.Context, cfg CapacityConfig) (cost RoundCost, err error) {
	c.play(ctx, cfg.RoundsPerSecond, spinsWarmUp)
	before, errBefore := c.usage()
	rounds := float64(c.play(ctx, cfg.RoundsPerSecond, cfg.Duration))
	after, errAfter := c.usage()
	if err := errors.Join(ctx.Err(), errBefore, errAfter); err != nil {
		return cost, err
	}
	if rounds == 0 || slices.Equal(before.cpu, after.cpu) {
		return cost, errors.New("too few rounds were played: measure for longer")
	}
	cost = RoundCost{
		RoundsPerS:   rounds / cfg.Duration.Seconds(),
		JournalBytes: (after.journalBytes - before.journalBytes) / rounds,
		NetworkBytes: (after.networkBytes - before.networkBytes) / rounds,
	}
	for i := range c.nodes {
		us := float64((after.cpu[i] - before.cpu[i]).Microseconds()) / rounds
		cost.BusiestCPUUS, cost.TotalCPUUS = max(cost.BusiestCPUUS, us), cost.TotalCPUUS+us
	}
	return cost, nil
}

// play starts rounds at even intervals and returns their number. It falls behind the
// rate if all players are waiting for responses.
func (c *pacedCluster) play(ctx context.Context, perSecond int, duration time.Duration) (rounds int) {
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	for began := time.Now(); ; rounds++ {
		if early := time.Duration(rounds)*time.Second/time.Duration(perSecond) - time.Since(began); early > 0 {
			wait.For(ctx, early)
		}
		select {
		case c.turns <- struct{}{}:
		case <-ctx.Done():
			return rounds
		}
	}
}

// resourceUsage holds counters that only grow.
type resourceUsage struct {
	cpu                        []time.Duration // of each node
	journalBytes, networkBytes float64
}

func (c *pacedCluster) usage() (u resourceUsage, err error) {
	for _, n := range c.nodes {
		u.cpu = append(u.cpu, cputime.Of(n.pid))
		size, err := treeBytes(filepath.Join(n.dir, "data", "journal"))
		if err != nil {
			return u, err
		}
		u.journalBytes += float64(size)
	}
	interfaces, err := os.ReadFile("/proc/net/dev")
	if err == nil {
		_, loopback, _ := strings.Cut(string(interfaces), " lo:")
		_, err = fmt.Sscan(loopback, &u.networkBytes)
	}
	if err != nil {
		return u, fmt.Errorf("read the loopback traffic: %w", err)
	}
	return u, nil
}
