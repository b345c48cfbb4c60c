package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/cmd/internal/dev"
)

// ErrLedger means that the ledger does not match the responses that players received.
var ErrLedger = errors.New("ledger verification failed")

// ClusterConfig describes the three processes a benchmark runs on.
type ClusterConfig struct {
	// Parent is where the temporary directory is created. Empty means the system
	// default.
	Parent string
	// Store is the Raft log backend. Empty selects the default.
	Store string
	// Shards is the number of shards. Zero means one per region.
	Shards int
	// RTT is the emulated round-trip time between nodes. Zero adds no delay.
	RTT time.Duration
	// Progress receives progress messages, and Log receives the output of the dev
	// cluster. Either may be nil.
	Progress func(string)
	Log      io.Writer
}

// processes is the dev cluster that a benchmark runs on. It is not safe for concurrent
// use.
type processes struct {
	cfg    ClusterConfig
	dir    string
	file   *clusterfile.File
	client *client.Client // for setup and verification, not for the load
	links  *links.Links   // nil unless the benchmark partitions nodes
	stop   context.CancelFunc
	ended  chan error
	// If turns is not nil, a player receives from it after each round.
	turns chan struct{}
}

// startProcesses starts three nodes and waits until players can play. If cuts is true,
// traffic goes through proxies that can partition the nodes.
func startProcesses(ctx context.Context, cfg ClusterConfig, o dev.Options, cuts bool) (_ *processes, err error) {
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	if cfg.Log == nil {
		cfg.Log = io.Discard
	}
	p := &processes{cfg: cfg, ended: make(chan error, 1)}
	if p.dir, err = os.MkdirTemp(cfg.Parent, "edgereel-bench-*"); err != nil {
		return nil, fmt.Errorf("create a directory for the nodes: %w", err)
	}
	o.Data, o.Out, o.Quiet, o.Store = p.dir, cfg.Log, true, cfg.Store
	o.Shards = cfg.Shards
	o.NoBackup = true // `bench backup` measures its cost
	if cuts {
		p.links = openLinks(&o)
	} else {
		o.RTT = everyPair(cfg.RTT)
	}
	// Canceling ctx does not stop the nodes, so that operations in flight can finish
	// and be verified.
	own, stop := context.WithCancel(context.WithoutCancel(ctx))
	p.stop = stop
	cfg.Progress("starting three nodes")
	go func() { p.ended <- dev.Run(own, o) }()
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close())
		}
	}()
	if err := p.awaitFile(ctx); err != nil {
		return nil, err
	}
	if cuts {
		p.setRTT(cfg.RTT)
	}
	clientConfig, err := p.file.ClientConfig()
	if err != nil {
		return nil, err
	}
	if p.client, err = client.New(ctx, clientConfig); err != nil {
		return nil, err
	}
	return p, nil
}

func everyPair(rtt time.Duration) string {
	if rtt == 0 {
		return ""
	}
	return fmt.Sprintf("eu-west/us-east=%[1]s,eu-west/ap-south=%[1]s,us-east/ap-south=%[1]s", rtt)
}

// awaitFile waits for cluster.json, which dev.Run writes when the cluster is ready.
func (p *processes) awaitFile(ctx context.Context) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	path := filepath.Join(p.dir, "cluster.json")
	for {
		file, err := clusterfile.Read(path)
		if err == nil {
			p.file = file
			return nil
		}
		select {
		case err := <-p.ended:
			p.ended <- nil // refill the channel, or p.close would block on it
			return errors.Join(errors.New("the cluster ended before it was ready"), err)
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// reloadFile reads cluster.json again, to get the process IDs of restarted nodes.
func (p *processes) reloadFile() error {
	file, err := clusterfile.Read(p.file.Path)
	if err != nil {
		return err
	}
	p.file = file
	return nil
}

// cpu returns the total CPU time that the nodes have used.
func (p *processes) cpu() time.Duration {
	var sum time.Duration
	for _, n := range p.file.Nodes {
		sum += cputime.Of(n.PID)
	}
	return sum
}

// Parameters of the players' workload.
const (
	benchGame     = "comet-spins"
	benchStake    = 100
	benchCurrency = "EUR"
	benchFunds    = 1_000_000_000
	benchTokenTTL = 24 * 60 * 60
)

// seats opens wallets for players, spread over the regions.
func (p *processes) seats(ctx context.Context, players int) ([]load.Seat, error) {
	return p.seatsOf(ctx, p.file.OperatorToken, players, nil)
}

// seatsOf opens wallets with an operator's token. Only a seamless operator has a casinoToken.
func (p *processes) seatsOf(ctx context.Context, token string, players int, casinoToken func(player string) string) ([]load.Seat, error) {
	p.cfg.Progress(fmt.Sprintf("opening %d wallets", players))
	open := load.OpenConfig{Currency: benchCurrency, AmountMinor: benchFunds, TTLSeconds: benchTokenTTL, Concurrency: 32, CasinoToken: casinoToken}
	for _, n := range p.file.Nodes {
		open.HomeRegions = append(open.HomeRegions, n.Region)
	}
	return load.OpenSeats(ctx, p.client, token, players, open)
}

// playing is a running workload. It records its requests and responses in a history
// file.
type playing struct {
	seats  []load.Seat
	path   string
	cancel context.CancelFunc
	done   chan error
	result load.Result
}

// play starts simulated players, which run until playing.end is called. It returns
// once they have completed an average of one round each.
func (p *processes) play(ctx context.Context, players int) (*playing, error) {
	seats, err := p.seats(ctx, players)
	if err != nil {
		return nil, err
	}
	cfg, err := p.file.ClientConfig()
	if err != nil {
		return nil, err
	}
	g := &playing{seats: seats, path: filepath.Join(p.dir, "history.jsonl"), done: make(chan error, 1)}
	out, err := os.OpenFile(g.path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the history: %w", err)
	}
	var rounds atomic.Int64
	ctx, g.cancel = context.WithCancel(ctx)
	played := func(n int) {
		rounds.Add(int64(n))
		if p.turns != nil {
			select {
			case <-p.turns:
			case <-ctx.Done():
			}
		}
	}
	go func() {
		var err error
		g.result, err = load.Run(ctx, load.Config{
			Client: cfg, Seats: seats, Game: benchGame, StakeMinor: benchStake, Rounds: math.MaxInt32, Seed: 1,
			History: out, Progress: played,
		})
		g.done <- errors.Join(err, out.Close())
	}()
	if err := g.awaitRounds(ctx, &rounds, players); err != nil {
		g.cancel()
		return nil, err
	}
	return g, nil
}

// awaitRounds waits until the players have completed the given number of game rounds.
func (g *playing) awaitRounds(ctx context.Context, rounds *atomic.Int64, want int) error {
	const limit = time.Minute
	for late := time.After(limit); rounds.Load() < int64(want); {
		select {
		case err := <-g.done:
			return fmt.Errorf("the players stopped before first round: %w", err)
		case <-late:
			g.cancel()
			return errors.Join(fmt.Errorf("only %d of %d first rounds ended within %s", rounds.Load(), want, limit), <-g.done)
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// end stops the workload and returns the history of its requests and responses.
func (g *playing) end() ([]history.Record, error) {
	g.cancel()
	if err := <-g.done; err != nil {
		return nil, fmt.Errorf("play: %w", err)
	}
	file, err := os.Open(g.path)
	if err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	defer func() { _ = file.Close() }() // only read
	return history.Read(file)
}

// verify checks the ledger on all nodes against the players' history.
func (p *processes) verify(ctx context.Context, records []history.Record, replay bool) error {
	p.cfg.Progress(fmt.Sprintf("verifying the ledger against %d operations", len(records)))
	// The wallets were funded before recording began, so the history does not contain
	// all of their operations.
	cfg := verify.Config{Client: p.client, Nodes: p.file.NodeNames(), Token: p.file.OperatorToken, History: records, SkipReplay: !replay, CatchUp: 30 * time.Second}
	report, err := verify.Ledger(ctx, cfg)
	if err != nil {
		return fmt.Errorf("verify the ledger: %w", err)
	}
	if !report.OK || len(report.Unreachable) > 0 {
		return fmt.Errorf("%w: %d problems, not reached %v: %v", ErrLedger, len(report.Problems), report.Unreachable, report.Problems)
	}
	return nil
}

// close stops the nodes and removes their files.
func (p *processes) close() error {
	if p.client != nil {
		_ = p.client.Close()
	}
	p.stop()
	err := <-p.ended
	if p.links != nil {
		err = errors.Join(err, p.links.Close())
	}
	return errors.Join(err, os.RemoveAll(p.dir))
}
