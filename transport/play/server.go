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
	"github.com/edgereel/edgereel/transport/opened"
)

// Codes a connection or stream is closed with.
const (
	codeDone      = 0
	codeClosing   = 1
	codeOverload  = 5
	codeMalformed = 6
)

// Refusal is why a request was answered without its handler's word.
type Refusal int

// Refusals. Only after RefusedPanicked may the request have had an effect.
const (
	RefusedOverload Refusal = iota
	RefusedTooLarge
	RefusedPanicked
)

// Handler answers the requests of all streams.
type Handler interface {
	// Credential takes a token in when a stream names it. What it returns is
	// handed to Serve with every request under it. It must not block.
	Credential(token string) any
	// Serve answers one request on a goroutine of its own, and may block until
	// ctx ends: with the budget, when the caller gives up, with the stream. The
	// body may use the memory of request.Out; it is the server's afterwards.
	Serve(ctx context.Context, request *Request) (Status, []byte)
	// Refuse is the body of an error of this server's own.
	Refuse(why Refusal) []byte
}

// Request is one request. It and its memory are the handler's until Serve
// returns.
type Request struct {
	Method     uint32
	Credential any
	Trace      Trace
	Body       []byte
	// Out is empty memory for the answer.
	Out []byte
	// Peer is where the request came from, From who proved to have sent it: a
	// node, or nobody on a public protocol.
	Peer net.Addr
	From transport.Identity
}

// ServerConfig describes what a node offers; zero values are defaults.
type ServerConfig struct {
	// Endpoint accepts the connections; its owner closes it, after the server.
	Endpoint *transport.Endpoint
	Handler  Handler
	// ALPN is the protocol the connections have; "" is the players'.
	ALPN string
	// MaxRequestBytes of a request's body; 0 is 64 KiB.
	MaxRequestBytes int
	// MaxInFlight requests of one stream; 0 is 4096, for an operator's server has one
	// for all its players. MaxInFlightTotal of all; 0 is 16384.
	MaxInFlight, MaxInFlightTotal int
	// MaxCredentials of one stream; 0 is 4096.
	MaxCredentials int
	// MaxStreams of one connection; 0 is 4.
	MaxStreams int
	// MaxConnsPerPeer from one address; 0 is 1024. MaxConns in all; 0 is 16384.
	MaxConnsPerPeer, MaxConns int
	// HelloTimeout until a connection has said its hello; 0 is 3 s. A stream
	// without a success within NewcomerTimeout, 0 is 10 s, and one without a
	// request for IdleTimeout, 0 is 2 min, is told to go away.
	HelloTimeout, NewcomerTimeout, IdleTimeout time.Duration
	// WriteTimeout after which a peer that does not read is given up; 0 is 5 s.
	WriteTimeout time.Duration
	// MaxCallTime bounds requests whose budget is longer, or none; 0 is 30 s.
	MaxCallTime time.Duration
	// Logger; nil is silent.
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
	// jobs hands a request to a parked worker, whose stack has grown already.
	jobs     chan *call
	parked   atomic.Int64
	inFlight atomic.Int64
	workers  sync.WaitGroup
	free     sync.Pool // of *call, memory alone

	mu       sync.Mutex
	conns    opened.Set[connection]
	peers    map[netip.Addr]int
	streams  opened.Set[*stream]
	draining bool
	closed   bool

	work sync.WaitGroup // Serve; Add only while not closed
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
	cfg.Endpoint.Handle(cfg.ALPN, s.serveQUIC)
	return s, nil
}

// admit books a connection and says whose it is, false when it is one too many.
func (s *Server) admit(conn connection) (peer netip.Addr, ok bool) {
	if udp, ok := conn.RemoteAddr().(*net.UDPAddr); ok {
		peer = udp.AddrPort().Addr().Unmap()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.conns.Len() >= s.cfg.MaxConns || s.peers[peer] >= s.cfg.MaxConnsPerPeer {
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

// connection is one of QUIC or a session of WebTransport.
type connection interface {
	RemoteAddr() net.Addr
	Close(code uint64, reason string)
}

// ServeSession serves the streams of a browser, under the same bounds as all others.
func (s *Server) ServeSession(ctx context.Context, session *transport.WebSession) {
	s.serve(session, func() (byteStream, error) { return session.AcceptStream(ctx) })
}

func (s *Server) serveQUIC(ctx context.Context, conn *transport.Conn) {
	s.serve(conn, func() (byteStream, error) { return conn.AcceptStream(ctx) })
}

// serve returns when the connection is over.
func (s *Server) serve(conn connection, accept func() (byteStream, error)) {
	peer, ok := s.admit(conn)
	if !ok {
		conn.Close(codeOverload, "too many connections")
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
			newStream(s, link, conn.RemoteAddr()).run()
			<-slots
			idle.use(-1)
		})
	}
}

// idleTimer runs while nothing is used. The mutex guards used.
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

// answer contains what the handler does not: one panic must not end the node.
func (s *Server) answer(c *call) (status Status, body []byte) {
	defer func() {
		if cause := recover(); cause != nil {
			s.cfg.Logger.Error("a request panicked", "frame_method", c.request.Method, "cause", cause, "stack", string(debug.Stack()))
			status, body = StatusError, slices.Clone(s.cfg.Handler.Refuse(RefusedPanicked))
		}
	}()
	return s.cfg.Handler.Serve(c.ctx, &c.request)
}

// join books a stream and says whether the node is draining.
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

// Drain tells every client, also those that come later, to go elsewhere.
// Requests that are under way, or that cross the news, are served.
func (s *Server) Drain() {
	s.mu.Lock()
	s.draining = true
	streams := s.streams.All()
	s.mu.Unlock()
	for _, st := range streams {
		st.goAway(ReasonDraining)
	}
}

// Shutdown drains, waits until the clients have their answers and have left, or
// until ctx ends, and then ends what is left.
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

// Close ends everything at once.
func (s *Server) Close() error {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.Shutdown(ctx); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// ServerStats are what is open now.
type ServerStats struct {
	Conns, Streams int
	InFlight       int64
}

// Stats reads the figures.
func (s *Server) Stats() ServerStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return ServerStats{Conns: s.conns.Len(), Streams: s.streams.Len(), InFlight: s.inFlight.Load()}
}
