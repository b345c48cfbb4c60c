package node

import (
	"context"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup/predecessor"
	"github.com/edgereel/edgereel/node/cluster/healthpoll"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/cluster/monitor"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/history/archive"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/peers/reach"
	"github.com/edgereel/edgereel/node/releases/catalog"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport/raftnet"
	"github.com/edgereel/edgereel/wallet"
)

func (n *Node) startReplicaManager() error {
	cfg := replica.Config{
		Store: n.store, DataDir: n.cfg.Data, Incarnation: n.incarnation, Gate: n.gate, Hello: n.peers.Hello, AllowSnapshot: n.disk.AllowSnapshot,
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
	n.health = &healthpoll.Service{Roster: n.roster, Mesh: n.rpc, DiskLag: n.store.Lag, Snapshot: n.replication.Snapshot, RTT: n.mesh.RTT, Interval: n.opts.MeshIdle / 2, Now: n.now}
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
	reach := members.Reach{
		Node: n.cfg.Node, Region: n.cfg.Self().Region, Started: time.Now(), Placement: n.roster.Placement.Now, Leader: n.roster.GossipedLeader,
		Inbound: n.gossipTransport.Inbound, RTT: n.mesh.RTT,
	}
	n.router = router.New(router.Config{
		Node: n.cfg.Node, Slots: slots, Mesh: n.trunk, Logger: n.log, Tracer: n.tel.Tracer, Hint: n.roster.GossipedLeader, Voters: n.roster.VotersOf, Votes: n.roster.Votes,
		Seamless: n.isSeamless, RTT: n.mesh.CallRTT, CutOff: reach.CutOff,
	})
	if n.archive, err = archive.Open(&n.cfg, n.now); err != nil {
		return err
	}
	n.onClose("archive", n.archive.Close)
	if n.origin, err = predecessor.OpenOrigin(&n.cfg); err != nil {
		return err
	}
	n.onClose("restored backup", n.origin.Close)
	n.newDigests()
	n.pots = n.newPots()
	n.cluster = &members.Service{
		Digests: n.digests.Latest, DrawAlgorithm: n.draws.Known, Snapshot: n.replication.Snapshot,
		Config: &n.cfg, Roster: n.roster, Mesh: n.rpc, Releases: n.releases, DrainSelf: n.drainNode, Hold: n.hold, Log: n.log,
		Build: Build(), Keys: n.keys, Metrics: n.tel.MetricsText, Verdict: n.health.Verdict, NotReady: n.tel.Health.Ready.Failing, Links: n.links.Links,
	}
	n.timing = peers.NewTiming(peers.TimingConfig{
		Config: &n.cfg, Replicas: n.replicas, RegionOf: n.roster.RegionOf, Mesh: n.mesh, RPC: n.rpc, Store: n.store, Registry: n.registryLog, Log: n.log,
	})
	followPlacement, err := n.openReplicas(slots.Free())
	if err != nil {
		return err
	}
	n.tallies = &catalog.Tallies{Config: &n.cfg, Replicas: n.replicas, Roster: n.roster, Mesh: n.rpc, Times: n.times, Now: time.Now, Log: n.log}
	n.monitor = &monitor.Monitor{
		Replicas: n.replicas, Roster: n.roster, TransferTargets: n.peers.TransferTargets, Gossip: n.gossip, Disk: n.disk,
		Ready: n.health.Ready, Verdict: n.health.Verdict, QueueSize: n.cfg.Limits.Queue, Metrics: n.tel.Metrics, Now: n.now, ClusterNow: n.clock.NowOrZero, Log: n.log,
	}
	if n.registryLog != nil {
		n.monitor.FollowsRegistry = n.roster.FollowsRegistry
	}
	n.trust = n.newTrust()
	n.cluster.Reinstate = n.trust.Reinstate
	n.startHistory()
	if n.cfg.HasRole(config.RoleVoter) {
		n.wg.Go(func() { n.timing.Run(n.ctx) })
	}
	n.runEndpoints()
	followPlacement()
	n.runUntilClose("version floor", func(ctx context.Context) { n.floor.Run(ctx, n.otherVoters, n.peers.LedgerVersion) })
	n.startReleases()
	n.startAlarms()
	n.runUntilClose("jackpots", n.pots.Run)
	n.startCapacity()
	return n.startCanary()
}

func (n *Node) groupConfig(shard placement.Shard, compare *consensus.CompareConfig) consensus.Config {
	return consensus.Config{
		Cluster: n.cfg.Cluster, RecoveredFrom: n.recovered.Cluster, RecoveredEpoch: n.recovered.Epoch,
		Node: n.cfg.Node, HomeOf: n.roster.HomeOf(shard.ID), StandIn: n.standIn,
		Timers: peers.Timers(&n.cfg, n.store), Transport: n.raftTransport(shard.ID), QueueSize: n.cfg.Limits.Queue, Cores: n.cores, Load: &n.load,
		Peers: n.peers, Up: n.peers.Up, Witness: peers.Witness{Mesh: n.mesh, RPC: n.rpc}, LedgerVersion: n.allowedVersion(shard), MinVersion: wallet.MinVersion,
		Compare: compare, Bootstrap: n.games.Bootstrap, Observer: observer{n.cfg.Node, n.tel.Metrics, n.router, n.roster},
		Now: n.now, Rand: n.opts.Rand, Logger: n.log, RaftLogger: telemetry.HCLog(n.log.With("shard", shard.ID), "raft"),
	}
}

// allowedVersion returns a shard's consensus.Config.LedgerVersion. An added shard also asks the
// first shard's leader, because its own voters may all be new nodes that know of no held upgrade.
// Without that leader, it allows only the floor.
func (n *Node) allowedVersion(shard placement.Shard) func(context.Context, string) (uint8, error) {
	return func(ctx context.Context, voter string) (uint8, error) {
		version, err := n.peers.LedgerVersion(ctx, voter)
		if err != nil || !shard.Added() {
			return version, err
		}
		switch first := n.roster.LeaderOf(n.cfg.Shards[0].ID); first {
		case "":
			return min(version, wallet.MinVersion), nil
		case n.cfg.Node, voter:
			return version, nil
		default:
			limit, err := n.peers.LedgerVersion(ctx, first)
			if err != nil {
				limit = wallet.MinVersion
			}
			return min(version, limit), nil
		}
	}
}

// leadsAsLastResort reports whether some players would have to wait if this node led. Its replicas
// say so when they are asked to take over.
func (n *Node) leadsAsLastResort() bool {
	return n.releases.Loading() || n.health.HasDeadLink() || n.disk.Full() || n.floor.Check() != nil
}

// newLeaderService returns the service that handles a shard's calls while this node leads it.
func (n *Node) newLeaderService(r *replica.Replica, keys *keyfiles.Keeper) (service *leader.Service) {
	service = leader.New(leader.Config{
		Node: n.cfg.Node, Shard: r.Shard, Group: r.Group, Journal: r.Journal, FindKeys: keys.Find, Modules: n.releases, PreviewDraws: n.opts.PreviewDraws,
		Seeds: n.keys, Directory: n.keys, Metrics: n.tel.Metrics, Now: time.Now, ClusterNow: n.clock.Now, Rand: n.opts.Rand, Logger: n.log,
		Freeze: r.Group.Freeze, ConfirmClocks: r.Group.ConfirmClocks, FarthestRTT: n.farthestRTT,
		Tokens: n.keys, ByToken: n.approvals().ByToken, CasinoWallet: n.casinoWallet, OpenIdentity: n.keys.OpenIdentity,
		Backlogged: r.Group.Backlogged, MaxWait: func() time.Duration { return time.Duration(n.maxWait.Load()) },
		Fetch: n.releases.Want, Times: n.times, Suspended: n.alarms.Suspended, ReplacedBy: n.fence.ReplacedBy,
		DrawAlgorithm: n.draws.Known, HidesDraws: n.secrecy.Hides, RunsAdapter: n.runsAdapter, Pots: n.pots, OnJackpotStep: n.opts.OnJackpotStep,
		Registered:    func(operator string) *wallet.Operator { return n.registry.State().Operator(operator) },
		GiveAway:      func() { n.wg.Go(func() { n.peers.TransferIfMissing(n.ctx, r, service.Overdue(), n.log) }) },
		Owns:          func(slot int) bool { return n.router.Slots().Of(slot).ID == r.Shard },
		OwnsDirectory: func(slot int) bool { return n.router.Slots().OfDirectory(slot).ID == r.Shard },
		CallWallet: func(ctx context.Context, id wallet.ID, call leader.Call, res proto.Message) error {
			return n.router.Call(ctx, n.router.Slots().Of(id.Slot()), leader.ProcedureOf(call.Request), call, res)
		},
		Fenced:     func() error { return n.fence.Refusal(r.Shard) },
		AwaitFence: func(ctx context.Context) { n.fence.AwaitVerdicts(ctx, r.Shard) },
		Admit:      n.disk.Admits,
	})
	return service
}

// readyOnly lets only a ready leader handle a shard's calls, so that none is answered from a
// replay (PROTOCOL 20).
type readyOnly struct {
	node  string
	group *consensus.Group
	next  router.Local
}

func (r readyOnly) Serve(ctx context.Context, call leader.Call) (proto.Message, error) {
	// A follower does read the directory for an edge, so that a shard without a quorum does not
	// stop the launches of the others.
	err := r.group.AwaitLead(ctx)
	if _, reads := call.Request.(*edgereelv1.ReadDirectoryRequest); err != nil && (!reads || r.group.Leader() == r.node) {
		return nil, leader.APIError(err)
	}
	return r.next.Serve(ctx, call)
}

// stopServing removes a diverged or closing replica from routing and gossip.
func (n *Node) stopServing(shard uint32) {
	n.roster.MarkStopped(shard)
	n.router.Attach(shard, nil, nil)
	n.router.LeaderChanged(shard)
	n.roster.SetLeading(shard, false)
	n.roster.GossipReplicas()
}

// standIn picks the leader of a shard whose home is down. Its players are still near that home.
func (n *Node) standIn(home string, voters []string) string {
	if n.roster.Placement.Now().AreaOf(home) == "" {
		return ""
	}
	return n.timing.NearestTo(home, voters)
}

func (n *Node) raftTransport(group uint32) raft.Transport {
	network := raftnet.New(raftnet.Config{
		Stream: n.mesh.RaftLayer(group), Timeout: raftTimeout, StallTimeout: raftStallTimeout, MaxInFlight: 4, Heartbeats: n.heartbeats, Group: group,
		// A moved or replaced replica's own directory is not named after its group.
		SpoolDir: filepath.Dir(n.store.SnapshotDir(group)), Hooks: &raftnet.Hooks{SpoolRoom: n.disk.AllowSnapshot, Secrets: wallet.EntrySecrets},
		Compress: group != replica.RegistryGroup, // the registry's entries are few, and some concern credentials
	})
	return n.replication.Observe(group, network)
}

const (
	// raftTimeout limits a vote or a heartbeat.
	raftTimeout = 2 * time.Second
	// raftStallTimeout ends a transfer to a live peer that takes no more bytes. A dead peer's
	// connections end much sooner, after meshIdle.
	raftStallTimeout = 30 * time.Second
)

func (n *Node) startEligibility() error {
	if !n.cfg.HasRole(config.RoleVoter) && n.registryLog == nil {
		return nil
	}
	e := &members.Eligibility{Node: n.cfg.Node, BetterConnected: n.betterConnected, Log: n.log}
	otherVoters := func() []string {
		e.SetGroups(n.candidacies())
		return e.OtherVoters()
	}
	n.runUntilClose("reachability monitor", reach.Monitor{
		Calls: n.rpc, Peers: otherVoters, InboundPackets: n.mesh.InboundPackets, Interval: n.opts.MeshIdle / 4, Report: e.Update,
	}.Run)
	return nil
}

func (n *Node) betterConnected(group uint32, voters []string) []string {
	if group == replica.RegistryGroup {
		group = 0 // its number in health reports
	}
	return n.peers.TransferTargets(n.health.BetterConnected(group, voters))
}

func (n *Node) candidacies() (all []*members.Candidacy) {
	for _, r := range n.replicas.All() {
		all = append(all, &members.Candidacy{Group: r.Shard, Members: r.Group.Members(), Voters: r.Group.Voters, Leads: r.Group.Leads, Resign: r.Group.GiveTo})
	}
	if g := n.registryLog; g != nil {
		all = append(all, &members.Candidacy{Group: replica.RegistryGroup, Members: g.Members(), Voters: g.Voters, Leads: g.Leads, Resign: n.resignRegistry})
	}
	return all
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
