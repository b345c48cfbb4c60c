package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/cluster/rebalance"
	"github.com/edgereel/edgereel/node/recovery/repair"
	"github.com/edgereel/edgereel/node/releases/demo"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/journal"
)

// replicaHost connects replicas to the rest of the node as they open and close. It is used
// by New, then by the keeper's goroutine, and finally by Close.
type replicaHost struct {
	*Node
	demos    *demo.Service
	scrubber *repair.Scrubber
	// started is closed once the node can make and serve mesh calls.
	started      chan struct{}
	stopWatchdog func()
}

// openReplicas opens the replicas that the node starts with. The returned function makes
// them follow the placement, and must be called once the mesh is running.
func (n *Node) openReplicas(freeSlots []int) (follow func(), err error) {
	n.rebalance = rebalance.New(rebalance.Config{
		Cluster: n.cluster, Route: n.router.Place, Log: n.log,
		Planner: placement.Planner{Founders: len(n.cfg.Shards[0].Voters), FreeSlots: freeSlots, SlotsPerShard: n.cfg.SlotsPerShard},
		CheckBackup: func(ctx context.Context, before, after *placement.Placement) error {
			return n.backup.CheckPlacement(ctx, before, after)
		},
		Inherit: func(ctx context.Context, shard uint32) error { return n.shardSettings().Inherit(ctx, shard) },
	}, n.cachedPlacement)
	n.cluster.Placer = n.rebalance
	h := &replicaHost{
		Node: n, started: make(chan struct{}), stopWatchdog: func() {},
		demos:    demo.New(demo.Config{Node: n.cfg.Node, Modules: n.releases, DrawAlgorithm: n.draws.Known, HidesDraws: n.secrecy.Hides, RunsAdapter: n.runsAdapter, Fetch: n.releases.Want, Now: time.Now, Rand: n.opts.Rand}),
		scrubber: repair.NewScrubber(n.cfg.Storage.ScrubRate(), n.disk.AllowsPack, n.log),
	}
	n.onClose("replicas", h.closeAll)
	keeper := rebalance.Keeper{Service: n.rebalance, Manager: n.manager, Open: h.open, Close: h.close}
	if err := keeper.OpenAtStart(); err != nil {
		return nil, err
	}
	h.publish()
	n.gate.Seal()
	if n.opts.OnStore != nil {
		journals := map[uint32]*journal.Journal{}
		for _, r := range n.replicas.All() {
			journals[r.Shard] = r.Journal
		}
		n.opts.OnStore(n.store, journals)
	}
	return func() {
		close(h.started)
		if n.registryAtStart.Joins {
			n.wg.Go(func() { h.rejoin(n.ctx, replica.RegistryGroup, n.registryAtStart) })
		}
		n.runUntilClose("placement", n.rebalance.Follow)
		n.runUntilClose("keeper of the replicas", keeper.Run)
		n.runUntilClose("shard moves", n.rebalance.RunMoves)
		if n.registryLog != nil {
			n.runUntilClose("founding of the areas", n.rebalance.FoundAreas)
			n.runUntilClose("snapshots of the registry", n.snapshotRegistry)
		}
		n.runUntilClose("housekeeper of the journals", n.housekeeper().Run)
	}, nil
}

func (n *Node) housekeeper() *repair.Housekeeper {
	return &repair.Housekeeper{
		Settings: n.cfg.Storage, HasSpace: n.disk.AllowsPack, Report: n.tel.Metrics.ArchiveFailing, Now: n.clock.NowOrZero, Log: n.log,
		Journals: func() (journals []repair.Journal) {
			for _, r := range n.replicas.All() {
				journals = append(journals, journalOf(r))
			}
			return journals
		},
	}
}

func journalOf(r *replica.Replica) repair.Journal {
	return repair.Journal{Journal: r.Journal, Version: func() uint8 { return r.Group.Status().Head.Version }}
}

// open opens a shard's replica, starts its background tasks and routes calls to it.
func (h *replicaHost) open(shard placement.Shard) error {
	var comparer *repair.Comparer
	r, err := h.manager.OpenShard(replica.ShardConfig{
		Shard: shard.ID, Voters: shard.Voters, Join: !shard.Votes(h.cfg.Node) || shard.Joins(h.cfg.Node),
		Founded: !shard.Creating && (shard.Added() || h.placement.Now().Recorded()),
		Journal: journal.Config{
			SegmentRecords: h.opts.SegmentRecords, Archive: datadir.ArchiveDir(h.cfg.Storage.Archive.Folder, shard.ID), ArchiveStore: h.archive.Shard(shard.ID),
			Origin:    h.origin.Shard(shard.ID),
			Room:      h.disk.AllowSegment,
			OnDamage:  func(journal.SegmentRef) { h.tel.Metrics.SegmentDamaged() },
			WriteOffs: func() []journal.WriteOff { return h.writeOffs(shard.ID) },
			Boundary:  func() journal.Boundary { return h.boundary(shard.ID) },
		},
		Group: func(r *replica.Replica) consensus.Config {
			comparer = &repair.Comparer{
				Replica: r, Manager: h.manager, Mesh: h.rpc, SetTrouble: h.roster.SetTrouble, StopServing: h.stopServing,
				Restart: h.scheduleRestart, RestartAfter: h.opts.RenewAfter, Metrics: h.tel.Metrics, Log: h.log,
			}
			cfg := h.groupConfig(shard, comparer.Init())
			cfg.Loading = func() bool { return h.leadsAsLastResort() || h.lacksKeys(r) }
			return cfg
		},
	})
	if err != nil {
		return err
	}
	keys := h.newKeyKeeper(r)
	h.keyKeepers.Store(r, keys)
	h.run(r, keys.Run)
	service := h.newLeaderService(r, keys)
	h.run(r, func(ctx context.Context) { service.Sweep(ctx, r.Group.Leads, h.tel.Metrics) })
	h.run(r, func(ctx context.Context) { service.Deliver(ctx, r.Group.Leads, h.tel.Metrics) })
	h.run(r, func(ctx context.Context) { service.PayJackpots(ctx, r.Group.Leads, h.tel.Metrics) })
	h.run(r, func(ctx context.Context) { h.scrubber.Run(ctx, journalOf(r)) })
	h.run(r, func(ctx context.Context) { r.Journal.CopyOrigin(ctx, h.allowHistory) })
	h.run(r, comparer.AwaitVerdict)
	if r.AtStart.Joins {
		h.run(r, func(ctx context.Context) { h.rejoin(ctx, shard.ID, r.AtStart) })
	}
	h.router.Attach(shard.ID, readyOnly{h.cfg.Node, r.Group, h.demos.Wrap(service, r.Group)}, r.Group)
	if d := r.AtStart.Differs; d != nil {
		comparer.Diverged(*d)
	}
	h.replicas.Add(r)
	if h.groups.Load() != nil { // a starting node publishes its replicas together
		h.publish()
	}
	return nil
}

// run starts a replica's background task once the node has started.
func (h *replicaHost) run(r *replica.Replica, task func(context.Context)) {
	r.Go(h.ctx, func(ctx context.Context) {
		select {
		case <-h.started:
			task(ctx)
		case <-ctx.Done():
		}
	})
}

func (h *replicaHost) rejoin(ctx context.Context, group uint32, st replica.State) {
	replica.Rejoiner{Node: h.cfg.Node, Manager: h.manager, Cluster: h.rebalance.Rejoins()}.Run(ctx, group, st)
}

// close closes one replica of a running node.
func (h *replicaHost) close(r *replica.Replica) error {
	h.replicas.Remove(r.Shard)
	h.keyKeepers.Delete(r)
	h.stopServing(r.Shard)
	h.publish()
	defer h.roster.Forget(r.Shard)
	return r.Close()
}

func (h *replicaHost) closeAll() (errs error) {
	h.watchDisk(nil, nil) // closing waits for the disk too
	for _, r := range h.replicas.All() {
		if err := r.Close(); err != nil {
			errs = errors.Join(errs, fmt.Errorf("shard %d: %w", r.Shard, err))
		}
	}
	return errs
}

// publish passes the open replicas to gossip, the mesh and the disk watchdog.
func (h *replicaHost) publish() {
	var groups []*consensus.Group
	for _, r := range h.replicas.All() {
		groups = append(groups, r.Group)
	}
	h.groups.Store(&groups)
	h.roster.GossipReplicas()
	var others []*consensus.Members
	if h.registryLog != nil {
		others = append(others, h.registryLog.Members())
	}
	if h.stopWatchdog(); len(groups)+len(others) > 0 {
		h.watchDisk(groups, others)
	}
}

// watchDisk replaces the disk watchdog. The last one runs until the node has closed.
func (h *replicaHost) watchDisk(groups []*consensus.Group, others []*consensus.Members) {
	h.stopWatchdog()
	ctx, cancel := context.WithCancel(h.ctx)
	done := make(chan struct{})
	h.wg.Go(func() {
		defer close(done)
		consensus.Watch(ctx, consensus.WatchdogConfig{
			Lag: h.store.Lag, Groups: groups, Others: others, Logger: h.log, OnFatal: h.fatal,
			Timeout: time.Duration(h.cfg.Raft.DiskTimeoutMS) * time.Millisecond,
		})
	})
	h.stopWatchdog = func() { cancel(); <-done }
}

// Journal returns the journal of this node's replica of a shard, or nil if it has none. Like
// [Node.Group], it is meant for simulations.
func (n *Node) Journal(shard uint32) *journal.Journal {
	if r := n.replicas.Get(shard); r != nil {
		return r.Journal
	}
	return nil
}
