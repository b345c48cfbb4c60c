package transport

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// GossipConfig describes a node's gossip transport.
type GossipConfig struct {
	// Endpoint carries the gossip. The caller closes it after shutting down the
	// Gossip.
	Endpoint *Endpoint
	// Advertise is this node's mesh address as peers reach it, ip:port.
	Advertise string
	// QueuePackets limits the packets queued for one peer while it is dialed. Further
	// packets are dropped, which is safe because gossip retransmits. The default is
	// 64.
	QueuePackets int
	// PeerIdle is how long a peer's sender goroutine may be idle before it exits. The
	// default is 60 s.
	PeerIdle time.Duration
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

// Gossip implements memberlist's transport over the protocol edgereel-gossip/1. It
// sends packets as QUIC datagrams, and uses streams for state synchronization and
// reliable pings. All traffic is encrypted and every peer is authenticated. WriteTo
// never blocks, because a separate goroutine for each peer dials and sends.
//
// mu guards the fields below it.
type Gossip struct {
	cfg       GossipConfig
	advertise netip.AddrPort
	cache     *connCache // keyed by address, because a node's name is unknown when joining through it
	packets   chan *memberlist.Packet
	streams   chan net.Conn
	dropped   atomic.Uint64

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // counts the sender goroutines; do not add to it after Shutdown

	mu      sync.Mutex
	senders map[string]*gossipSender
	heard   map[string]time.Time // when each node was last heard from
	names   map[string]string    // see SetHostName
	inbound map[string]inboundGossip
	closed  bool
}

var _ memberlist.NodeAwareTransport = (*Gossip)(nil)

// inboundGossip describes the connections that one node has dialed.
type inboundGossip struct {
	open   int
	closed time.Time
}

type gossipSender struct {
	addr  string
	queue chan gossipPacket
}

type gossipPacket struct {
	node string // expected name, empty when memberlist does not know it
	data []byte
}

// NewGossip makes the endpoint serve gossip.
func NewGossip(cfg GossipConfig) (*Gossip, error) {
	if cfg.Endpoint == nil {
		return nil, errors.New("open gossip: Endpoint is required")
	}
	advertise, err := netip.ParseAddrPort(cfg.Advertise)
	if err != nil || advertise.Addr().IsUnspecified() || advertise.Port() == 0 {
		return nil, fmt.Errorf("open gossip: advertise address %q must be ip:port as peers reach it", cfg.Advertise)
	}
	setDefault(&cfg.QueuePackets, 64)
	setDefault(&cfg.PeerIdle, time.Minute)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	g := &Gossip{
		cfg: cfg, advertise: advertise,
		packets: make(chan *memberlist.Packet, 256), streams: make(chan net.Conn),
		senders: map[string]*gossipSender{}, heard: map[string]time.Time{}, names: map[string]string{},
		inbound: map[string]inboundGossip{},
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.cache = newConnCache(func(ctx context.Context, key connKey) (*Conn, error) {
		return cfg.Endpoint.Dial(ctx, key.peer, key.alpn, AnyNode())
	}, nil)
	cfg.Endpoint.Handle(ALPNGossip, g.serve)
	return g, nil
}

// Configure sets the transport, the addresses and the packet size in a memberlist
// configuration.
func (g *Gossip) Configure(cfg *memberlist.Config) {
	cfg.Transport = g
	cfg.UDPBufferSize = MaxDatagramBytes
	cfg.AdvertiseAddr = g.advertise.Addr().String()
	cfg.AdvertisePort = int(g.advertise.Port())
	cfg.BindAddr = cfg.AdvertiseAddr
	cfg.BindPort = cfg.AdvertisePort
}

// Dropped returns the number of packets dropped before they were sent or read.
func (g *Gossip) Dropped() uint64 { return g.dropped.Load() }

// Heard returns when the last packet or stream arrived from a node, or the zero time
// if none has.
func (g *Gossip) Heard(node string) time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.heard[node]
}

// Inbound reports whether a node has a gossip connection to this one, and when one last ended. A
// live node keeps its connection open, and a silent connection ends after MeshIdleTimeout.
func (g *Gossip) Inbound(node string) (open bool, closed time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.inbound[node].open > 0, g.inbound[node].closed
}

// silentChecks is the number of checks in a row that must find no new packet. Counting checks
// instead of time keeps a stall of this node from looking like silence.
const silentChecks = 8

// watchInbound counts a node's connection while it is open and not silent. On a port that also
// serves the public, QUIC alone would take at least five seconds to notice the silence.
func (g *Gossip) watchInbound(ctx context.Context, conn *Conn) {
	var checks <-chan time.Time
	if e := g.cfg.Endpoint; e.listenConfig().MaxIdleTimeout > e.cfg.MeshIdleTimeout {
		checks = time.Tick(e.cfg.MeshIdleTimeout / silentChecks)
	}
	node, packets, silent := conn.Peer().Node, uint64(0), 0
	g.countInbound(node, 1)
	defer func() {
		if silent < silentChecks {
			g.countInbound(node, -1)
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case <-conn.Done():
			return
		case <-checks:
		}
		if received := conn.quic.ConnectionStats().PacketsReceived; received != packets {
			if silent >= silentChecks {
				g.countInbound(node, 1)
			}
			packets, silent = received, 0
		} else if silent++; silent == silentChecks {
			g.countInbound(node, -1)
		}
	}
}

func (g *Gossip) countInbound(node string, change int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	in := g.inbound[node]
	if in.open += change; change < 0 {
		in.closed = time.Now()
	}
	g.inbound[node] = in
}

// RTT returns the round trip to a mesh address, or 0 if it has no open connection that knows it.
func (g *Gossip) RTT(addr string) time.Duration {
	if conn := g.cache.live(connKey{peer: addr, alpn: ALPNGossip}); conn != nil && conn.hasRTT() {
		return conn.RTT()
	}
	return 0
}

func (g *Gossip) noteHeard(node string) time.Time {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.heard[node] = now
	return now
}

// FinalAdvertiseAddr returns the configured address unless memberlist was given another.
func (g *Gossip) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	if ip == "" {
		return g.advertise.Addr().AsSlice(), int(g.advertise.Port()), nil
	}
	parsed := net.ParseIP(ip)
	if parsed == nil {
		return nil, 0, fmt.Errorf("advertise address %q is not an IP address", ip)
	}
	return parsed, port, nil
}

// WriteTo queues a packet for a mesh address.
func (g *Gossip) WriteTo(b []byte, addr string) (time.Time, error) {
	return g.WriteToAddress(b, memberlist.Address{Addr: addr})
}

// WriteToAddress queues a packet for a node. It does not wait for a
// connection; a packet that finds the queue full is lost.
func (g *Gossip) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	now := time.Now()
	packet := gossipPacket{node: addr.Name, data: append([]byte(nil), b...)}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return now, fmt.Errorf("gossip to %s: %w", addr.Addr, ErrClosed)
	}
	sender := g.senders[addr.Addr]
	if sender == nil {
		sender = &gossipSender{addr: addr.Addr, queue: make(chan gossipPacket, g.cfg.QueuePackets)}
		g.senders[addr.Addr] = sender
		g.work.Go(func() { g.send(sender) })
	}
	select {
	case sender.queue <- packet:
	default:
		g.dropped.Add(1)
	}
	return now, nil
}

// send sends one peer's queued packets. It returns after being idle for PeerIdle.
func (g *Gossip) send(sender *gossipSender) {
	idle := time.NewTimer(g.cfg.PeerIdle)
	defer idle.Stop()
	for {
		select {
		case packet := <-sender.queue:
			g.sendOne(sender, packet)
			idle.Reset(g.cfg.PeerIdle)
		case <-idle.C:
			if g.retire(sender) {
				return
			}
			idle.Reset(g.cfg.PeerIdle)
		case <-g.ctx.Done():
			return
		}
	}
}

// retire removes an idle sender. If a packet has been queued in the meantime, it keeps
// the sender and returns false.
func (g *Gossip) retire(sender *gossipSender) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(sender.queue) > 0 {
		return false
	}
	delete(g.senders, sender.addr)
	return true
}

func (g *Gossip) sendOne(sender *gossipSender, packet gossipPacket) {
	conn, err := g.conn(g.ctx, sender.addr, packet.node)
	if err == nil {
		err = conn.SendDatagram(packet.data)
	}
	if err == nil {
		return
	}
	g.dropped.Add(1)
	g.cfg.Logger.Debug("dropped a gossip packet", "addr", sender.addr, "error", err)
	// Drop the packets that were queued during the failed dial. They are stale by now.
	for {
		select {
		case <-sender.queue:
			g.dropped.Add(1)
		default:
			return
		}
	}
}

// connAt returns the connection to addr. If node is not empty, the peer must have that
// name.
func (g *Gossip) connAt(ctx context.Context, addr, node string) (*Conn, error) {
	conn, err := g.cache.get(ctx, connKey{peer: addr, alpn: ALPNGossip})
	if err != nil {
		return nil, err
	}
	if node != "" {
		if err := WantNode(node)(conn.Peer()); err != nil {
			return nil, &IdentityError{Peer: conn.Peer(), ALPN: ALPNGossip, Reason: "not the member that gossip knows at " + addr, Err: err}
		}
	}
	return conn, nil
}

// PacketCh delivers peers' packets.
func (g *Gossip) PacketCh() <-chan *memberlist.Packet { return g.packets }

// StreamCh delivers peers' streams.
func (g *Gossip) StreamCh() <-chan net.Conn { return g.streams }

// DialTimeout opens a stream to a mesh address.
func (g *Gossip) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return g.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// DialAddressTimeout opens a stream to a node.
func (g *Gossip) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(g.ctx, timeout)
	defer cancel()
	conn, err := g.conn(ctx, addr.Addr, addr.Name)
	if err != nil {
		return nil, err
	}
	return conn.OpenStream(ctx)
}

// serve passes a peer's packets and streams on to memberlist.
func (g *Gossip) serve(ctx context.Context, conn *Conn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(g.ctx, cancel)()
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { g.receive(ctx, conn) })
	work.Go(func() { g.watchInbound(ctx, conn) })
	for {
		stream, err := conn.AcceptStream(ctx)
		if err != nil {
			return
		}
		g.noteHeard(conn.Peer().Node)
		select {
		case g.streams <- stream:
		case <-ctx.Done():
			stream.Abort(codeClosing)
			return
		}
	}
}

func (g *Gossip) receive(ctx context.Context, conn *Conn) {
	from := conn.RemoteAddr()
	for {
		data, err := conn.ReceiveDatagram(ctx)
		if err != nil {
			return
		}
		now := g.noteHeard(conn.Peer().Node)
		select {
		case g.packets <- &memberlist.Packet{Buf: data, From: from, Timestamp: now}:
		default:
			g.dropped.Add(1)
		}
	}
}

// Shutdown ends the gossip's connections and waits for its senders.
func (g *Gossip) Shutdown() error {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.cancel()
	g.cache.close()
	g.work.Wait()
	return nil
}
