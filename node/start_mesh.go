package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/links"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/peers/reach"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/identity"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/raftnet"
	"github.com/edgereel/edgereel/transport/trunk"
)

// startTransport opens the QUIC endpoints and the mesh. The mesh and the public API
// share an endpoint if they share a socket.
func (n *Node) startTransport() error {
	if err := errors.Join(n.loadIdentity(), n.certificates.LoadForBrowsers()); err != nil {
		return err
	}
	creds := n.keys.View().Credentials
	n.policy = access.NewPolicy(n.keys, n.isRaftMember, n.log)
	n.policy.Verified(creds.Identity(), creds.Leaf())
	n.resolver = peers.NewResolver(peers.ResolverConfig{Lookup: n.opts.LookupNetIP, Store: n.store, Report: n.tel.Metrics.LookedUp, Log: n.log})
	n.onClose("resolver", n.resolver.Close)
	onBusy := func() { n.tel.Metrics.Limited("new_players") }
	mesh := transport.EndpointConfig{
		PacketConn: n.opts.Sockets.Mesh, Credentials: creds, MeshIdleTimeout: n.opts.MeshIdle, MeshKeepAlive: n.opts.MeshIdle / 4, Now: n.now, Logger: n.log,
		OnRevoked: func() { n.fatal(transport.ErrRevoked) }, Policy: n.policy, OnBusy: onBusy, LookupHost: n.resolver.LookupHost,
	}
	if n.opts.Sockets.Public != nil {
		mesh.Accept = transport.MeshALPNs()
	}
	endpoint, err := n.startEndpoint("mesh", mesh)
	if err != nil {
		return err
	}
	n.links = links.NewMeter(endpoint.TakePeerTraffic)
	public := endpoint
	if n.opts.Sockets.Public != nil {
		public, err = n.startEndpoint("public", transport.EndpointConfig{
			PacketConn: n.opts.Sockets.Public, Credentials: creds, Accept: transport.PublicALPNs(), OnBusy: onBusy, Now: n.now, Logger: n.log,
		})
		if err != nil {
			return err
		}
	}
	n.endpoints = endpoints{mesh: endpoint, public: public}
	if n.opts.Sockets.Browser != nil {
		n.endpoints.browser, err = n.startEndpoint("browser", transport.EndpointConfig{
			PacketConn: n.opts.Sockets.Browser, Credentials: creds, BrowserCertificate: n.certificates.BrowserCertificate, Accept: []string{transport.ALPNH3}, OnBusy: onBusy, Now: n.now, Logger: n.log,
		})
		if err != nil {
			return err
		}
	}
	n.certificates.Apply()
	gone := func(node string) { suspect(n.groups.Load(), node) }
	if n.mesh, err = transport.NewMesh(transport.MeshConfig{Endpoint: endpoint, Resolve: n.resolve, OnGone: gone, UseReturnPath: true}); err != nil {
		return err
	}
	n.onClose("mesh", n.mesh.Close)
	if n.cfg.HasRole(config.RoleVoter) {
		n.heartbeats = raftnet.NewHeartbeats(n.mesh.RaftLayer(raftnet.HeartbeatGroup), raftTimeout)
		n.onClose("heartbeats", n.heartbeats.Close)
	}
	n.wg.Go(func() { identity.WatchKeyProviders(n.ctx, n.cfg.SecretFiles, n.tel.Metrics, n.log) })
	if n.rpc, err = transport.NewRPC(transport.RPCConfig{Mesh: n.mesh, Handler: n.servePeer, MaxBodyBytes: meshcall.MaxBytes, TransferMethods: transferMethods, Logger: n.log}); err != nil {
		return err
	}
	n.trunk, err = trunk.New(trunk.Config{
		Endpoint: endpoint, Mesh: n.mesh, Calls: n.rpc, Handler: n.servePeer, Methods: []string{router.Method}, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.onClose("trunks", n.trunk.Close)
	return nil
}

type endpoints struct{ mesh, public, browser *transport.Endpoint }

func (e *endpoints) setCredentials(creds *transport.Credentials) {
	e.mesh.SetCredentials(creds)
	if e.public != e.mesh {
		e.public.SetCredentials(creds)
	}
}

func (n *Node) startEndpoint(name string, cfg transport.EndpointConfig) (*transport.Endpoint, error) {
	e, err := transport.NewEndpoint(cfg)
	if err != nil {
		return nil, fmt.Errorf("open %s endpoint: %w", name, err)
	}
	n.onClose(name+" endpoint", e.Close)
	return e, nil
}

// runEndpoints starts accepting connections. The mesh handlers must be ready by then.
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

// meshIdle is the default idle timeout of mesh connections. It is longer than a
// scheduling pause on a busy machine. It does not delay failover, because elections
// and calls have their own timeouts.
const meshIdle = 2 * time.Second

// suspect notifies the Raft groups that a peer's process has exited. It does nothing
// during startup, when the list of groups is still nil.
func suspect(groups *[]*consensus.Group, node string) {
	if groups != nil {
		for _, g := range *groups {
			g.Suspect(node)
		}
	}
}

func (n *Node) startMembership() error {
	self := n.cfg.Self()
	advertise, err := peers.AdvertisedAddress(n.ctx, self.Mesh, n.resolver.LookupOwn)
	if err != nil {
		return err
	}
	gossip, err := transport.NewGossip(transport.GossipConfig{Endpoint: n.endpoints.mesh, Advertise: advertise, Logger: n.log})
	if err != nil {
		return err
	}
	n.gossipTransport = gossip
	var join []membership.Peer
	for _, p := range n.cfg.Peers {
		join = append(join, membership.Peer{Node: p.Node, Mesh: p.Mesh})
	}
	var roles []string
	for _, r := range n.cfg.Roles {
		roles = append(roles, string(r))
	}
	book := peers.AddressBook{Store: n.store, Unlisted: n.unlistedVoters}
	started, err := membership.New(membership.Config{
		Node: n.cfg.Node, Region: n.cfg.Region, Roles: roles, Mesh: self.Mesh, Public: self.Public, Admin: n.cfg.Addresses.Admin,
		Build: Build(), Transport: gossip, Join: join, MoreSeeds: book.Seeds, OnChange: n.memberChanged, ProbeInterval: n.opts.MeshIdle / 4,
		LookupHost: n.resolver.LookupHost, Logger: n.log,
	})
	if err != nil {
		return fmt.Errorf("start membership: %w", err)
	}
	n.onClose("membership", started.Close)
	n.gossip = started
	n.runUntilClose("address book", func(ctx context.Context) { book.Run(ctx, started.Members, n.log) })
	n.runUntilClose("host names", func(ctx context.Context) {
		n.resolver.Run(ctx, func() (watched, others []string) {
			return meshAddresses(slices.Concat(join, book.Seeds()), started.Members())
		})
	})
	n.peers = &peers.Client{
		Node: n.cfg.Node, RPC: n.rpc, Now: n.now, Gossip: n.gossip, MaxVersion: n.hold.MaxVersion, MaxRules: n.hold.MaxRules, MaxTableBytes: n.cfg.Limits.MaxBlobBytes,
		WrongClock: n.clock.IsWrong, LinkedFor: func(node string) time.Duration { return n.health.LinkedFor(node) },
	}
	n.replication = &links.Replication{Up: n.peers.Up, Log: n.log}
	return nil
}

func (n *Node) watchMTU(ctx context.Context) {
	watch := links.MTUWatch{Peers: n.otherVoters, Probe: n.mesh.DropsFullPackets, Report: n.tel.Metrics.MTUTooSmall, Interval: 5 * n.opts.MeshIdle, Log: n.log}
	watch.Run(ctx)
}

// meshAddresses returns the addresses that a node needs to rejoin, and those of the other edges.
func meshAddresses(seeds []membership.Peer, members []membership.Member) (needed, edges []string) {
	for _, seed := range seeds {
		needed = append(needed, seed.Mesh)
	}
	for _, m := range members {
		if m.Self || slices.Contains(m.Roles, string(config.RoleVoter)) {
			needed = append(needed, m.Mesh)
		} else {
			edges = append(edges, m.Mesh)
		}
	}
	return needed, edges
}

// unlistedVoters returns the hosts of the placement that are not among the peers in node.yaml.
func (n *Node) unlistedVoters() (nodes []string) {
	for _, h := range n.placement.Now().Hosts {
		if _, listed := n.cfg.Peer(h.Node); !listed {
			nodes = append(nodes, h.Node)
		}
	}
	return nodes
}

func (n *Node) memberChanged(e membership.Event) {
	n.resolver.Meet(e.Member)
	n.log.Info("member changed", "change", e.Kind, "member", e.Member.Node, "member_region", e.Member.Region, "state", e.Member.State)
}

var errNoAddress = errors.New("it is not listed in peers and not known from gossip")

// resolve finds the mesh address of a node.
func (n *Node) resolve(node string) (string, error) {
	var seen membership.Member
	if n.gossip != nil {
		seen, _ = n.gossip.Member(node)
	}
	listed, _ := n.cfg.Peer(node)
	if at := peers.MeshAddress(seen, listed); at != "" {
		return at, nil
	}
	return "", fmt.Errorf("find node %q: %w", node, errNoAddress)
}

// callBack dials a peer's advertised address when that peer asks whether it is
// reachable. Failures are counted in this node's metrics, because `edgereel doctor`
// cannot read the metrics of the unreachable peer.
func (n *Node) callBack(ctx context.Context, node string) ([]byte, error) {
	response, err := reach.Serve(ctx, n.mesh, node, n.now)
	if err != nil && ctx.Err() == nil {
		n.tel.Metrics.PeerAddressFailed(node)
	}
	return response, err
}
