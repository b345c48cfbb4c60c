package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"github.com/quic-go/webtransport-go"
)

// WebTransportPath is where a browser opens its session.
const WebTransportPath = "/play"

// BrowserConfig configures the address that browsers connect to. It serves HTTPS on
// TCP and WebTransport on UDP.
type BrowserConfig struct {
	// Public configures the HTTP server. Its endpoint must have been created with a
	// BrowserCertificate.
	Public PublicConfig
	// AllowsOrigin reports whether the page that sent a request may open a session.
	AllowsOrigin func(*http.Request) bool
	// Serve handles a session, which is closed when Serve returns. ctx is canceled
	// when the session ends.
	Serve func(ctx context.Context, session *WebSession)
}

type webSessionKey struct{}

// ServeBrowsers starts the server for browsers.
//
// It cannot share an address with ServePublic. Ordinary HTTP/3 clients rely on a
// GOAWAY frame to learn that a node is draining, and a WebTransport server never sends
// one.
//
// The server does not advertise HTTP/3, so a browser's ordinary requests stay on TCP
// and keep working if UDP fails.
func ServeBrowsers(cfg BrowserConfig) (*Public, error) {
	if cfg.Public.Endpoint == nil || cfg.Public.Handler == nil || cfg.AllowsOrigin == nil || cfg.Serve == nil {
		return nil, errors.New("serve browsers: Endpoint, Handler, AllowsOrigin and Serve are required")
	}
	p := newPublic(cfg.Public)
	server := &webtransport.Server{
		H3: p.h3, CheckOrigin: cfg.AllowsOrigin,
		// Safari rejects a server that omits any of these limits (webtransport-go
		// issue 355).
		Config: &webtransport.Config{MaxIncomingStreams: 4, MaxIncomingUniStreams: 1, MaxIncomingData: 1 << 20},
	}
	p.h3.IdleTimeout = p.cfg.HeaderTimeout // close connections that open no session
	b := &browsers{public: p, server: server, serve: cfg.Serve}
	p.h3.Handler = b
	p.h3.ConnContext = func(ctx context.Context, conn *quic.Conn) context.Context {
		s, _ := b.sessions.Load(conn)
		return context.WithValue(ctx, webSessionKey{}, s)
	}
	p.start(b.serveConn, p.limit(cfg.Public.Handler))
	return p, nil
}

// browsers serves the UDP side of the browser address.
type browsers struct {
	public   *Public
	server   *webtransport.Server
	serve    func(context.Context, *WebSession)
	sessions sync.Map // *WebSession by *quic.Conn
}

// serveConn returns when a connection and its session are over.
func (b *browsers) serveConn(conn *quic.Conn) error {
	if !b.public.admitWeb() {
		return http.ErrServerClosed
	}
	defer b.public.web.Done()
	s := &WebSession{conn: conn}
	b.sessions.Store(conn, s)
	defer b.sessions.Delete(conn)
	defer s.served.Wait()
	return b.server.ServeQUICConn(conn)
}

// ServeHTTP upgrades a request to a WebTransport session.
func (b *browsers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != WebTransportPath {
		http.Error(w, "UDP serves only WebTransport here, at "+WebTransportPath, http.StatusNotFound)
		return
	}
	s := r.Context().Value(webSessionKey{}).(*WebSession)
	if s.asked.Swap(true) {
		http.Error(w, "a session needs a connection of its own", http.StatusTooManyRequests)
		return
	}
	var err error
	if s.session, err = b.server.Upgrade(w, r); err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	// Use a new goroutine, so that an idle session retains neither the request nor
	// this deep stack.
	s.served.Go(func() {
		defer s.Close(codeDone, "")
		b.serve(s.session.Context(), s)
	})
}

// WebSession is a WebTransport session. Each session has its own connection.
type WebSession struct {
	session *webtransport.Session
	conn    *quic.Conn
	asked   atomic.Bool
	served  sync.WaitGroup
}

// AcceptStream waits for the browser's next stream.
func (s *WebSession) AcceptStream(ctx context.Context) (*WebStream, error) {
	stream, err := s.session.AcceptStream(ctx)
	if err != nil {
		return nil, fmt.Errorf("accept a stream: %w", err)
	}
	return &WebStream{stream}, nil
}

// RemoteAddr is where the browser's packets come from.
func (s *WebSession) RemoteAddr() net.Addr { return s.conn.RemoteAddr() }

// Close closes the connection without waiting for the browser. It sends the reason but
// ignores the code, because HTTP/3 defines its own codes.
func (s *WebSession) Close(_ uint64, reason string) {
	_ = s.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), reason)
}

// WebStream is a stream of a WebSession.
type WebStream struct{ webStream }

// webStream is an unexported alias, so that embedding it in WebStream does not export
// a field of webtransport-go's type.
type webStream = *webtransport.Stream

// CloseWrite closes the send side. It must not be called concurrently with Write.
func (s *WebStream) CloseWrite() error { return s.Close() }

// Abort ends both directions at once.
func (s *WebStream) Abort(code uint64) {
	s.CancelRead(webtransport.StreamErrorCode(code))
	s.CancelWrite(webtransport.StreamErrorCode(code))
}
