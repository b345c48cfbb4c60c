package node

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/archive"
	"github.com/edgereel/edgereel/internal/reach"
	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/catalog"
	"github.com/edgereel/edgereel/node/internal/demo"
	"github.com/edgereel/edgereel/node/internal/members"
	"github.com/edgereel/edgereel/node/internal/monitor"
	"github.com/edgereel/edgereel/node/internal/peers"
	"github.com/edgereel/edgereel/node/internal/relay"
	"github.com/edgereel/edgereel/node/internal/repair"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport/raftnet"
)

func (n *Node) startReplicaManager() error {
	cfg := replica.Config{
		Store: n.store, DataDir: n.cfg.Data, Incarnation: n.incarnation, Hello: n.peers.Hello, AllowSnapshot: n.disk.AllowSnapshot,
		Now: n.now, Log: n.log, Fatal: n.fatal,
	}
	if n.opts.Logs != nil {
		cfg.WrapLog = func(_ uint32, log storage.GroupLog) storage.GroupLog { return n.opts.Logs(log) }
	}
	n.manager = replica.NewManager(cfg)
	return nil
}

func (n *Node) startRoster() error {
	n.roster = members.NewRoster(members.RosterConfig{
		Config: &n.cfg, Placement: n.placement, Gossip: n.gossip, Replicas: n.replicas, Registry: n.registry, RegistryLog: n.registryLog, Trusts: n.policy.Trusts, Log: n.log,
	})
	n.relay = &relay.Relay{
		Mesh: n.rpc, Edge: func() bool { return !n.policy.IsVoter(n.cfg.Node) }, Voters: n.roster.RelayTargets, NewID: n.registry.NewID, Log: n.log,
	}
	return nil
}

func (n *Node) startShards() error {
	var all []router.Shard
	for _, s := range n.cfg.Shards {
		all = append(all, router.Shard{ID: s.ID, Home: s.Home, Voters: s.Voters})
	}
	slots, err := router.NewSlotMap(all)
	if err != nil {
		return err
	}
	slots = slots.WithSlotsPerShard(n.cfg.SlotsPerShard)
	n.router = router.New(router.Config{Node: n.cfg.Node, Slots: slots, Mesh: n.trunk, Logger: n.log, Tracer: n.tel.Tracer, Hint: n.roster.GossipedLeader, Voters: n.roster.VotersOf})
	if n.archive, err = archive.Open(&n.cfg, n.now); err != nil {
		return err
	}
	n.onClose("archive", n.archive.Close)
	demos := demo.New(demo.Config{Node: n.cfg.Node, Modules: n.releases, Now: n.now, Rand: n.opts.Rand})
	journals := map[uint32]*storage.Journal{}
	for _, s := range n.cfg.Votes() {
		r, err := n.openReplica(s, n.archive.Shard(s.ID), demos)
		if err != nil {
			return err
		}
		n.replicas.Add(r)
		journals[s.ID] = r.Journal
	}
	n.roster.GossipReplicas()
	if n.opts.OnStore != nil {
		n.opts.OnStore(n.store, journals)
	}
	n.cluster = &members.Service{
		Config: &n.cfg, Roster: n.roster, Mesh: n.rpc, Releases: n.releases, DrainSelf: n.drainNode, Hold: n.hold, Log: n.log,
		Build: Build(), Keys: n.keys, Metrics: n.tel.MetricsText,
	}
	n.tallies = &catalog.Tallies{Config: &n.cfg, Replicas: n.replicas, Roster: n.roster, Mesh: n.rpc, Times: n.times, Now: n.now, Log: n.log}
	n.monitor = &monitor.Monitor{
		Replicas: n.replicas, Roster: n.roster, TransferTargets: n.peers.TransferTargets, Gossip: n.gossip, Disk: n.disk,
		QueueSize: n.cfg.Limits.Queue, Metrics: n.tel.Metrics, Now: n.now, Log: n.log,
	}
	n.trust = n.newTrust()
	n.startHistory()
	n.startTiming()
	n.runEndpoints()
	// Start these goroutines only after all replicas are open. AwaitVerdict can
	// schedule a restart of the node, which reads n.replicas.
	for _, c := range n.comparers {
		n.wg.Go(func() { c.AwaitVerdict(n.ctx) })
	}
	rejoin := replica.Rejoiner{Node: n.cfg.Node, Manager: n.manager, Cluster: n.cluster}
	for _, r := range n.replicas.All() {
		id := r.Shard
		if r.AtStart.Joins {
			n.wg.Go(func() { rejoin.Run(n.ctx, id, r.AtStart) })
		}
	}
	if n.registryAtStart.Joins {
		n.wg.Go(func() { rejoin.Run(n.ctx, replica.RegistryGroup, n.registryAtStart) })
	}
	n.startReleases()
	return n.startCanary()
}

// openReplica opens a shard's replica, starts its background tasks and routes calls to it.
func (n *Node) openReplica(shard config.Shard, archived storage.SegmentArchive, demos *demo.Service) (*replica.Replica, error) {
	var comparer *repair.Comparer
	r, err := n.manager.OpenShard(replica.ShardConfig{
		Shard: shard.ID, Voters: shard.Voters, Join: shard.Join,
		Journal: storage.JournalConfig{
			SegmentRecords: n.opts.SegmentRecords, Archive: repair.ArchiveDir(n.cfg.Storage.Archive.Folder, shard.ID), ArchiveStore: archived,
			Room:      n.disk.AllowSegment,
			OnDamage:  func(storage.SegmentRef) { n.tel.Metrics.SegmentDamaged() },
			WriteOffs: func() []storage.WriteOff { return n.writeOffs(shard.ID) },
		},
		Group: func(r *replica.Replica) consensus.Config {
			comparer = &repair.Comparer{
				Replica: r, Manager: n.manager, Mesh: n.rpc, SetTrouble: n.roster.SetTrouble, StopServing: n.stopServing,
				Restart: n.scheduleRestart, RestartAfter: n.opts.RenewAfter, Metrics: n.tel.Metrics, Log: n.log,
			}
			return n.groupConfig(shard, comparer.Init())
		},
	})
	if err != nil {
		return nil, err
	}
	n.comparers = append(n.comparers, comparer)
	n.wg.Go(func() { repair.Scrub(n.ctx, r.Journal) })
	if n.cfg.Storage.Archive.Enabled() {
		a := repair.Archiver{Journal: r.Journal, After: n.cfg.Storage.Archive.After(), Now: n.now, Log: n.log.With("shard", shard.ID)}
		n.wg.Go(func() { a.Run(n.ctx) })
	}
	service := n.newLeaderService(r)
	n.onClose(fmt.Sprintf("shard %d", shard.ID), r.Close)
	n.runUntilClose(fmt.Sprintf("sweep of shard %d", shard.ID), func(ctx context.Context) { service.Sweep(ctx, r.Group.Leads, n.tel.Metrics) })
	n.router.Attach(shard.ID, demos.Wrap(service, r.Group), r.Group)
	if d := r.AtStart.Differs; d != nil {
		comparer.Diverged(*d)
	}
	return r, nil
}

func (n *Node) groupConfig(shard config.Shard, compare *consensus.CompareConfig) consensus.Config {
	return consensus.Config{
		Cluster: n.cfg.Cluster, RecoveredFrom: n.recovered, Node: n.cfg.Node, HomeOf: n.roster.HomeOf(shard.Home),
		Timers: peers.Timers(&n.cfg, n.store), Transport: n.raftTransport(shard.ID), QueueSize: n.cfg.Limits.Queue,
		Peers: n.peers, Up: n.peers.Up, Witness: peers.Witness{Mesh: n.mesh, RPC: n.rpc}, LedgerVersion: n.peers.LedgerVersion,
		Compare: compare, Bootstrap: n.games.Bootstrap, Observer: observer{n.cfg.Node, n.tel.Metrics, n.router, n.roster},
		Now: n.now, Rand: n.opts.Rand, Logger: n.log, RaftLogger: telemetry.HCLog(n.log.With("shard", shard.ID), "raft"),
	}
}

// newLeaderService returns the service that handles a shard's calls while this node leads it.
func (n *Node) newLeaderService(r *replica.Replica) (service *leader.Service) {
	service = leader.New(leader.Config{
		Node: n.cfg.Node, Shard: r.Shard, Group: r.Group, Journal: r.Journal, Modules: n.releases,
		Seeds: n.keys, Directory: n.keys, Metrics: n.tel.Metrics, Now: n.now, Rand: n.opts.Rand, Logger: n.log,
		MaxStakeMinor: n.cfg.Limits.MaxStakeMinor, Freeze: r.Group.Freeze, ConfirmClocksAs: r.Group.ConfirmClocksAs,
		Tokens: n.keys, ByToken: n.approvals().ByToken,
		Backlogged: r.Group.Backlogged, MaxWait: func() time.Duration { return time.Duration(n.maxWait.Load()) },
		Fetch: n.releases.Want, Times: n.times,
		GiveAway: func() { n.wg.Go(func() { n.peers.TransferIfMissing(n.ctx, r, service.Overdue(), n.log) }) },
		Owns:     func(slot int) bool { return n.router.Slots().Of(slot).ID == r.Shard },
		// A follower must redirect the call to the leader, however full its own disk is.
		Admit: func(request proto.Message) bool { return n.disk.Admits(request) || !r.Group.Leads() },
	})
	return service
}

// stopServing removes a diverged replica from routing and gossip.
func (n *Node) stopServing(shard uint32) {
	n.roster.MarkStopped(shard)
	n.router.Attach(shard, nil, nil)
	n.router.LeaderChanged(shard)
	n.roster.SetLeading(shard, false)
	n.roster.GossipReplicas()
}

func (n *Node) startTiming() {
	n.timing = peers.NewTiming(peers.TimingConfig{
		Config: &n.cfg, Replicas: n.replicas, Mesh: n.mesh, RPC: n.rpc, Store: n.store, Now: n.now, Log: n.log,
	})
	groups := make([]*consensus.Group, 0, len(n.replicas.All()))
	for _, r := range n.replicas.All() {
		groups = append(groups, r.Group)
	}
	n.groups.Store(&groups)
	if len(groups) > 0 {
		n.wg.Go(func() { n.timing.Run(n.ctx) })
		n.runUntilClose("disk watchdog", func(ctx context.Context) { // stops before the shards are closed
			consensus.Watch(ctx, consensus.WatchdogConfig{Lag: n.store.Lag, Groups: groups, Logger: n.log, OnFatal: n.fatal})
		})
	}
}

func (n *Node) raftTransport(group uint32) *raftnet.Transport {
	return raftnet.New(raftnet.Config{Stream: n.mesh.RaftLayer(group), Timeout: raftTimeout, MaxInFlight: 4})
}

// raftTimeout limits one Raft RPC.
const raftTimeout = 2 * time.Second

func (n *Node) startEligibility() error {
	e := &members.Eligibility{Node: n.cfg.Node, Log: n.log}
	for _, s := range n.cfg.Votes() {
		g := n.replicas.Get(s.ID).Group
		e.Groups = append(e.Groups, &members.Candidacy{Group: s.ID, Members: g.Members(), Voters: g.Voters, Resign: g.GiveAway})
	}
	if g := n.registryLog; g != nil {
		e.Groups = append(e.Groups, &members.Candidacy{Group: replica.RegistryGroup, Members: g.Members(), Voters: g.Voters, Resign: n.resignRegistry})
	}
	if len(e.Groups) > 0 {
		n.runUntilClose("reachability monitor", reach.Monitor{
			Calls: n.rpc, Peers: e.OtherVoters, InboundPackets: n.mesh.InboundPackets, Interval: n.opts.MeshIdle / 4, Report: e.Update,
		}.Run)
	}
	return nil
}

// observer passes a group's events to the metrics, the router and gossip.
type observer struct {
	node    string
	metrics *telemetry.Metrics
	router  *router.Router
	roster  *members.Roster
}

func (o observer) Committed(shard uint32, ops int, took time.Duration) {
	o.metrics.Committed(shard, ops, took)
}

func (o observer) LeaderChanged(shard uint32, leader string) {
	o.metrics.LeaderChanged(shard, leader == o.node)
	o.router.LeaderChanged(shard)
	o.roster.SetLeading(shard, leader == o.node)
}
