package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"sync"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/trio"
	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/internal/wait"
)

// FaultFreezeAll suspends every node for FreezeAllTime. Only FailoverClients injects it.
const (
	FaultFreezeAll = "freeze-all"
	FreezeAllTime  = 3 * time.Second
)

const (
	clientsGame = "harbor-lines"
	// clientsLead is the longest time between the last arrival and the fault.
	clientsLead = 15 * time.Second
	// clientsTail keeps the node's return away from the last measured calls.
	clientsTail = time.Second
	// measuredGCPercent lets the players' heap last through the default measured time.
	measuredGCPercent = 1000
)

// ClientsConfig configures the FailoverClients benchmark.
type ClientsConfig struct {
	ClusterConfig
	Players, ArrivalsPerSecond int
	How                        string
	// Pause is the mean time between a player's rounds. Duration is the measured time.
	Pause, Duration time.Duration
}

// ClientsReport describes one fault as players with their own clients saw it.
type ClientsReport struct {
	Schema  int     `json:"schema"`
	How     string  `json:"how"` // kill, freeze, drain, cut, freeze-all or refuse
	RTTMS   float64 `json:"rtt_ms"`
	Players int     `json:"players"`
	PauseMS float64 `json:"pause_ms"`
	GaveUp  int     `json:"gave_up"` // players who stopped with an error

	Impact load.Impact `json:"impact"`
	// NormalAfterMS is impact.slow_until_ms, less the 3 s of freeze-all. It is null if a player
	// gave up or was not served, or if calls were still slow in the last measured second.
	NormalAfterMS *float64 `json:"normal_after_ms"`
	// PerSecond is the activity in each second since the fault.
	PerSecond []load.Activity `json:"per_second"`
	Verified  int             `json:"verified"` // operations compared with the ledger
}

// Err returns an error if some players could not play, because the waits then understate the harm.
func (r *ClientsReport) Err() error {
	if r.GaveUp > 0 || r.Impact.Unserved > 0 {
		return fmt.Errorf("%d of %d players gave up, and %d played no step after the fault; try fewer --players", r.GaveUp, r.Players, r.Impact.Unserved)
	}
	return nil
}

// FailoverClients injects one fault while every player plays through their own client.
func FailoverClients(ctx context.Context, cfg ClientsConfig) (_ *ClientsReport, err error) {
	options := dev.Options{Restart: true}
	if cfg.How == FaultRefuse {
		options.Configure = cfg.fitExactly
	}
	if cfg.How == FaultKill || cfg.How == FaultDrain {
		options.RestartDelay = cfg.Duration + clientsTail
	}
	p, err := startProcesses(ctx, cfg.ClusterConfig, options, cfg.How == FaultCut)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	var mu sync.Mutex
	var records []history.Record
	workload := load.Config{Game: clientsGame, StakeMinor: benchStake, Rounds: math.MaxInt32, Seed: 1, Think: cfg.Pause, Record: func(r history.Record) {
		mu.Lock()
		defer mu.Unlock()
		records = append(records, r)
	}}
	if workload.Client, err = p.file.ClientConfig(); err != nil {
		return nil, err
	}
	if workload.Seats, err = p.seats(ctx, cfg.Players); err != nil {
		return nil, err
	}
	if _, err := p.awaitStable(ctx, 1); err != nil {
		return nil, err
	}
	clients, faultNS, err := p.playThroughFault(ctx, cfg, workload)
	if err != nil {
		return nil, err
	}
	if _, err := p.awaitStable(ctx, 1); err != nil {
		return nil, err
	}
	return newClientsReport(cfg, clients, records, faultNS), p.verify(ctx, records, true)
}

// playThroughFault runs the players from their arrival until the measured time has passed.
func (p *processes) playThroughFault(ctx context.Context, cfg ClientsConfig, workload load.Config) (clients *load.Clients, faultNS int64, err error) {
	p.cfg.Progress(fmt.Sprintf("%d players arrive, %d each second", cfg.Players, cfg.ArrivalsPerSecond))
	playing, stop := context.WithCancel(ctx)
	arrived, done := make(chan struct{}), make(chan error)
	go func() {
		var err error
		clients, err = load.RunClients(playing, workload, load.ClientsConfig{ArrivalsPerSecond: cfg.ArrivalsPerSecond, Arrived: arrived})
		done <- err
	}()
	<-arrived
	// A collection in this process delays all players by up to a second, which real players never see.
	defer debug.SetGCPercent(debug.SetGCPercent(measuredGCPercent))
	if wait.For(ctx, min(clientsLead, cfg.Duration)) {
		faultNS, err = p.failOnce(ctx, cfg, workload)
	}
	stop()
	if gaveUp := <-done; gaveUp != nil {
		p.cfg.Progress(gaveUp.Error()) // The report counts these players.
	}
	return clients, faultNS, errors.Join(err, ctx.Err())
}

// failOnce injects the fault. It returns when the fault and the measured time are over.
func (p *processes) failOnce(ctx context.Context, cfg ClientsConfig, workload load.Config) (atNS int64, err error) {
	if cfg.How == FaultRefuse {
		return p.refuseNewcomers(ctx, cfg, workload)
	}
	how, nodes, lasts := cfg.How, p.file.NodeNames()[:1], cfg.Duration+clientsTail
	if how == FaultFreezeAll {
		how, nodes, lasts = FaultFreeze, p.file.NodeNames(), FreezeAllTime
	}
	inject, err := p.injector(how)
	if err = errors.Join(err, p.reloadFile()); err != nil {
		return 0, err
	}
	p.cfg.Progress(fmt.Sprintf("%s of %v; measuring for %s", how, nodes, cfg.Duration))
	at := time.Now()
	for _, node := range nodes {
		err = errors.Join(err, inject.begin(ctx, node))
	}
	if err == nil {
		wait.For(ctx, lasts)
	}
	for _, node := range nodes {
		err = errors.Join(err, inject.end(context.WithoutCancel(ctx), node))
	}
	if err == nil {
		wait.For(ctx, cfg.Duration+clientsTail-time.Since(at))
	}
	return at.UnixNano(), err
}

func newClientsReport(cfg ClientsConfig, clients *load.Clients, records []history.Record, faultNS int64) *ClientsReport {
	r := &ClientsReport{
		Schema: 1, How: cfg.How, RTTMS: trio.Milliseconds(cfg.RTT), Players: cfg.Players, PauseMS: trio.Milliseconds(cfg.Pause), GaveUp: clients.GaveUp,
		Impact: clients.Impact(records, faultNS, cfg.Duration), PerSecond: clients.PerSecond(records, faultNS, faultNS+int64(cfg.Duration)), Verified: len(records),
	}
	if slowMS := r.Impact.SlowUntilMS; r.Err() == nil && slowMS < trio.Milliseconds(cfg.Duration-time.Second) {
		if cfg.How == FaultFreezeAll {
			slowMS = max(slowMS-trio.Milliseconds(FreezeAllTime), 0)
		}
		r.NormalAfterMS = new(math.Round(slowMS))
	}
	return r
}
