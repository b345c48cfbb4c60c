package play

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/connlimit"
	"github.com/edgereel/edgereel/transport/internal/opened"
)

// Codes a connection or stream is closed with.
const (
	codeDone      = 0
	codeClosing   = 1
	codeOverload  = 5
	codeMalformed = 6
)

// Refusal is the reason for an error response that the server generates itself,
// without a result from the Handler.
type Refusal int

// Reasons for a refusal. After RefusedPanicked the request may have had an effect.
// After any other reason it had none.
const (
	RefusedOverload Refusal = iota
	RefusedTooLarge
	RefusedPanicked
)

// Handler answers the requests of all streams.
type Handler interface {
	// Credential is called when a client registers a token on a stream. Its result is
	// passed to Serve with every request that uses the token. It must not block.
	Credential(token string) any
	// Serve handles one request on its own goroutine, and may block until ctx is done.
	// ctx is canceled when the request times out, the caller cancels it or the stream
	// closes. The returned body may use request.Out as its buffer, and the server
	// takes ownership of it.
	Serve(ctx context.Context, request *Request) (Status, []byte)
	// Refuse returns the response body for an error that the server itself raises.
	Refuse(why Refusal) []byte
}

// Request is one request. The handler must not use it or its buffers after Serve
// returns.
type Request struct {
	Method     uint32
	Credential any
	Trace      Trace
	Body       []byte
	// Out is an empty buffer for the response.
	Out []byte
	// Peer is the sender's address. From is the sending node's verified identity, and
	// is zero on a public protocol.
	Peer net.Addr
	From transport.Identity
}

// ServerConfig configures a Server. Zero values select the defaults.
type ServerConfig struct {
	// Endpoint accepts the connections. The caller closes it after closing the Server.
	Endpoint *transport.Endpoint
	Handler  Handler
	// ALPN is the protocol to serve. The default is transport.ALPNPlay.
	ALPN string
	// MaxRequestBytes limits the size of a request body. The default is 64 KiB.
	MaxRequestBytes int
	// MaxInFlight limits the concurrent requests per stream. The default is 4096,
	// because an operator's backend uses one stream for all its players.
	// MaxInFlightTotal is the limit across all streams, 16384 by default.
	MaxInFlight, MaxInFlightTotal int
	// MaxCredentials limits the bearer tokens that a client can have registered on one
	// stream. The default is 4096.
	MaxCredentials int
	// MaxStreams limits the streams per connection. The default is 4.
	MaxStreams int
	// MaxConnsPerPeer limits the connections from one IP address (default 1024), and
	// MaxConns limits the total (default 16384).
	MaxConnsPerPeer, MaxConns int
	// Connections, if set, replaces those two limits.
	Connections transport.ConnectionLimit
	// HelloTimeout limits the wait for a stream's hello frame (default 3 s). The other
	// two timeouts set how long a stream may be idle before the server sends a goaway
	// frame. NewcomerTimeout (default 10 s) applies until the stream's first
	// successful request, and IdleTimeout (default 2 min) applies afterwards.
	HelloTimeout, NewcomerTimeout, IdleTimeout time.Duration
	// WriteTimeout is how long a write may stall before the stream is aborted. The
	// default is 5 s.
	WriteTimeout time.Duration
	// MaxCallTime is the maximum timeout of a request. It is also used for requests
	// that specify no timeout. The default is 30 s.
	MaxCallTime time.Duration
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

func setDefault[T comparable](value *T, fallback T) {
	var zero T
	if *value == zero {
		*value = fallback
	}
}

func (cfg *ServerConfig) setDefaults() {
	setDefault(&cfg.ALPN, transport.ALPNPlay)
	setDefault(&cfg.MaxRequestBytes, 64<<10)
	setDefault(&cfg.MaxInFlight, 4096)
	setDefault(&cfg.MaxInFlightTotal, 16384)
	setDefault(&cfg.MaxCredentials, 4096)
	setDefault(&cfg.MaxStreams, 4)
	setDefault(&cfg.MaxConnsPerPeer, 1024)
	setDefault(&cfg.MaxConns, 16384)
	setDefault(&cfg.HelloTimeout, 3*time.Second)
	setDefault(&cfg.NewcomerTimeout, 10*time.Second)
	setDefault(&cfg.IdleTimeout, 2*time.Minute)
	setDefault(&cfg.WriteTimeout, 5*time.Second)
	setDefault(&cfg.MaxCallTime, 30*time.Second)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
}

// maxParked is how many idle workers are kept for the next requests.
const maxParked = 256

// Server serves the play streams of a node. The mutex guards conns, peers,
// streams, draining and closed.
type Server struct {
	cfg ServerConfig
	// jobs hands a request to an idle worker goroutine. Reusing workers avoids growing
	// a new goroutine's stack for each request.
	jobs     chan *call
	parked   atomic.Int64
	inFlight atomic.Int64
	workers  sync.WaitGroup
	free     sync.Pool // reusable *call values

	mu       sync.Mutex
	conns    opened.Set[connection]
	peers    map[netip.Addr]int
	streams  opened.Set[*stream]
	draining bool
	closed   bool

	work sync.WaitGroup // counts the connections being served; do not add to it after Shutdown
	done chan struct{}  // closed when Close has finished
}

// NewServer makes the endpoint of cfg serve play streams.
func NewServer(cfg ServerConfig) (*Server, error) {
	if cfg.Endpoint == nil || cfg.Handler == nil {
		return nil, errors.New("serve play streams: Endpoint and Handler are required")
	}
	cfg.setDefaults()
	s := &Server{
		cfg: cfg, jobs: make(chan *call), peers: map[netip.Addr]int{}, done: make(chan struct{}),
	}
	s.free.New = func() any { return new(call) }
	cfg.Endpoint.RefuseEarly(cfg.ALPN, cfg.Connections)
	cfg.Endpoint.Handle(cfg.ALPN, s.serveQUIC)
	return s, nil
}

// admit registers a connection and returns its IP address. ok is false if a connection
// limit is reached or the server is closed.
func (s *Server) admit(conn connection) (peer netip.Addr, ok bool) {
	if udp, ok := conn.RemoteAddr().(*net.UDPAddr); ok {
		peer = udp.AddrPort().Addr().Unmap()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.cfg.Connections == nil && (s.conns.Len() >= s.cfg.MaxConns || s.peers[peer] >= s.cfg.MaxConnsPerPeer) {
		return peer, false
	}
	s.conns.Add(conn)
	s.peers[peer]++
	s.work.Add(1)
	return peer, true
}

func (s *Server) leave(conn connection, peer netip.Addr) {
	s.mu.Lock()
	s.conns.Remove(conn)
	if s.peers[peer]--; s.peers[peer] == 0 {
		delete(s.peers, peer)
	}
	s.mu.Unlock()
	s.work.Done()
}

// connection is a QUIC connection or a WebTransport session.
type connection interface {
	RemoteAddr() net.Addr
	Close(code uint64, reason string)
}

// ServeSession serves the streams of a browser's WebTransport session. The same limits
// apply as for QUIC connections.
func (s *Server) ServeSession(ctx context.Context, session *transport.WebSession) {
	s.serve(session, func() (byteStream, error) { return session.AcceptStream(ctx) })
}

func (s *Server) serveQUIC(ctx context.Context, conn *transport.Conn) {
	s.serve(conn, func() (byteStream, error) { return conn.AcceptStream(ctx) })
}

// serve accepts and serves a connection's streams until the connection closes.
func (s *Server) serve(conn connection, accept func() (byteStream, error)) {
	place, err := connlimit.Reserve(s.cfg.Connections, conn.RemoteAddr(), func() { conn.Close(codeOverload, connlimit.Evicted) })
	if err != nil {
		conn.Close(codeOverload, err.Error())
		return
	}
	defer place.Release()
	peer, ok := s.admit(conn)
	if !ok {
		conn.Close(codeOverload, connlimit.Unnamed.Error())
		return
	}
	defer s.leave(conn, peer)
	idle := &idleTimer{after: s.cfg.HelloTimeout}
	idle.timer = time.AfterFunc(idle.after, func() { conn.Close(codeDone, "no stream") })
	defer idle.timer.Stop()
	var work sync.WaitGroup
	defer work.Wait()
	slots := make(chan struct{}, s.cfg.MaxStreams)
	for {
		link, err := accept()
		if err != nil {
			return
		}
		select {
		case slots <- struct{}{}:
		default:
			link.Abort(codeOverload)
			continue
		}
		idle.use(1)
		work.Go(func() {
			newStream(s, link, conn.RemoteAddr(), place).run()
			<-slots
			idle.use(-1)
		})
	}
}

// idleTimer is a timer that runs while a connection has no open streams. The used
// field counts those streams and is guarded by mu.
type idleTimer struct {
	after time.Duration
	timer *time.Timer
	mu    sync.Mutex
	used  int
}

func (t *idleTimer) use(change int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.used += change; t.used == 0 {
		t.timer.Reset(t.after)
	} else {
		t.timer.Stop()
	}
}

// dispatch starts a request's handler.
func (s *Server) dispatch(c *call) {
	select {
	case s.jobs <- c:
	default:
		s.workers.Go(func() { s.worker(c) })
	}
}

func (s *Server) worker(c *call) {
	for {
		status, body := s.answer(c)
		s.inFlight.Add(-1)
		c.finish(status, body)
		if s.parked.Add(1) > maxParked {
			s.parked.Add(-1)
			return
		}
		next, open := <-s.jobs
		s.parked.Add(-1)
		if !open {
			return
		}
		c = next
	}
}

// answer calls the handler and recovers from a panic, so that one request cannot crash
// the node.
func (s *Server) answer(c *call) (status Status, body []byte) {
	defer func() {
		if cause := recover(); cause != nil {
			s.cfg.Logger.Error("a request panicked", "frame_method", c.request.Method, "cause", cause, "stack", string(debug.Stack()))
			status, body = StatusError, slices.Clone(s.cfg.Handler.Refuse(RefusedPanicked))
		}
	}()
	return s.cfg.Handler.Serve(c.ctx, &c.request)
}

// join registers a stream and reports whether the node is draining.
func (s *Server) join(st *stream) (draining bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams.Add(st)
	return s.draining
}

func (s *Server) quit(st *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams.Remove(st)
}

// Drain sends a goaway frame to all current and future clients. Requests that a client
// sent before it received the frame are still served.
func (s *Server) Drain() {
	s.mu.Lock()
	s.draining = true
	streams := s.streams.All()
	s.mu.Unlock()
	for _, st := range streams {
		st.goAway(ReasonDraining)
	}
}

// Shutdown calls Drain and waits for the clients to receive their responses and
// disconnect. If ctx is done first, it closes the remaining connections.
func (s *Server) Shutdown(ctx context.Context) error {
	s.Drain()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		<-s.done
		return nil
	}
	s.closed = true
	s.mu.Unlock()
	left := make(chan struct{})
	go func() {
		s.work.Wait()
		close(left)
	}()
	var err error
	select {
	case <-left:
	case <-ctx.Done():
		err = ctx.Err()
		s.mu.Lock()
		conns := s.conns.All()
		s.mu.Unlock()
		for _, conn := range conns {
			conn.Close(codeClosing, "node is closing")
		}
		<-left
	}
	close(s.jobs)
	s.workers.Wait()
	close(s.done)
	return err
}

// Close closes all connections immediately.
func (s *Server) Close() error {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.Shutdown(ctx); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// ServerStats counts the open connections, streams and requests.
type ServerStats struct {
	Conns, Streams int
	InFlight       int64
}

// Stats returns the current counts.
func (s *Server) Stats() ServerStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return ServerStats{Conns: s.conns.Len(), Streams: s.streams.Len(), InFlight: s.inFlight.Load()}
}
