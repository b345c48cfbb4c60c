package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/releases/alarms"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/node/releases/catalog"
	"github.com/edgereel/edgereel/node/releases/checks"
	"github.com/edgereel/edgereel/node/releases/draws"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/transport"
)

// Raft settings of the registry, which changes every few seconds if it has jackpots, and rarely otherwise.
const (
	registrySnapshotEntries = 256
	registryTrailingEntries = 256
)

// startRegistry starts the registry service. On a voter of the registry it also opens
// the replica.
func (n *Node) startRegistry() error {
	cfg := registry.Config{
		Node: n.cfg.Node, Voters: n.cfg.Registry.Voters, Presumed: n.presumedVoters, Machine: n.registryMachine, Mesh: n.rpc, Now: n.clock.Now, Rand: n.opts.Rand, Logger: n.log,
		OnJackpotStep: n.opts.OnJackpotStep, AwaitTime: n.clock.Await, CheckFloor: n.floor.Check,
	}
	if n.cfg.Registry.Join || slices.Contains(cfg.Voters, n.cfg.Node) {
		started := make(chan struct{}) // the replica can be elected before the service exists
		defer close(started)
		opening := func(ctx context.Context) error {
			if <-started; n.registry == nil {
				return errors.New("the registry did not start")
			}
			return n.registry.Opening(ctx)
		}
		if err := n.openRegistryLog(opening); err != nil {
			return err
		}
		cfg.Group, cfg.Members, cfg.Rules = n.registryLog, n.registryMembers, n.peers.RegistryRules
	}
	var err error
	if n.registry, err = registry.New(cfg); err != nil {
		return fmt.Errorf("start the registry: %w", err)
	}
	n.onClose("registry", n.registry.Close)
	n.draws = draws.New(n.registry.State)
	n.runUntilClose("draw algorithm", func(ctx context.Context) { n.draws.Run(ctx, n.registryCaughtUp) })
	return nil
}

func (n *Node) openRegistryLog(opening func(context.Context) error) (err error) {
	log := n.log.With("group", replica.RegistryGroup)
	timers := peers.RegistryTimers(&n.cfg, n.store)
	timers.SnapshotEntries, timers.TrailingEntries = registrySnapshotEntries, registryTrailingEntries
	n.registryLog, n.registryAtStart, err = n.manager.OpenRegistry(n.cfg.Registry.Voters, n.cfg.Registry.Join, func() plain.Config {
		return plain.Config{
			Name: "registry", Node: n.cfg.Node, Timers: timers, Transport: n.raftTransport(replica.RegistryGroup), Machine: n.registryMachine,
			Healthy: n.peers.Up, Opening: opening, Logger: log, RaftLogger: telemetry.HCLog(log, "raft"),
		}
	})
	if err != nil {
		return err
	}
	n.onClose("registry log", n.registryLog.Close)
	return nil
}

// registryMembers returns the nodes that apply the registry's log. All of them must support
// new rules before those are activated.
func (n *Node) registryMembers() []string {
	nodes := n.registryLog.Voters()
	for _, h := range n.placement.Now().Hosts {
		if !slices.Contains(nodes, h.Node) {
			nodes = append(nodes, h.Node)
		}
	}
	return nodes
}

func (n *Node) presumedVoters() []string {
	voters := members.PresumedVoters(&n.cfg, n.gossip.Members(), func(node string) bool { return n.keys.View().Out(node) || !n.policy.Trusts(node) })
	if len(voters) == 0 { // every founder was replaced, and no successor is alive
		return n.keys.View().JoinedVoters()
	}
	return voters
}

// resignRegistry transfers leadership of the registry, if this node has it. If to is not empty,
// only those voters may take over.
func (n *Node) resignRegistry(ctx context.Context, to ...string) error {
	if n.registryLog == nil {
		return nil
	}
	resigned := make(chan error, 1)
	n.wg.Go(func() { resigned <- n.registryLog.ResignTo(to...) })
	select {
	case err := <-resigned:
		return err
	case <-ctx.Done():
		return fmt.Errorf("transfer leadership of the registry: %w", ctx.Err())
	}
}

// startGames opens the blob store, serves it to other nodes and loads the built-in
// games.
func (n *Node) startGames() error {
	var err error
	n.blobs, err = blobs.Open(blobs.Config{
		Dir: filepath.Join(n.cfg.Data, datadir.BlobsDir), MaxBytes: n.cfg.Limits.MaxBlobBytes,
		MaxPartials: n.cfg.Limits.MaxUploads, MaxPartialBytes: n.cfg.Limits.MaxUploadBytes, HasSpace: n.disk.HasSpace, Now: n.now, Logger: n.log,
	})
	if err != nil {
		return fmt.Errorf("open the blob store: %w", err)
	}
	n.onClose("blobs", n.blobs.Close)
	n.frontEnds = &brands.FrontEnds{Open: n.blobs.Open}
	compiled := catalog.OpenCompileCache(filepath.Join(n.cfg.Data, datadir.CompiledDir), n.log)
	host, err := n.newModuleHost(compiled.Dir)
	if err != nil {
		return fmt.Errorf("start module host: %w", err)
	}
	writeChecksums := func() {
		if err := compiled.WriteChecksums(); err != nil {
			n.log.Warn("could not update the compile cache; the next start will recompile modules", "error", err)
		}
	}
	n.onClose("compiled modules", func() error {
		compiled.Trim(len(n.registry.State().Games()))
		writeChecksums()
		return nil
	})
	n.onClose("module host", host.Close)
	sharing := catalog.Sharing{Config: &n.cfg, Registry: n.registry, Trusts: n.policy.Trusts}
	bulk, err := transport.NewBulk(transport.BulkConfig{Mesh: n.mesh, Source: releases.BulkSource{Blobs: n.blobs}, Policy: sharing, Logger: n.log})
	if err != nil {
		return fmt.Errorf("serve blobs: %w", err)
	}
	var builtin []releases.Builtin
	for _, g := range n.opts.Games {
		builtin = append(builtin, releases.Builtin{Wasm: g.Wasm, Par: g.Par, TablePath: g.TablePath})
	}
	n.releases, err = releases.New(n.ctx, releases.Config{
		Node: n.cfg.Node, Host: host, Blobs: n.blobs, Registry: n.registry, Fetch: bulk, Peers: n.roster.AlivePeers, Hold: sharing.Hold,
		Builtin: builtin, MaxStakeMinor: n.cfg.Limits.MaxStakeMinor, Stakes: catalog.StakeLimits(n.cfg.Limits), Now: n.now, Metrics: n.tel.Metrics, Logger: n.log,
	})
	if err != nil {
		return fmt.Errorf("load the built-in games: %w", err)
	}
	n.onClose("releases", n.releases.Close)
	writeChecksums()                           // keeps the built-in games cached if the node crashes
	repeatsRound := n.opts.PreviewDraws != nil // which may be the largest win
	suspend := n.cfg.HasRole(config.RoleVoter) && !repeatsRound
	n.alarms = &alarms.Service{Registry: n.registry, Blobs: n.blobs, Suspend: suspend, Metrics: n.tel.Metrics, Log: n.log}
	for _, g := range n.opts.Games {
		n.alarms.Builtin = append(n.alarms.Builtin, sha256.Sum256(g.Wasm))
	}
	n.secrecy = &review.Secrecy{Registry: n.registry.State, Modules: n.releases, Blobs: n.blobs}
	n.games = catalog.Games{
		Config: &n.cfg, Replicas: n.servingReplicas, Registry: n.registry, Releases: n.releases, Blobs: n.blobs, Modules: n.releases.Builtins(),
	}
	return nil
}

// startReleases starts installing modules and applying the registry's releases to the
// shards.
func (n *Node) startReleases() {
	n.releases.Start(nil)
	n.forEachReplica("releases in the shards", func(ctx context.Context, r *replica.Replica) { n.releases.Reconcile(ctx, r.Group) })
	// Components close in reverse order of registration. Register n.releases a second
	// time, so that it stops before the shard replicas that it writes to.
	n.onClose("releases of the shards", n.releases.Close)
}

// startAlarms starts testing the rounds of the shards that this node leads.
func (n *Node) startAlarms() {
	n.runUntilClose("RTP alarms", func(ctx context.Context) { n.alarms.Run(ctx, n.registryCaughtUp) })
	n.forEachReplica("overpayment tests", func(ctx context.Context, r *replica.Replica) { n.alarms.Follow(ctx, r.Shard, r.Group.Leads, r.Journal) })
}

// registryCaughtUp reports whether the registry has replayed its log, or was fetched from a voter.
func (n *Node) registryCaughtUp(ctx context.Context) bool {
	if n.registryLog == nil {
		return n.registry.State().Seq() > 0
	}
	_, _, err := n.registryLog.Checkpoint(ctx, func() {})
	return err == nil
}

// startCanary starts the canary watcher, which is active while this node leads the
// registry.
func (n *Node) startCanary() error {
	if n.registryLog == nil {
		return nil
	}
	watcher, err := canary.New(canary.Config{
		Releases: catalog.CanaryReleases{Registry: n.registry, Blobs: n.blobs}, Cluster: n.tallies, Alarms: n.alarms,
		Metrics: n.tel.Metrics, Now: n.now, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.onClose("canary watcher", watcher.Close)
	return nil
}

func (n *Node) distribution() catalog.Distribution {
	return catalog.Distribution{
		Config: &n.cfg, Roster: n.roster, Peers: n.peers, Releases: n.releases, Blobs: n.blobs, Now: n.now,
		Placement: n.placement.Now,
	}
}

func (n *Node) newStudioService() (*catalog.StudioService, error) {
	gate := n.opts.Gate
	if gate == nil {
		gate = &push.Child{Workers: n.cfg.ReleaseChecks.Workers}
	}
	runner := &checks.Runner{
		Node: n.cfg.Node, IsVoter: func() bool { return n.policy.Trusts(n.cfg.Node) }, Registry: n.registry, Gate: gate, Mesh: n.rpc,
		Blobs: n.blobs, Fetch: n.releases.Ensure, Dir: filepath.Join(n.cfg.Data, datadir.ChecksDir), Log: n.log,
	}
	p, err := push.New(push.Config{
		Blobs: n.blobs, Registry: n.registry, Gate: gate, FloorRTP: n.cfg.Limits.FloorRTP, MarginRTP: n.cfg.Limits.RTPMargin,
		Quota: push.QuotaOf(n.cfg.Limits), Fetch: n.releases.Ensure, AwaitTables: n.distribution().AwaitTables,
		Background: push.Background{Node: n.cfg.Node, Budget: n.cfg.ReleaseChecks.Budget(), Progress: runner.Progress},
		Rand:       n.opts.Rand, Now: n.now, Logger: n.log,
	})
	if err != nil {
		return nil, err
	}
	runner.Expire = p.Expire
	n.runUntilClose("unused uploads", p.Collect)
	n.checks.Store(runner)
	n.runUntilClose("release checks", runner.Run)
	return &catalog.StudioService{
		ByToken: n.approvals().ByToken, Progress: runner.Progress, Returns: n.bestReturns(),
		Service: p, Registry: n.registry, Releases: n.releases, Blobs: n.blobs, Tallies: n.tallies, Distribution: n.distribution(), Log: n.log,
	}, nil
}
