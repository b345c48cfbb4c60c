package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/membership"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/transport/trunk"
)

func (n *Node) startSecrets() (err error) {
	n.onClose("log of unwrapped keys", logUnwraps(&n.cfg, n.log))
	n.keys, err = keystore.OpenForService(&n.cfg, n.now, n.opts.Rand)
	return err
}

func (n *Node) startStore() error {
	kind, err := storage.ParseLogKind(cmp.Or(n.cfg.Storage.Log, config.DefaultLog))
	if err != nil {
		return fmt.Errorf("open data folder: %w", err)
	}
	cfg := storage.Config{
		Dir: n.cfg.Data, Cluster: n.cfg.Cluster, Node: n.cfg.Node, Log: kind,
		Logger: n.log, OnFatal: n.fatal, Observer: fsyncs{n.tel.Metrics}, Now: n.now, Rand: n.opts.Rand,
	}
	if n.opts.Storage != nil {
		n.opts.Storage(&cfg)
	}
	if n.store, err = openStore(&n.cfg, cfg, placementOf(n.cfg.Shards, n.keys.View().Directory), n.log); err != nil {
		return fmt.Errorf("open data folder: %w", err)
	}
	if got := n.store.LogKind(); got != kind {
		n.log.Info("data folder keeps the kind of log it was made with", "kind", got.String(), "configured", kind.String())
	}
	n.onClose("store", n.store.Close)
	n.copies = newCopies(n.store, n.log, n.fatal)
	if n.life, err = readLife(n.store, n.opts.Rand); err != nil {
		return err
	}
	n.recovered, err = readRecovered(n.store)
	return err
}

// fsyncs turns the store's commits into metrics.
type fsyncs struct{ metrics *telemetry.Metrics }

func (f fsyncs) FsyncDone(d time.Duration, _, _ int) { f.metrics.Fsynced(d) }

// startTransport opens the endpoints: one for everything, or one for the mesh
// and one for players.
func (n *Node) startTransport() error {
	n.identity = &identity{cfg: &n.cfg, keys: n.keys, endpoints: &n.endpoints, metrics: n.tel.Metrics, log: n.log}
	before := n.identity.read()
	if err := errors.Join(n.keys.ReadIdentity(), n.identity.loadForBrowsers()); err != nil {
		return err
	}
	creds := n.keys.View().Credentials
	mesh := transport.EndpointConfig{
		PacketConn: n.opts.Sockets.Mesh, Credentials: creds, MeshIdleTimeout: n.opts.MeshIdle, MeshKeepAlive: n.opts.MeshIdle / 4, Now: n.now, Logger: n.log,
		OnRevoked: func() { n.fatal(transport.ErrRevoked) },
	}
	if n.opts.Sockets.Public != nil {
		mesh.Accept = transport.MeshALPNs()
	}
	endpoint, err := n.startEndpoint("mesh", mesh)
	if err != nil {
		return err
	}
	public := endpoint
	if n.opts.Sockets.Public != nil {
		public, err = n.startEndpoint("public", transport.EndpointConfig{
			PacketConn: n.opts.Sockets.Public, Credentials: creds, Accept: transport.PublicALPNs(), Now: n.now, Logger: n.log,
		})
		if err != nil {
			return err
		}
	}
	n.endpoints = endpoints{mesh: endpoint, public: public}
	if n.opts.Sockets.Browser != nil {
		n.endpoints.browser, err = n.startEndpoint("browser", transport.EndpointConfig{
			PacketConn: n.opts.Sockets.Browser, Credentials: creds, BrowserCertificate: n.identity.forBrowsers.Load, Accept: []string{transport.ALPNH3}, Now: n.now, Logger: n.log,
		})
		if err != nil {
			return err
		}
	}
	n.identity.apply()
	n.wg.Go(func() { n.identity.watch(n.ctx, before) })
	gone := func(node string) { suspect(n.groups.Load(), node) }
	if n.mesh, err = transport.NewMesh(transport.MeshConfig{Endpoint: endpoint, Resolve: n.resolve, OnGone: gone, UseReturnPath: true}); err != nil {
		return err
	}
	n.onClose("mesh", n.mesh.Close)
	n.wg.Go(func() { watchKeyProviders(n.ctx, n.cfg.SecretFiles, n.tel.Metrics, n.log) })
	if n.rpc, err = transport.NewRPC(transport.RPCConfig{Mesh: n.mesh, Handler: n.servePeer, Logger: n.log}); err != nil {
		return err
	}
	n.trunk, err = trunk.New(trunk.Config{
		Endpoint: endpoint, Mesh: n.mesh, Calls: n.rpc, Handler: n.servePeer, Methods: []string{methodForward}, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.onClose("trunks", n.trunk.Close)
	return nil
}

type endpoints struct{ mesh, public, browser *transport.Endpoint }

func (n *Node) startEndpoint(name string, cfg transport.EndpointConfig) (*transport.Endpoint, error) {
	e, err := transport.NewEndpoint(cfg)
	if err != nil {
		return nil, fmt.Errorf("open %s endpoint: %w", name, err)
	}
	n.onClose(name+" endpoint", e.Close)
	return e, nil
}

// runEndpoints begins to accept connections, once all handlers are in place.
func (n *Node) runEndpoints() {
	n.runEndpoint(n.endpoints.mesh)
	if n.endpoints.public != n.endpoints.mesh {
		n.runEndpoint(n.endpoints.public)
	}
}

func (n *Node) runEndpoint(e *transport.Endpoint) {
	n.wg.Go(func() {
		if err := e.Run(n.ctx); err != nil && n.ctx.Err() == nil {
			n.fatal(fmt.Errorf("accept connections: %w", err))
		}
	})
}

// startPlacement comes before the node tells anybody of itself, and after what a first
// start usually fails at.
func (n *Node) startPlacement() error {
	return keepPlacement(n.cfg.Data, placementOf(n.cfg.Shards, n.keys.View().Directory), n.log)
}

func (n *Node) startMembership() error {
	self := n.cfg.Self()
	advertise, err := advertised(n.ctx, self.Mesh, net.DefaultResolver.LookupNetIP)
	if err != nil {
		return err
	}
	gossip, err := transport.NewGossip(transport.GossipConfig{Endpoint: n.endpoints.mesh, Advertise: advertise, Logger: n.log})
	if err != nil {
		return err
	}
	var join []membership.Peer
	for _, p := range n.cfg.Peers {
		join = append(join, membership.Peer{Node: p.Node, Mesh: p.Mesh})
	}
	var roles []string
	for _, r := range n.cfg.Roles {
		roles = append(roles, string(r))
	}
	members, err := membership.New(membership.Config{
		Node: n.cfg.Node, Region: n.cfg.Region, Roles: roles, Mesh: self.Mesh, Public: self.Public, Admin: n.cfg.Addresses.Admin,
		Build: Build(), Transport: gossip, Join: join, OnChange: n.memberChanged, ProbeInterval: n.opts.MeshIdle / 4, Now: n.now, Logger: n.log,
	})
	if err != nil {
		return fmt.Errorf("start membership: %w", err)
	}
	n.onClose("membership", members.Close)
	n.members = members
	n.peers = &peers{node: n.cfg.Node, rpc: n.rpc, now: n.now, members: n.members, hold: hold{n.cfg.Data, &n.groups}}
	return nil
}

func (n *Node) memberChanged(e membership.Event) {
	n.log.Info("member changed", "change", e.Kind, "member", e.Member.Node, "member_region", e.Member.Region, "state", e.Member.State)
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
	n.router = router.New(router.Config{Node: n.cfg.Node, Slots: slots, Mesh: n.trunk, Logger: n.log, Tracer: n.tel.Tracer, Hint: n.roster.gossipedLeader, Voters: n.roster.votersOf})
	n.comparer = &comparer{
		rpc: n.rpc, copies: n.copies, roster: n.roster, router: n.router, metrics: n.tel.Metrics, now: n.now, log: n.log, wg: &n.wg,
		renew: n.renewWhenSpare, renewAfter: n.opts.RenewAfter,
	}
	journals := map[uint32]*storage.Journal{}
	for _, s := range n.cfg.Votes() {
		r, err := n.openReplica(s)
		if r != nil {
			n.onClose(fmt.Sprintf("shard %d", s.ID), r.close)
		}
		if err != nil {
			return err
		}
		n.replicas[s.ID] = r
		journals[s.ID] = r.journal
	}
	n.roster.tellKept()
	if n.opts.OnStore != nil {
		n.opts.OnStore(n.store, journals)
	}
	n.cluster = &clusterService{
		cfg: &n.cfg, roster: n.roster, mesh: n.rpc, releases: n.releases, drain: n.drainNode, hold: n.peers.hold, log: n.log,
		keys: n.keys, metrics: n.tel.MetricsText,
	}
	n.tallies = &tallies{roster: n.roster, peers: n.peers, times: n.times, now: n.now, log: n.log}
	n.watcher = &watcher{
		replicas: n.replicas, roster: n.roster, peers: n.peers, members: n.members, room: n.room, queueSize: n.cfg.Limits.Queue,
		metrics: n.tel.Metrics, now: n.now, log: n.log, wg: &n.wg,
	}
	n.trust = n.newTrust()
	n.startTiming()
	n.runEndpoints()
	rejoin := rejoiner{node: n.cfg.Node, copies: n.copies, roster: n.roster, cluster: n.cluster, mesh: n.rpc, log: n.log}
	for id, r := range n.replicas {
		n.wg.Go(func() { n.comparer.awaitVerdict(n.ctx, r) }) // not earlier: it looks at all replicas
		if r.atStart.Joins {
			n.wg.Go(func() { rejoin.run(n.ctx, id, r.atStart) })
		}
	}
	if n.registryCopy.Joins {
		n.wg.Go(func() { rejoin.run(n.ctx, registryGroup, n.registryCopy) })
	}
	n.startReleases()
	return n.startCanary()
}

func (n *Node) startPublic() error {
	auditor := &audit.Service{Node: n.cfg.Node, Modules: n.releases, Seeds: n.keys}
	for _, s := range n.cfg.Votes() {
		r := n.replicas[s.ID]
		auditor.Replicas = append(auditor.Replicas, audit.Replica{Shard: s.ID, State: r.group, Journal: r.journal})
	}
	studio, err := n.newStudioService()
	if err != nil {
		return fmt.Errorf("serve studios: %w", err)
	}
	cfg := gateway.Config{
		Studio: studio, Telemetry: n.tel, OpenModule: n.openModule,
		Node: n.cfg.Node, Router: n.router, Keys: n.keys, Trust: n.trust, Upgrade: upgradeService{n.peers.hold, n.roster, n.log},
		Games: gameList{&n.cfg, n.replicas, n.registry, n.releases, n.modules}.games, Replica: n.roster.replicaOf, Audit: auditor, Cluster: n.cluster,
		AllowedOrigins: allowedOrigins(&n.cfg), RatePerSecond: n.cfg.Limits.RatePerSecond, Burst: n.cfg.Limits.Burst, Now: n.now, Rand: n.opts.Rand,
		Metrics: n.tel.Metrics, Logger: n.log,
	}
	if n.keys.View().Directory != nil {
		cfg.Directory = n.keys
	}
	if n.keys.Issuer() == nil {
		n.log.Info("this node verifies tokens and issues none")
	}
	g := gateway.New(cfg)
	n.gateway = g
	handler := otelhttp.NewHandler(g.Handler(), "gateway", otelhttp.WithTracerProvider(n.tel.TracerProvider),
		otelhttp.WithPropagators(n.tel.Propagator), otelhttp.WithSpanNameFormatter(func(operation string, _ *http.Request) string { return operation }),
		otelhttp.WithMeterProvider(noop.NewMeterProvider()))
	public, err := transport.ServePublic(transport.PublicConfig{
		Endpoint: n.endpoints.public, Listener: n.opts.Sockets.PublicTCP, Handler: handler, MaxBodyBytes: n.cfg.Limits.MaxBodyBytes, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.onClose("public address", func() error { return shutDown(public) })
	return n.startStreams(g, handler)
}

// startStreams serves the play streams, beside HTTP on the same port and to browsers.
func (n *Node) startStreams(g *gateway.Gateway, calls http.Handler) error {
	var err error
	n.streams, err = play.NewServer(play.ServerConfig{
		Endpoint: n.endpoints.public, Handler: g.Streams(n.tel.Tracer), Logger: n.log,
		MaxRequestBytes: int(min(int64(api.MaxRequestBytes), n.cfg.Limits.MaxBodyBytes)),
	})
	if err != nil {
		return err
	}
	err = n.startBrowsers(g, calls) // it closes after the streams, which say their goaway over it
	n.onClose("play streams", func() error {
		n.streams.Drain()
		g.EndWatches() // or every address would wait for them, and then cut them off
		ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		if err := n.streams.Shutdown(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		return nil
	})
	return err
}

func (n *Node) startAdmin() error {
	if n.opts.Sockets.Admin == nil {
		return nil
	}
	mux := n.tel.AdminMux()
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			n.watcher.look()
		}
		mux.ServeHTTP(w, r)
	})
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	n.wg.Go(func() {
		if err := server.Serve(n.opts.Sockets.Admin); !errors.Is(err, http.ErrServerClosed) {
			n.fatal(fmt.Errorf("serve admin address: %w", err))
		}
	})
	n.onClose("admin address", func() error { return shutDown(server) })
	return nil
}

// meshIdle is how long a silent peer keeps its connections: longer than a busy
// machine's scheduler may pause a node, because nothing waits for it (elections
// and calls have times of their own).
const meshIdle = 2 * time.Second
