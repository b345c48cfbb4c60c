package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/internal/wait"
)

// Config describes a run.
type Config struct {
	Scenario *scenario.Scenario
	// Text is the content of the scenario file. It is saved with the results.
	Text []byte
	// Dir is the results directory, which must be new or empty.
	Dir string
	// Executable is the node binary. OtherBuild is the binary that an upgrade switches
	// to; if it is empty, Executable is used.
	Executable, OtherBuild string
	Seed                   uint64
	Build, Replay          string
	// Game is what the players bet on.
	Game       string
	StakeMinor int64
	// Progress receives human-readable progress messages.
	Progress func(text string)
}

// Limits of a run.
const (
	startLimit   = 60 * time.Second
	steadyLimit  = 30 * time.Second
	faultLimit   = 30 * time.Second
	copyLimit    = 2 * time.Minute
	pollInterval = 250 * time.Millisecond
	statusLimit  = 400 * time.Millisecond
	fundsMinor   = 10_000_000
	currency     = "EUR"
	tokenSeconds = 24 * 60 * 60
)

// stage injects faults into a cluster. The type spawned implements it for clusters
// that the runner starts, and the type existing for clusters that are already running.
type stage interface {
	// make injects a fault. If it fails partway, it may return a heal function along
	// with the error, so that the caller can undo what was done.
	make(ctx context.Context, i scenario.Injection, nodes []string) (effect, error)
	// prepare does the setup for a fault. It is called ahead of the injection, by the
	// duration that i.Ahead returns.
	prepare(ctx context.Context, i scenario.Injection, nodes []string) error
	// ended returns the nodes that are unexpectedly down, each with a description.
	ended() map[string]string
	close() error
}

// run is the state of a running experiment. mu guards the fields after it.
type run struct {
	cfg    Config
	stage  stage
	client *client.Client
	access client.Config
	token  string
	// casino is nil unless the scenario's players are seamless.
	casino *casino
	// homes lists the valid home regions for wallets. name is the prefix of player
	// names.
	homes []string
	name  string
	meter *meter
	// recorder adds the calls made through r.client, such as opening and funding
	// wallets, to the history.
	recorder *load.Recorder
	out      *history.Writer
	written  atomic.Int64
	// groups counts the groups of players: the scenario's own, and those that faults add.
	groups atomic.Uint64
	// walletShards maps each funded wallet to its shard.
	walletShards sync.Map
	// funded has the wallets into which the runner has deposited, which are not seamless.
	funded sync.Map
	// banking has the goroutine that reads wallets and makes payments.
	banking sync.WaitGroup
	// own is true if the cluster was started for this run.
	own bool
	// absent has the names of the nodes in access that have not joined yet or have left.
	absent sync.Map
	// planID is the latest rebalance. A scenario that has one injects its faults in turn.
	planID string
	// down has the nodes that were not running when the load ended.
	down map[string]string
	// interrupted is the context's error if it ended the load early.
	interrupted error
	// potWatchers has the goroutines that read the jackpots or launch games.
	potWatchers sync.WaitGroup

	mu       sync.Mutex
	timeline Timeline
	seen     []scenario.Member
	leaders  map[uint32]leader
	// latest has the last status of each node that has responded.
	latest statuses
	// responded has the nodes that have responded since the last LagSample.
	responded map[string]bool
	// guestSeats holds the players that faults have yet to add.
	guestSeats []load.Seat
}

type leader struct {
	node string
	term uint64
	// said is when the node last confirmed its leadership.
	said time.Time
}

// Run starts a cluster, runs the scenario on it and returns the verdict. An error
// means that no verdict was reached.
func Run(ctx context.Context, cfg Config) (*Result, error) {
	if err := Check(cfg.Scenario); err != nil {
		return nil, err
	}
	if err := prepareDir(cfg.Dir); err != nil {
		return nil, err
	}
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	t := cfg.Scenario.Target
	// Shards are assigned to regions in order. With fewer shards than regions, the
	// last regions have no shard and cannot be a wallet's home region.
	r := &run{cfg: cfg, meter: &meter{}, leaders: map[uint32]leader{}, homes: t.Regions[:min(t.Shards, len(t.Regions))], name: "crowd", own: true}
	if err := r.perform(ctx, r.spawn); err != nil {
		return nil, err
	}
	return Verify(context.WithoutCancel(ctx), cfg.Dir)
}

// prepareDir creates the results directory, which must be new or empty.
func prepareDir(dir string) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: choose a new directory for the results", dir)
	}
	if err := os.MkdirAll(filepath.Join(dir, ledgerDir), 0o700); err != nil {
		return fmt.Errorf("create the results directory: %w", err)
	}
	return nil
}

// perform sets up the cluster with the given function, runs the scenario, and writes
// the files from which the verdict is computed.
func (r *run) perform(ctx context.Context, open func(context.Context) error) (err error) {
	f := runDir(r.cfg.Dir)
	if err := os.WriteFile(f.path(scenarioFile), r.cfg.Text, 0o600); err != nil {
		return fmt.Errorf("save the scenario: %w", err)
	}
	err = f.writeJSON(environmentFile, Environment{
		Schema: Schema, Seed: r.cfg.Seed, Build: r.cfg.Build, Go: runtime.Version(), OS: runtime.GOOS + "/" + runtime.GOARCH,
		CPUs: runtime.NumCPU(), Replay: r.cfg.Replay, Runner: stamp.Release,
	})
	if err != nil {
		return err
	}
	r.recorder = load.NewRecorder(r.recordSetup)
	if err := open(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.stage.close()) }()
	if err := r.reach(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.client.Close()) }()
	records, err := os.Create(f.path(historyFile))
	if err != nil {
		return fmt.Errorf("write the history: %w", err)
	}
	r.out = history.NewWriter(records)
	r.begin()
	waited := busy()
	r.play(ctx)
	r.timeline.BusyPercent = waited()
	r.timeline.EndedNS = time.Now().UnixNano()
	r.recorder.Flush()
	if err := errors.Join(r.out.Close(), records.Close()); err != nil {
		return fmt.Errorf("write the history: %w", err)
	}
	if in := r.existing(); in != nil {
		r.timeline.Ports = in.listPorts()
	} else if r.interrupted != nil {
		return r.interrupted // the interrupt has also stopped the nodes
	}
	if r.cfg.Scenario.Load.Jackpots {
		prizes.AwaitIdle(ctx, r.client, r.names(), r.token)
	}
	if r.casino != nil {
		if err := r.saveCasinoBooks(ctx, f); err != nil {
			return err
		}
	}
	r.awaitVoters(context.WithoutCancel(ctx))
	r.copyLedgers(context.WithoutCancel(ctx), f)
	r.timeline.Records, r.timeline.Cluster = int(r.written.Load()), r.describe(context.WithoutCancel(ctx))
	return f.writeJSON(timelineFile, r.timeline)
}

// begin starts the timeline. It forgets the known leaders, so that the next poll adds
// each shard's current leader to the new timeline.
func (r *run) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timeline = Timeline{Schema: Schema, BeganNS: time.Now().UnixNano()}
	clear(r.leaders)
}

// reach creates the client that opens wallets and polls for leaders.
func (r *run) reach(ctx context.Context) error {
	observed := r.access
	observed.Observe = r.recorder.Observe
	var err error
	if r.client, err = client.New(ctx, observed); err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	return nil
}

// names lists the cluster's current nodes.
func (r *run) names() []string {
	names := make([]string, 0, len(r.access.Nodes))
	for _, n := range r.access.Nodes {
		if !r.isAbsent(n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}

// play runs the workload, injects the faults and waits for the steady state to return.
// Cluster failures are recorded in the timeline, not returned.
func (r *run) play(ctx context.Context) {
	playing, rest := context.WithCancel(ctx)
	defer rest()
	looking, stopLooking := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { r.look(looking) })
	watching.Go(func() { r.sampleLag(looking) })
	r.members()
	done := r.startPlayers(playing)
	if r.steady(ctx, steadyLimit) {
		r.noteLinks()
		r.faults(ctx)
		r.steady(ctx, time.Duration(r.cfg.Scenario.Heal.Within))
	}
	if r.interrupted = ctx.Err(); r.interrupted != nil {
		r.event(Event{Kind: EventAbort, Text: "the run was interrupted"})
	}
	rest()
	err := <-done
	r.banking.Wait()
	stopLooking()
	lastLook := time.Now()
	watching.Wait()
	r.potWatchers.Wait()
	r.orphans(lastLook)
	r.ended()
	if r.own {
		r.interrupted = ctx.Err() // even a late interrupt stops the nodes
	}
	if err != nil {
		// Record the error in the timeline, because the history shows only that a
		// player stopped, not why.
		r.event(Event{Kind: EventTrouble, Text: fmt.Sprintf("a player gave up: %v", err)})
	}
}

// ended records the nodes that are down. All faults are healed by now, so these nodes
// exited on their own.
func (r *run) ended() {
	r.down = r.stage.ended()
	for name, how := range r.down {
		r.event(Event{Kind: EventTrouble, Nodes: []string{name}, Text: fmt.Sprintf("node %s %s", name, how)})
	}
}

// orphans records the shards that have no leader at the end of the run.
func (r *run) orphans(now time.Time) {
	r.mu.Lock()
	var events []Event
	for shard, l := range r.leaders {
		if without := now.Sub(l.said); without > silence {
			events = append(events, Event{Kind: EventLeader, Shard: shard, LeaderlessNS: int64(without), Text: "nobody at the end"})
		}
	}
	r.mu.Unlock()
	for _, e := range events {
		r.event(e)
	}
}

// steady waits for the steady state, records the outcome and reports whether it was
// reached.
func (r *run) steady(ctx context.Context, within time.Duration) bool {
	limited, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for ctx.Err() == nil {
		rate, p99, why := r.meter.judge(r.cfg.Scenario.Hypothesis)
		if why == "" {
			r.event(Event{Kind: EventSteady, Text: "the steady state holds", AckedPerSecond: rate, P99MS: milliseconds(p99)})
			return true
		}
		if !wait.For(limited, pollInterval) && ctx.Err() == nil {
			r.event(Event{Kind: EventNoSteady, Text: fmt.Sprintf("no steady state within %s: %s", within, why)})
			break
		}
	}
	return false
}

// event appends e to the timeline and reports it as progress.
func (r *run) event(e Event) {
	now := time.Now()
	e.AtNS = now.UnixNano()
	e.Nodes = slices.Clone(e.Nodes)
	r.mu.Lock()
	began := r.timeline.BeganNS
	r.timeline.Events = append(r.timeline.Events, e)
	r.mu.Unlock()
	if began == 0 {
		return // the run has not started yet
	}
	text := fmt.Sprintf("%6.1f s  %-9s", time.Duration(e.AtNS-began).Seconds(), e.Kind)
	switch e.Kind {
	case EventLeader:
		e.Text = strings.TrimSpace(fmt.Sprintf("of shard %d %s", e.Shard, e.Text))
	case EventBehind:
		e.Nodes = nil // the text names the node
	case EventInject:
		e.Text = fmt.Sprintf("(%d of %d)", e.ID, len(r.cfg.Scenario.Plan()))
	}
	for _, part := range []string{e.Fault, strings.Join(e.Nodes, ", "), e.Text} {
		if part != "" {
			text += " " + part
		}
	}
	r.cfg.Progress(text)
}
