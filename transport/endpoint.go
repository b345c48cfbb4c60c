package transport

import (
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

	"github.com/edgereel/edgereel/transport/opened"
)

// ErrClosed is returned by calls on what is closed.
var ErrClosed = errors.New("transport is closed")

// EndpointConfig describes one UDP socket and what it accepts.
type EndpointConfig struct {
	// PacketConn is the socket (see ListenUDP); the endpoint closes it.
	PacketConn net.PacketConn
	// Credentials prove this process to others.
	Credentials *Credentials
	// BrowserCertificate makes this the endpoint of ServeBrowsers, and gives the
	// certificate that it shows. Accept must then be ALPNH3 alone.
	BrowserCertificate func() *tls.Certificate
	// Accept lists the ALPNs served; nil is all, empty none (dials only). Mesh
	// and public addresses may thus be one endpoint or two.
	Accept []string
	// Roles says which roles may dial an ALPN, replacing the default's entry.
	Roles map[string][]Role
	// MeshIdleTimeout ends a mesh connection that heard nothing; 0 is 1 s. It
	// should be at least six round trips. MeshKeepAlive is 250 ms by default.
	MeshIdleTimeout, MeshKeepAlive time.Duration
	// HandshakeTimeout bounds dialing a silent address; 0 is 1 s.
	HandshakeTimeout time.Duration
	// PublicIdleTimeout ends a player's silent connection; 0 is 1 min.
	PublicIdleTimeout time.Duration
	// MaxStreams a peer may have open on one connection; 0 is 4096 where a
	// mesh protocol is accepted, 128 otherwise.
	MaxStreams int64
	// HandshakesPerSecond above which new peers must first prove their
	// address (Retry, one more round trip); 0 is 1000.
	HandshakesPerSecond int
	// OnRevoked hears that a trusted peer has refused this process as revoked. It may be nil.
	OnRevoked func()
	// LookupHost resolves host names; nil is the system's resolver.
	LookupHost func(ctx context.Context, host string) (netip.Addr, error)
	// Now is the clock certificates are judged by; nil is time.Now.
	Now func() time.Time
	// Logger; nil is silent.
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
// guards handlers, conns, inbound and closed; everything else is set at the start.
type Endpoint struct {
	cfg         EndpointConfig
	socket      net.PacketConn
	quic        *quic.Transport
	listener    *quic.Listener // nil when nothing is accepted
	credentials atomic.Pointer[Credentials]
	// onRefused hears where no process listens; the mesh sets it.
	onRefused atomic.Pointer[func(netip.AddrPort)]

	lostSends, accepted, dialed, refusedPeers atomic.Uint64

	mu       sync.Mutex
	handlers map[string]func(context.Context, *Conn)
	conns    opened.Set[*Conn]
	inbound  opened.Set[*Conn] // those of conns that other nodes dialed
	closed   bool

	work sync.WaitGroup // accept loop and handlers; Add only while not closed
	// waiting are goroutines for connections to come; Add only while the listener runs.
	waiting sync.WaitGroup
	running chan struct{} // closed when Run has begun
	run     sync.Once
	ctx     context.Context
	cancel  context.CancelFunc
	done    chan struct{} // closed when Close has finished
}

// EndpointStats are counters since the start, and the connections open now.
type EndpointStats struct {
	LostSends uint64 // packets the local socket refused to send
	Accepted  uint64 // connections accepted, handshake and identity verified
	Dialed    uint64 // connections dialed and accepted by the peer
	Refused   uint64 // mesh peers refused for their identity
	Open      int
}

// NewEndpoint takes over the socket. It answers handshakes at once; accepted
// connections are handled by Run.
func NewEndpoint(cfg EndpointConfig) (*Endpoint, error) {
	if cfg.PacketConn == nil || cfg.Credentials == nil {
		return nil, errors.New("open endpoint: PacketConn and Credentials are required")
	}
	cfg.setDefaults()
	e := &Endpoint{
		cfg: cfg, handlers: map[string]func(context.Context, *Conn){},
		done: make(chan struct{}), running: make(chan struct{}),
	}
	e.credentials.Store(cfg.Credentials)
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.socket = tolerant(cfg.PacketConn, &e.lostSends)
	if len(cfg.Accept) == 0 || slices.ContainsFunc(cfg.Accept, isMesh) {
		if err := tellRefusals(e.socket, e.refused); err != nil {
			e.cancel()
			return nil, fmt.Errorf("open endpoint on %s: ask for the fate of packets: %w", cfg.PacketConn.LocalAddr(), err)
		}
	}
	limiter := rate.NewLimiter(rate.Limit(cfg.HandshakesPerSecond), cfg.HandshakesPerSecond)
	resetKey := quic.StatelessResetKey(cfg.Credentials.resetKey)
	if cfg.BrowserCertificate != nil {
		resetKey = sha256.Sum256(resetKey[:]) // or it would tell the reset tokens of the other ports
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

// refused hears from the socket of the mesh where no process listens.
func (e *Endpoint) refused(to netip.AddrPort) {
	if tell := e.onRefused.Load(); tell != nil {
		(*tell)(to)
	}
}

// listenConfig holds for every protocol: at this point of the handshake QUIC
// does not know the ALPN yet. A mesh dialer's shorter idle timeout wins,
// because both sides use the smaller one.
func (e *Endpoint) listenConfig() *quic.Config {
	idle := e.cfg.MeshIdleTimeout
	if slices.ContainsFunc(e.cfg.Accept, func(alpn string) bool { return !isMesh(alpn) }) {
		idle = max(idle, e.cfg.PublicIdleTimeout)
	}
	return &quic.Config{
		HandshakeIdleTimeout: 3 * time.Second,
		MaxIdleTimeout:       idle,
		MaxIncomingStreams:   e.cfg.MaxStreams,
		EnableDatagrams:      true,

		EnableStreamResetPartialDelivery: e.cfg.BrowserCertificate != nil, // WebTransport needs it
	}
}

func (e *Endpoint) dialConfig() *quic.Config {
	return &quic.Config{
		HandshakeIdleTimeout: e.cfg.HandshakeTimeout,
		MaxIdleTimeout:       e.cfg.MeshIdleTimeout,
		KeepAlivePeriod:      e.cfg.MeshKeepAlive,
		MaxIncomingStreams:   -1, // streams go from dialer to acceptor only
		EnableDatagrams:      true,
	}
}

// Addr is the local address of the socket.
func (e *Endpoint) Addr() net.Addr { return e.socket.LocalAddr() }

// Identity is this process's own.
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

// Handle sets what serves the accepted connections of a protocol. The
// connection is closed when handler returns; ctx ends when the connection does.
func (e *Endpoint) Handle(alpn string, handler func(ctx context.Context, conn *Conn)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.handlers[alpn] = handler
}

// Run accepts connections until ctx ends, then closes the endpoint. It returns
// nil after ctx or Close, otherwise why accepting stopped.
func (e *Endpoint) Run(ctx context.Context) error {
	if !e.start() {
		return nil
	}
	e.run.Do(func() { close(e.running) })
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

// await takes one connection over, its own or another one, and gives up when its own
// ends. QUIC refuses a connection that nobody waits for, but for a few, so each brings
// somebody along: where thousands come at once, one loop is late.
func (e *Endpoint) await(own context.Context) {
	if qc := e.next(own); qc != nil {
		e.handle(qc)
	}
}

// next is nil when own ends first.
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

// start counts one more piece of work, unless the endpoint is closing.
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

// admit verifies who connected and finds who serves him; it closes the connection where
// there is none. It is a function of its own because idle connections are many: what it
// needs of the stack would double that of each.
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
	if isMesh(conn.alpn) {
		if err := conn.sayAccepted(); err != nil {
			e.cfg.Logger.Debug("a peer left before it was accepted", "error", err)
			conn.Close(codeDone, "")
			return nil, nil
		}
	}
	e.accepted.Add(1)
	return conn, handler
}

// SetCredentials replaces certificate and trust. Connections whose peer the
// new trust does not cover are closed. Roll a change of authority out in this
// order: new trust everywhere, then new certificates, then without the old trust.
func (e *Endpoint) SetCredentials(creds *Credentials) {
	e.credentials.Store(creds)
	e.mu.Lock()
	conns := e.conns.All()
	e.mu.Unlock()
	for _, conn := range conns {
		if len(conn.peerCerts) == 0 {
			continue
		}
		if _, err := creds.verify(creds.current(conn.peerCerts), conn.usage, e.cfg.Now()); err != nil {
			e.cfg.Logger.Warn("closed a connection that is no longer trusted", "identity", conn.peer.String(), "error", err)
			conn.Close(codeUntrusted, "no longer trusted")
		}
	}
}

// Close tells every peer (CONNECTION_CLOSE), waits for all handlers and closes
// the socket.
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

func lookupHost(ctx context.Context, host string) (netip.Addr, error) {
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return netip.Addr{}, err
	}
	return addrs[0].Unmap(), nil
}
