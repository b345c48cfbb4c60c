package transport

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/transport/internal/opened"
)

// ErrClosed is returned by methods that are called after Close.
var ErrClosed = errors.New("transport is closed")

// EndpointConfig describes one UDP socket and what it accepts.
type EndpointConfig struct {
	// PacketConn is the socket (see ListenUDP); the endpoint closes it.
	PacketConn net.PacketConn
	// Credentials authenticate this process to its peers.
	Credentials *Credentials
	// BrowserCertificate returns the certificate to present to browsers. Set it only
	// on the endpoint for ServeBrowsers, whose Accept must list only ALPNH3.
	BrowserCertificate func() *tls.Certificate
	// Accept lists the ALPN protocols to serve. Nil means all, and an empty list means
	// that the endpoint only dials. A node can use it to serve its peers and the
	// public API on separate endpoints.
	Accept []string
	// Roles maps an ALPN protocol to the roles that may dial it. Each entry overrides
	// the default for that protocol.
	Roles map[string][]Role
	// Policy, if not nil, further restricts which peers may dial a mesh protocol.
	Policy PeerPolicy
	// MeshIdleTimeout closes a connection between nodes that has received nothing for
	// this long. It should be at least six round trips, and defaults to 1 s.
	// MeshKeepAlive is the ping interval on such connections, and defaults to 250 ms.
	MeshIdleTimeout, MeshKeepAlive time.Duration
	// HandshakeTimeout is how long a dial waits for an address that does not respond.
	// The default is 1 s.
	HandshakeTimeout time.Duration
	// PublicIdleTimeout ends a player's silent connection. The default is 1 min.
	PublicIdleTimeout time.Duration
	// MaxStreams limits the streams that a peer may have open on one connection. The
	// default is 128. If a mesh protocol is accepted, the limit is at least 4096.
	MaxStreams int64
	// HandshakesPerSecond is the rate above which new peers must first validate their
	// address with a QUIC Retry, which costs one more round trip. The default is 1000.
	HandshakesPerSecond int
	// OnRevoked, if not nil, is called when a trusted peer rejects this process's
	// certificate as revoked.
	OnRevoked func()
	// OnBusy, if not nil, is called when a new player is refused for lack of CPU time.
	OnBusy func()
	// LookupHost resolves host names. If nil, the system's resolver is used.
	LookupHost func(ctx context.Context, host string) ([]netip.Addr, error)
	// Now is the clock for checking certificate validity. If nil, time.Now is used.
	Now func() time.Time
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

func (cfg *EndpointConfig) setDefaults() {
	if cfg.Accept == nil {
		cfg.Accept = append(MeshALPNs(), PublicALPNs()...)
	}
	roles := defaultRoles()
	maps.Copy(roles, cfg.Roles)
	cfg.Roles = roles
	setDefault(&cfg.MeshIdleTimeout, time.Second)
	setDefault(&cfg.MeshKeepAlive, 250*time.Millisecond)
	setDefault(&cfg.HandshakeTimeout, time.Second)
	setDefault(&cfg.PublicIdleTimeout, time.Minute)
	setDefault(&cfg.HandshakesPerSecond, 1000)
	setDefault(&cfg.MaxStreams, 128)
	if slices.ContainsFunc(cfg.Accept, isMesh) {
		cfg.MaxStreams = max(cfg.MaxStreams, 4096)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.LookupHost == nil {
		cfg.LookupHost = lookupHost
	}
}

func setDefault[T comparable](value *T, fallback T) {
	var zero T
	if *value == zero {
		*value = fallback
	}
}

// Endpoint is one UDP socket that accepts and dials connections. The mutex
// guards handlers, limits, conns, inbound and closed; everything else is set at the start.
type Endpoint struct {
	cfg         EndpointConfig
	socket      net.PacketConn
	dialer      dialer
	quic        *quic.Transport
	listener    *quic.Listener // nil when nothing is accepted
	handshakes  handshakeQueue
	newcomers   *newcomers
	traffic     trafficMeter
	sizeProbes  sync.Map // maps the id of each running probe to its *probeReplies
	credentials atomic.Pointer[Credentials]
	admission   atomic.Pointer[admission]
	keyChanged  atomic.Bool // whether SetCredentials has ever replaced the private key
	// onRefused is called with an address that reported "port unreachable". The mesh
	// sets it.
	onRefused atomic.Pointer[func(netip.AddrPort)]

	lostSends, accepted, dialed, refusedPeers atomic.Uint64

	mu       sync.Mutex
	handlers map[string]func(context.Context, *Conn)
	limits   map[string][]earlyLimit
	conns    opened.Set[*Conn]
	inbound  opened.Set[*Conn] // the subset of conns that other nodes dialed
	closed   bool

	work sync.WaitGroup // counts the accept loop, dials and handlers; do not add to it after Close
	// waiting counts the goroutines in await. Add to it only while the listener runs.
	waiting sync.WaitGroup
	running chan struct{} // closed when Run has begun
	run     sync.Once
	ctx     context.Context
	cancel  context.CancelFunc
	done    chan struct{} // closed when Close has finished
}

// EndpointStats holds an endpoint's cumulative counters and its current number of open
// connections.
type EndpointStats struct {
	LostSends uint64 // packets the local socket refused to send
	Accepted  uint64 // connections accepted, handshake and identity verified
	Dialed    uint64 // connections dialed and accepted by the peer
	Refused   uint64 // mesh peers refused for their identity
	Open      int
}

// NewEndpoint creates an endpoint that takes ownership of cfg.PacketConn. The endpoint
// responds to handshakes immediately, but does not pass connections to handlers until
// Run is called.
func NewEndpoint(cfg EndpointConfig) (*Endpoint, error) {
	if cfg.PacketConn == nil || cfg.Credentials == nil {
		return nil, errors.New("open endpoint: PacketConn and Credentials are required")
	}
	cfg.setDefaults()
	e := &Endpoint{
		cfg: cfg, dialer: dialer{lookup: cfg.LookupHost}, handlers: map[string]func(context.Context, *Conn){}, limits: map[string][]earlyLimit{},
		done: make(chan struct{}), running: make(chan struct{}), handshakes: newHandshakeQueue(), newcomers: newNewcomers(),
	}
	e.credentials.Store(cfg.Credentials)
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.socket = tolerant(cfg.PacketConn, &e.lostSends)
	if len(cfg.Accept) == 0 || slices.ContainsFunc(cfg.Accept, isMesh) {
		if err := reportRefusals(e.socket, e.refused); err != nil {
			e.cancel()
			return nil, fmt.Errorf("open endpoint on %s: enable ICMP error reporting: %w", cfg.PacketConn.LocalAddr(), err)
		}
	}
	limiter := rate.NewLimiter(rate.Limit(cfg.HandshakesPerSecond), cfg.HandshakesPerSecond)
	resetKey := quic.StatelessResetKey(cfg.Credentials.resetKey)
	if cfg.BrowserCertificate != nil {
		resetKey = sha256.Sum256(resetKey[:]) // use a separate key, so that this port cannot reveal the other ports' stateless reset tokens
	}
	e.quic = &quic.Transport{
		Conn: e.socket, ConnectionIDLength: 8, StatelessResetKey: &resetKey,
		VerifySourceAddress: func(net.Addr) bool { return !limiter.Allow() },
		ConnContext: func(ctx context.Context, _ *quic.ClientInfo) (context.Context, error) {
			e.waiting.Go(func() { e.await(ctx) })
			return ctx, nil
		},
	}
	if len(cfg.Accept) > 0 {
		listener, err := e.quic.Listen(e.serverTLS(), e.listenConfig())
		if err != nil {
			e.cancel()
			return nil, errors.Join(fmt.Errorf("open endpoint on %s: %w", cfg.PacketConn.LocalAddr(), err), e.quic.Close())
		}
		e.listener = listener
	}
	return e, nil
}

// refused is called by the socket when an address reports "port unreachable".
func (e *Endpoint) refused(to netip.AddrPort) {
	if tell := e.onRefused.Load(); tell != nil {
		(*tell)(to)
	}
}

// listenConfig returns one QUIC configuration for all protocols, because QUIC needs it
// before ALPN is negotiated. Connections between nodes still get a shorter idle
// timeout: the dialing node requests it, and QUIC uses the smaller of the two sides'
// values. However, quic-go raises a peer's value to at least five seconds.
func (e *Endpoint) listenConfig() *quic.Config {
	idle := e.cfg.MeshIdleTimeout
	if slices.ContainsFunc(e.cfg.Accept, func(alpn string) bool { return !isMesh(alpn) }) {
		idle = max(idle, e.cfg.PublicIdleTimeout)
	}
	return withSmallPackets(&quic.Config{
		HandshakeIdleTimeout: publicHandshakeTimeout,
		MaxIdleTimeout:       idle,
		MaxIncomingStreams:   e.cfg.MaxStreams,
		EnableDatagrams:      true,

		// WebTransport needs these. Its server releases the credit of every stream.
		EnableStreamResetPartialDelivery: e.cfg.BrowserCertificate != nil,
		RequireStreamCreditRelease:       e.cfg.BrowserCertificate != nil,
	})
}

func (e *Endpoint) dialConfig() *quic.Config {
	return withSmallPackets(&quic.Config{
		HandshakeIdleTimeout: e.cfg.HandshakeTimeout,
		MaxIdleTimeout:       e.cfg.MeshIdleTimeout,
		KeepAlivePeriod:      e.cfg.MeshKeepAlive,
		MaxIncomingStreams:   -1, // streams go from dialer to acceptor only
		EnableDatagrams:      true,
	})
}

// Addr returns the local address of the socket.
func (e *Endpoint) Addr() net.Addr { return e.socket.LocalAddr() }

// Identity returns the identity of this process.
func (e *Endpoint) Identity() Identity { return e.credentials.Load().Identity() }

// Stats reads the counters.
func (e *Endpoint) Stats() EndpointStats {
	e.mu.Lock()
	open := e.conns.Len()
	e.mu.Unlock()
	return EndpointStats{
		LostSends: e.lostSends.Load(), Accepted: e.accepted.Load(),
		Dialed: e.dialed.Load(), Refused: e.refusedPeers.Load(), Open: open,
	}
}

// Handle registers the handler for accepted connections of a protocol. The connection
// is closed when handler returns, and ctx is canceled when the connection closes.
func (e *Endpoint) Handle(alpn string, handler func(ctx context.Context, conn *Conn)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.handlers[alpn] = handler
}

// Run accepts connections until ctx is done and then closes the endpoint. It returns
// nil if ctx or Close stopped it, and otherwise the accept error.
func (e *Endpoint) Run(ctx context.Context) error {
	if !e.start() {
		return nil
	}
	e.run.Do(func() {
		close(e.running)
		if slices.ContainsFunc(e.cfg.Accept, isMesh) {
			e.work.Go(e.serveSizeProbes)
		}
	})
	err := e.accept(ctx)
	e.work.Done()
	return errors.Join(err, e.Close())
}

func (e *Endpoint) accept(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.ctx, cancel)()
	if e.listener == nil {
		<-ctx.Done()
		return nil
	}
	for {
		// Accept yields a connection only after the whole handshake, so the
		// peer's certificate has been verified by then.
		qc, err := e.listener.Accept(ctx)
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, quic.ErrServerClosed) {
				return nil
			}
			return fmt.Errorf("accept connections on %s: %w", e.Addr(), err)
		}
		go e.handle(qc)
	}
}

// await accepts and handles one connection. It runs in a new goroutine for every
// incoming handshake. A single accept loop would fall behind if thousands arrived at
// once, and quic-go refuses connections when its small accept queue is full.
//
// The context belongs to the handshake that started this goroutine, and limits how
// long it waits. The connection that it accepts may come from a different handshake.
func (e *Endpoint) await(own context.Context) {
	if qc := e.next(own); qc != nil {
		e.handle(qc)
	}
}

// next waits for Run to start and then accepts a connection. It returns nil if the
// context is canceled or the endpoint closes first.
func (e *Endpoint) next(own context.Context) *quic.Conn {
	select {
	case <-e.running:
	case <-own.Done():
		return nil
	case <-e.ctx.Done():
		return nil
	}
	qc, err := e.listener.Accept(own)
	if err != nil {
		return nil
	}
	return qc
}

func (e *Endpoint) handle(qc *quic.Conn) {
	if !e.start() {
		_ = qc.CloseWithError(codeClosing, "endpoint is closing")
		return
	}
	defer e.work.Done()
	e.serve(qc)
}

// start adds one to e.work. It returns false instead if the endpoint is closing.
func (e *Endpoint) start() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return false
	}
	e.work.Add(1)
	return true
}

func (e *Endpoint) serve(qc *quic.Conn) {
	conn, handler := e.admit(qc)
	if conn == nil {
		return
	}
	defer conn.Close(codeDone, "")
	handler(qc.Context(), conn)
}

// admit verifies the peer and looks up the protocol's handler. If either fails, it
// closes the connection and returns nil. It is a separate function so that its large
// stack frame is gone while the handler runs. As part of serve, it would double the
// goroutine stack of every idle connection.
func (e *Endpoint) admit(qc *quic.Conn) (*Conn, func(context.Context, *Conn)) {
	alpn := qc.ConnectionState().TLS.NegotiatedProtocol
	e.mu.Lock()
	handler := e.handlers[alpn]
	e.mu.Unlock()
	if handler == nil {
		_ = qc.CloseWithError(codeNoHandler, "protocol "+alpn+" is not served here")
		return nil, nil
	}
	conn, err := e.newConn(qc, x509.ExtKeyUsageClientAuth)
	if errors.Is(err, ErrRevoked) {
		_ = qc.CloseWithError(codeRevoked, ErrRevoked.Error())
		return nil, nil
	}
	if err != nil {
		_ = qc.CloseWithError(codeUntrusted, "identity refused")
		return nil, nil
	}
	if !conn.enforcePolicy() {
		return nil, nil
	}
	if isMesh(conn.alpn) {
		if !conn.greet() {
			conn.Close(codeDone, "")
			return nil, nil
		}
		conn.followKeyChanges()
	}
	e.accepted.Add(1)
	return conn, handler
}

// SetCredentials replaces the certificate and the trusted CAs, and closes connections
// to peers that are no longer trusted. To change the CA, first trust the new CA on all
// nodes, then replace the certificates, and finally remove the old CA.
func (e *Endpoint) SetCredentials(creds *Credentials) {
	newKey := !bytes.Equal(e.credentials.Swap(creds).Leaf().RawSubjectPublicKeyInfo, creds.Leaf().RawSubjectPublicKeyInfo)
	if newKey {
		e.keyChanged.Store(true)
	}
	e.mu.Lock()
	conns := e.conns.All()
	e.mu.Unlock()
	for _, conn := range conns {
		if len(conn.peerCerts) == 0 || !conn.enforcePolicy() {
			continue
		}
		if _, err := creds.verify(creds.current(conn.certificates()), conn.usage, e.cfg.Now()); err != nil {
			e.cfg.Logger.Warn("closed a connection that is no longer trusted", "identity", conn.peer.String(), "error", err)
			conn.Close(codeUntrusted, "no longer trusted")
		} else if newKey {
			conn.announceKey()
		}
	}
}

// Close sends CONNECTION_CLOSE to every peer, waits for all handlers and closes the
// socket.
func (e *Endpoint) Close() error {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		<-e.done
		return nil
	}
	e.closed = true
	conns := e.conns.All()
	e.mu.Unlock()

	e.cancel()
	for _, conn := range conns {
		conn.Close(codeClosing, "endpoint is closing")
	}
	e.work.Wait()
	var errs []error
	if e.listener != nil {
		errs = append(errs, e.listener.Close())
	}
	e.waiting.Wait()
	errs = append(errs, e.quic.Close(), e.socket.Close())
	close(e.done)
	if err := errors.Join(errs...); err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close endpoint: %w", err)
	}
	return nil
}
