package experiment

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/config"
)

const spawnedName = "chaos"

// spawned implements the stage interface for a cluster of processes that the runner
// starts itself.
type spawned struct {
	run        *run
	cluster    *processes.Cluster
	linkFaults *linkFaults
	hooks      faults.Caller
	// collector receives the nodes' traces. It is nil unless the scenario uses
	// collector_down.
	collector *collector
	// scratch is the temporary directory for the cluster and for disk copies.
	scratch string
	// backup is set if the scenario uses lose_area.
	backup config.Backup

	stopped, paused holds
}

// spawn starts the cluster and waits until it is ready.
func (r *run) spawn(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	t := r.cfg.Scenario.Target
	r.cfg.Progress(fmt.Sprintf("starting nodes %v in %s; shards: %d", t.Nodes, strings.Join(t.Regions, ", "), t.Shards))
	in := &spawned{run: r}
	if in.scratch, err = os.MkdirTemp("", "edgereel-chaos-*"); err != nil {
		return fmt.Errorf("create a directory for the cluster: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, in.close())
		}
	}()
	has := func(fault string) bool {
		return slices.ContainsFunc(r.cfg.Scenario.Method, func(s scenario.Step) bool { return s.Fault == fault })
	}
	margin, traces := "", ""
	if has("module_swap") {
		margin = "0.1" // a wide RTP margin lets the release check of a game finish in seconds
	}
	if has("collector_down") {
		if in.collector, err = openCollector(); err != nil {
			return err
		}
		traces = in.collector.url
	}
	if has(faultLoseArea) {
		if err = in.openBackup(); err != nil {
			return err
		}
	}
	var wallets []config.SeamlessWallet
	if r.cfg.Scenario.Load.Seamless {
		if r.casino, err = openCasino(in.scratch, r.cfg.Seed); err != nil {
			return err
		}
		wallets = r.casino.server.Settings(seamlessOperator)
	}
	gamesURL := ""
	if r.cfg.Scenario.Load.Launches {
		gamesURL = "https://games.example" // nobody opens the launch URLs
	}
	in.cluster, err = processes.New(processes.Config{
		Name: spawnedName, Dir: filepath.Join(in.scratch, "cluster"), Executable: r.cfg.Executable, Regions: t.Regions, Nodes: t.Nodes, Shards: t.Shards,
		Faults: NeedsFaults(r.cfg.Scenario), Collector: traces, RTPMargin: margin, Spread: t.Spread, Areas: t.Areas, TCP: has("block_udp"), GamesURL: gamesURL,
		Apart:  has("join_twice") || has("replaced_node") || has("key_service_down") || has(faultGrow) || has(faultLoseArea),
		Spares: has(faultGrow), Backup: in.backup, SeamlessWallets: wallets,
		Rand: rand.New(rand.NewPCG(r.cfg.Seed, 1)), //nolint:gosec // not security-sensitive
	})
	if err != nil {
		return fmt.Errorf("start a cluster: %w", err)
	}
	for _, s := range in.cluster.Spares() {
		r.absent.Store(s.Name, nil)
	}
	in.linkFaults = newLinkFaults(in.cluster.Links())
	r.stretch(in)
	return r.connect(ctx, in)
}

// connect waits until the nodes are ready, and issues the run's tokens.
func (r *run) connect(ctx context.Context, in *spawned) (err error) {
	if err := in.cluster.Await(ctx); err != nil {
		return err
	}
	if r.token, err = in.cluster.OperatorToken([]string{"operator", "auditor", "admin", "studio"}, tokenSeconds*time.Second); err != nil {
		return err
	}
	if in.hooks.Token, err = in.cluster.OperatorToken([]string{faults.Role}, tokenSeconds*time.Second); err != nil {
		return err
	}
	in.hooks.HTTP = in.cluster.HTTP()
	roots, err := in.cluster.Roots()
	if err != nil {
		return err
	}
	r.access, r.stage = client.Config{Nodes: in.cluster.ClientNodes(), CA: roots}, in
	if r.casino != nil {
		t := r.cfg.Scenario.Target
		return r.casino.register(ctx, in.cluster, r.access, r.token, t.AreaOf(t.Regions[len(t.Regions)-1]))
	}
	return nil
}

// stretch gives the links between regions the properties of the scenario's target. If the
// scenario places the players in a region, their links are delayed too.
func (r *run) stretch(in *spawned) {
	nodes := in.cluster.ClientNodes()
	if home := r.cfg.Scenario.Load.Region; home != "" {
		nodes = append(nodes, client.Node{Name: links.Players, Region: home})
	}
	for _, from := range nodes {
		for _, to := range nodes {
			in.cluster.Links().SetBackground(from.Name, to.Name, background(r.cfg.Scenario.Target, from, to))
		}
	}
}

// background returns the healthy state of a link. The players' links are only delayed, because
// all players and the runner's own calls would share one queue and one congestion window.
func background(t scenario.Target, from, to client.Node) links.Background {
	b := links.Background{Delay: time.Duration(max(t.RTT[from.Region+"/"+to.Region], t.RTT[to.Region+"/"+from.Region])) / 2}
	if from.Region == to.Region || from.Name == links.Players || to.Name == links.Players {
		return b
	}
	if t.Jitter != nil {
		b.Jitter = time.Duration(*t.Jitter)
	}
	if t.LossPercent != nil {
		b.Loss = *t.LossPercent / 100
	}
	if t.BandwidthMbit != nil {
		b.BandwidthMbit = *t.BandwidthMbit
	}
	return b
}

func (in *spawned) ended() map[string]string {
	gone := map[string]string{}
	for _, name := range in.cluster.Names() {
		p, err := in.cluster.Node(name)
		if err != nil || in.run.isAbsent(name) {
			continue
		}
		if ended, how := p.Ended(); ended {
			gone[name] = fmt.Sprintf("%s by itself; the end of its log:\n%s", how, in.cluster.LastLines(name, 3))
		}
	}
	return gone
}

// keepLogs copies the nodes' logs into the results directory.
func (in *spawned) keepLogs() error {
	dir := runDir(in.run.cfg.Dir).path(logsDir)
	errs := []error{os.MkdirAll(dir, 0o700)}
	for _, name := range in.cluster.Names() {
		if _, err := in.cluster.Node(name); err != nil {
			continue // a spare host that was never started
		}
		path, err := in.cluster.LogFile(name)
		if err == nil {
			var text []byte
			if text, err = os.ReadFile(path); err == nil {
				err = os.WriteFile(filepath.Join(dir, name+".log"), text, 0o600) //nolint:gosec // the caller's own results directory
			}
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (in *spawned) close() error {
	var err error
	if in.cluster != nil {
		err = errors.Join(in.cluster.Close(), in.keepLogs())
	}
	if in.collector != nil {
		err = errors.Join(err, in.collector.close())
	}
	if c := in.run.casino; c != nil {
		err = errors.Join(err, c.server.Close())
	}
	return errors.Join(err, os.RemoveAll(in.scratch))
}
