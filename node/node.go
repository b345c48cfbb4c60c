package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/fence"
	"github.com/edgereel/edgereel/node/backup/predecessor"
	"github.com/edgereel/edgereel/node/backup/shipper"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/cluster/healthpoll"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/cluster/monitor"
	"github.com/edgereel/edgereel/node/cluster/rebalance"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/history"
	"github.com/edgereel/edgereel/node/history/archive"
	"github.com/edgereel/edgereel/node/history/retention"
	"github.com/edgereel/edgereel/node/jackpots"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/clustertime"
	"github.com/edgereel/edgereel/node/mesh/links"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/recovery/repair"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/releases/alarms"
	"github.com/edgereel/edgereel/node/releases/catalog"
	"github.com/edgereel/edgereel/node/releases/checks"
	"github.com/edgereel/edgereel/node/releases/draws"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/node/rounds/previewdraws"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/seamless"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/digests"
	"github.com/edgereel/edgereel/node/trust/identity"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/transport/raftnet"
	"github.com/edgereel/edgereel/transport/trunk"
)

// Timeouts of the shutdown steps.
const (
	drainTimeout    = 5 * time.Second
	leaveTimeout    = 2 * time.Second
	shutdownTimeout = 3 * time.Second
)

// Node is a running node. It owns the node's components and connects them to each
// other. New sets all fields.
type Node struct {
	opts Options
	cfg  config.Config
	tel  *telemetry.Telemetry
	log  *slog.Logger

	// now is the host's clock, for durations and for comparisons with other hosts. Whatever dates or
	// expires data must use clock (PROTOCOL 2).
	now   func() time.Time
	clock *clustertime.Clock

	mesh            *transport.Mesh
	heartbeats      *raftnet.Heartbeats
	rpc             *transport.RPC
	trunk           *trunk.Trunk
	policy          *access.Policy
	relay           *relay.Relay
	peers           *peers.Client
	resolver        *peers.Resolver
	disk            *repair.Disk
	certificates    *identity.Certificates
	files           *identity.FileWatcher
	roster          *members.Roster
	hold            *members.Hold
	floor           *members.Floor
	cluster         *members.Service
	history         *history.Service
	tallies         *catalog.Tallies
	digests         *digests.Reporter
	digestLog       *digests.AuditLog
	alarms          *alarms.Service
	secrecy         *review.Secrecy
	frontEnds       *brands.FrontEnds
	pots            *jackpots.Service
	rebalance       *rebalance.Service
	monitor         *monitor.Monitor
	health          *healthpoll.Service
	links           *links.Meter
	replication     *links.Replication
	gossip          *membership.Membership
	gossipTransport *transport.Gossip
	store           *storage.Store
	archive         *archive.Archive
	origin          *predecessor.Origin
	manager         *replica.Manager
	incarnation     consensus.Life
	gate            *consensus.Gate
	// recovered is zero unless the data was recovered from another cluster.
	recovered rebuild.Recovered
	games     catalog.Games
	// failedSelfTest is set if the compiler computed wrong outcomes at the start.
	failedSelfTest bool
	// cores limits how many steps the shards evaluate at once.
	cores *consensus.Cores
	// load lets the shards send their entries together.
	load consensus.Load
	// times records how long game modules take to run on this node.
	times       *leader.Times
	blobs       *blobs.Store
	registry    *registry.Service
	draws       *draws.Policy
	registryLog *plain.Group
	// registryMachine holds the state of the registry, and exists before its service.
	registryMachine *registry.Machine
	// registryAtStart is the state that the registry's replica was opened with.
	registryAtStart replica.State
	releases        *releases.Service
	keys            *keystore.Store
	trust           *trust.Service
	backup          shipper.Service
	fence           *fence.Fence
	casinos         *seamless.Set
	router          *router.Router
	replicas        *replica.Set
	placement       *placement.View
	// trees maps each open *replica.Replica to its *tree.Tree, and keyKeepers to its *keyfiles.Keeper.
	trees, keyKeepers sync.Map
	// retention is nil until the node serves calls. backupWriter is nil without a backup.
	retention    atomic.Pointer[retention.Service]
	backupWriter *backup.Writer
	// cachedPlacement is the record that the data directory had at the start, or nil.
	cachedPlacement *placement.Placement
	// groups lists the shards' Raft groups. It is nil until all replicas are open.
	groups    atomic.Pointer[[]*consensus.Group]
	timing    *peers.Timing
	gateway   *gateway.Gateway
	maxWait   atomic.Int64 // traffic.max_wait_ms as a time.Duration
	reloaded  atomic.Pointer[config.Config]
	origins   origins
	streams   *play.Server
	endpoints endpoints
	// gatewayStarted is set after gateway. Mesh calls can arrive earlier.
	gatewayStarted atomic.Bool
	checks         atomic.Pointer[checks.Runner]

	ctx    context.Context
	cancel context.CancelCauseFunc
	wg     sync.WaitGroup
	// restart closes the channel n.restarting, which makes Run return ErrRenews.
	restart    func()
	restarting chan struct{}
	// cleanup lists the components that Close stops, in the order in which they
	// started.
	cleanup []cleanup

	// A second Close waits for closed. Waiting in a sync.Once would stop virtual time.
	closing  atomic.Bool
	closed   chan struct{}
	closeErr error
}

type cleanup struct {
	name  string
	close func() error
}

// New starts a node. It does not wait for Raft log replay or elections; the readiness
// probe reports when the node can serve. If New fails, it closes opts.Sockets and
// every component that it has started.
func New(ctx context.Context, opts Options) (*Node, error) {
	if opts.PreviewDraws != nil {
		if err := previewdraws.CheckNode(&opts.Config); err != nil {
			return nil, errors.Join(err, opts.Sockets.Close())
		}
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.MeshIdle == 0 {
		opts.MeshIdle = meshIdle
	}
	if opts.Rand == nil {
		opts.Rand = rand.Reader
	}
	if opts.LookupNetIP == nil {
		opts.LookupNetIP = net.DefaultResolver.LookupNetIP
	}
	if opts.FreeBytes == nil {
		opts.FreeBytes = storage.FreeBytes
	}
	if opts.Games == nil {
		opts.Games = games.All()
	}
	if opts.NewHost == nil {
		opts.NewHost = gamelogic.NewHost
	}
	n := &Node{
		opts: opts, cfg: opts.Config, tel: opts.Telemetry, log: opts.Telemetry.Log, now: opts.Now, clock: clustertime.New(opts.Now),
		replicas: replica.NewSet(), cores: consensus.NewCores(runtime.GOMAXPROCS(0)), times: leader.NewTimes(),
		restarting: make(chan struct{}), closed: make(chan struct{}), registryMachine: registry.NewMachine(),
	}
	n.placement = placement.NewView(placement.Resolve(&n.cfg, nil))
	n.maxWait.Store(int64(n.cfg.Traffic.MaxWait()))
	n.tel.Metrics.UseClock(n.now)
	n.restart = sync.OnceFunc(func() { close(n.restarting) })
	n.disk = &repair.Disk{Dir: n.cfg.Data, FreeBytes: opts.FreeBytes, Log: n.log}
	n.hold = &members.Hold{
		DataDir: n.cfg.Data, Groups: &n.groups, Registry: n.registryMachine.State,
		ApprovalsUnchosen: func() bool { return n.approvals().Unchosen() }, IsNew: func() bool { return n.store.IsNew() },
	}
	n.floor = &members.Floor{Registry: n.registryMachine.State, Log: n.log}
	n.ctx, n.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	for _, start := range []func() error{
		n.startSecrets, n.startStore, n.startTransport, n.startAdmission, n.startPlacement, n.startMembership, n.startReplicaManager,
		n.startRegistry, n.startRoster, n.startFence, n.startGames, n.startSeamless, n.startShards, n.startClock, n.startEligibility, n.startTrust, n.startBackup, n.startPublic, n.startAdmin,
	} {
		if err := start(); err != nil {
			if n.ctx.Err() != nil {
				// A fatal error interrupted the step, so report that as the cause.
				err = n.Err()
			}
			// A socket that no component took over is closed here; closing one
			// twice is harmless.
			_ = errors.Join(n.Close(), opts.Sockets.Close())
			return nil, err
		}
	}
	n.drainIfFaulty()
	n.watchLiveness()
	n.watchReadiness()
	n.watchFiles()
	n.runUntilClose("health reports", n.health.Run)
	n.wg.Go(func() { n.links.Run(n.ctx, n.tel.Metrics.Links) })
	n.runUntilClose("MTU probes", n.watchMTU)
	n.wg.Go(func() { n.monitor.Run(n.ctx) })
	if opts.Binary != "" {
		n.runUntilClose("digests", n.runDigests)
	}
	n.log.Info("node started", "build", Build(), "boot", n.store.Boot(), "public", n.cfg.Addresses.Public)
	return n, nil
}

// onClose registers a function for Close to call.
func (n *Node) onClose(name string, fn func() error) {
	n.cleanup = append(n.cleanup, cleanup{name, fn})
}

// fatal stops the node after a replica or the disk has failed (PROTOCOL 26).
func (n *Node) fatal(err error) {
	n.log.Error("the node must stop", "error", err)
	n.cancel(fmt.Errorf("the node must stop: %w", err))
}

// Failed returns a channel that is closed when the node has a fatal error or is
// closed. Err returns the cause.
func (n *Node) Failed() <-chan struct{} { return n.ctx.Done() }

// Err returns the reason why the node stopped, or nil while it runs.
func (n *Node) Err() error { return context.Cause(n.ctx) }

// Group returns this node's replica of a shard, or nil if it has none. It is meant for
// benchmarks and simulations that run nodes in their own process.
func (n *Node) Group(shard uint32) *consensus.Group {
	if r := n.replicas.Get(shard); r != nil {
		return r.Group
	}
	return nil
}

// RegistryActivated reports whether this node's copy of the registry follows the newest rules that
// the node allows. Like [Node.Group], it is meant for simulations.
func (n *Node) RegistryActivated() bool { return n.registry.State().Rules() >= n.hold.MaxRules() }

// AwaitsGames reports whether this node's copy of the registry has yet to record the built-in games.
func (n *Node) AwaitsGames() bool {
	return len(n.opts.Games) > 0 && len(n.registry.State().Games()) == 0
}

// Status returns this node's view of the cluster.
func (n *Node) Status(ctx context.Context, req *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	return n.cluster.Status(ctx, req)
}

// AddVoter adds a node to a group as a non-voter, and promotes it once it has caught
// up. The caller repeats the call until the response reports a voter.
func (n *Node) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	return n.cluster.AddVoter(ctx, req)
}

// RemoveVoter removes a node from a group.
func (n *Node) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	return n.cluster.RemoveVoter(ctx, req)
}

// Drain prepares for a planned shutdown. The node stops accepting new players,
// transfers its leaderships and leaves the gossip cluster. ctx limits the transfers.
func (n *Node) Drain(ctx context.Context) error {
	err := n.drainNode(ctx)
	return errors.Join(err, n.gossip.Leave(leaveTimeout))
}

// drainNode transfers this node's leaderships. The node continues to serve and vote,
// so it is safe to leave it running.
func (n *Node) drainNode(ctx context.Context) error {
	n.tel.Health.Draining()
	// First ask the players' stream clients to reconnect to another node. Their
	// pending requests still get responses.
	n.streams.Drain()
	err := n.gossip.UpdateMeta(func(s *membership.Status) { s.Draining = true })
	// Drain the groups in parallel, so that one without a transfer target does not
	// delay the others.
	replicas := n.replicas.All()
	drained := make(chan error, len(replicas)+1)
	n.wg.Go(func() { drained <- n.resignRegistry(ctx) })
	for _, r := range replicas {
		n.wg.Go(func() { drained <- r.Group.Drain(ctx) })
	}
	for range len(replicas) + 1 {
		err = errors.Join(err, <-drained)
	}
	return err
}

// Close stops all components in reverse order and waits for them. It is idempotent.
func (n *Node) Close() error {
	if n.closing.Swap(true) {
		<-n.closed
		return n.closeErr
	}
	defer close(n.closed)
	// The servers wait for their calls, which may be waiting for the archive.
	n.archive.StopReading()
	n.origin.StopReading()
	for _, r := range n.replicas.All() {
		r.Journal.StopReadingArchive()
	}
	for _, c := range slices.Backward(n.cleanup) {
		if err := c.close(); err != nil {
			n.closeErr = errors.Join(n.closeErr, fmt.Errorf("close %s: %w", c.name, err))
		}
	}
	// Cancel last. The endpoints run under this context, and the other components
	// need them to finish their calls.
	n.cancel(nil)
	n.wg.Wait()
	return n.closeErr
}

// Run serves until ctx is done, and then drains and closes the node. It returns early
// with the node's fatal error, or with ErrRenews if the node needs a restart.
func (n *Node) Run(ctx context.Context) error {
	var why error
	select {
	case <-ctx.Done():
	case <-n.restarting:
		why = ErrRenews
	case <-n.ctx.Done():
		return errors.Join(n.Err(), n.Close())
	}
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if err := n.Drain(drain); err != nil {
		n.log.Warn("drained with errors", "error", err)
	}
	return cmp.Or(n.Close(), why)
}

// runUntilClose runs a background task in a goroutine. Close cancels the task and
// waits for it before closing the components that were started before the task.
func (n *Node) runUntilClose(name string, work func(context.Context)) {
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	running.Go(func() { work(ctx) })
	n.onClose(name, func() error {
		cancel()
		running.Wait()
		return nil
	})
}

// httpServer is an [http.Server] or a [transport.Public].
type httpServer interface {
	Shutdown(ctx context.Context) error
	Close() error
}

// shutDown waits up to shutdownTimeout for active requests, and then closes the
// server.
func shutDown(server httpServer) error {
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	if err := server.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return server.Close()
}
