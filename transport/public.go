package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/edgereel/edgereel/transport/connlimit"
	"github.com/edgereel/edgereel/transport/internal/opened"
)

// PublicConfig configures the server for players and operators.
type PublicConfig struct {
	// Endpoint serves HTTP/3; it must accept ALPNH3. Its owner closes it.
	Endpoint *Endpoint
	// Listener accepts TCP connections for HTTP/2 and HTTP/1.1 over TLS. It should use
	// the endpoint's port number if possible. If it is nil, only HTTP/3 is served.
	// Shutdown closes it.
	Listener net.Listener
	Handler  http.Handler
	// MaxBodyBytes limits the size of a request body. Reading past it fails with
	// *http.MaxBytesError. The default is 1 MiB.
	MaxBodyBytes int64
	// MaxHeaderBytes limits the size of a request header. The default is 32 KiB.
	MaxHeaderBytes int
	// HeaderTimeout limits the time to read a request header. The default is 5 s.
	HeaderTimeout time.Duration
	// BodyTimeout limits the time to read a request body. The default is 30 s, and a
	// negative value disables it.
	BodyTimeout time.Duration
	// IdleTimeout closes a connection without requests. The default is 2 min.
	IdleTimeout time.Duration
	// AltSvcPort is the HTTP/3 port advertised to TCP clients. The default is the
	// endpoint's port.
	AltSvcPort int
	// Connections, if set, limits the TCP and HTTP/3 connections.
	Connections ConnectionLimit
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

func (cfg *PublicConfig) setDefaults() {
	setDefault(&cfg.MaxBodyBytes, 1<<20)
	setDefault(&cfg.MaxHeaderBytes, 32<<10)
	setDefault(&cfg.HeaderTimeout, 5*time.Second)
	setDefault(&cfg.BodyTimeout, 30*time.Second)
	setDefault(&cfg.IdleTimeout, 2*time.Minute)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if addr, ok := cfg.Endpoint.Addr().(*net.UDPAddr); ok {
		setDefault(&cfg.AltSvcPort, addr.Port)
	}
}

// Public serves one handler over HTTP/3 and HTTP/2. The mutex guards conns and closing.
type Public struct {
	cfg  PublicConfig
	h3   *http3.Server
	tcp  *http.Server // nil without a listener
	done chan struct{}
	err  error // why TCP serving stopped; set before done is closed
	// slots holds a *connlimit.Slot for each *quic.Conn.
	slots sync.Map

	mu      sync.Mutex
	conns   opened.Set[*Conn]
	closing bool
	// web counts WebTransport connections, which h3.Shutdown neither rejects nor waits
	// for.
	web sync.WaitGroup
}

// ServePublic starts the server for players and operators. It does not request client
// certificates, because the handler authenticates callers by their access tokens.
// HTTP/3 is served only while [Endpoint.Run] is running.
func ServePublic(cfg PublicConfig) (*Public, error) {
	if cfg.Endpoint == nil || cfg.Handler == nil {
		return nil, errors.New("serve public address: Endpoint and Handler are required")
	}
	p := newPublic(cfg)
	p.h3.Handler = p.limit(cfg.Handler)
	p.h3.ConnContext = func(ctx context.Context, conn *quic.Conn) context.Context {
		slot, _ := p.slots.Load(conn)
		return connlimit.WithSlot(ctx, slot.(*connlimit.Slot))
	}
	p.start(p.h3.ServeQUICConn, p.announce(p.h3.Handler))
	return p, nil
}

func newPublic(cfg PublicConfig) *Public {
	cfg.setDefaults()
	h3 := &http3.Server{MaxHeaderBytes: cfg.MaxHeaderBytes, ReadHeaderTimeout: cfg.HeaderTimeout, IdleTimeout: cfg.IdleTimeout}
	return &Public{cfg: cfg, h3: h3, done: make(chan struct{})}
}

func (p *Public) start(overQUIC func(*quic.Conn) error, overTCP http.Handler) {
	cfg := p.cfg
	cfg.Endpoint.RefuseEarly(ALPNH3, cfg.Connections)
	cfg.Endpoint.Handle(ALPNH3, func(_ context.Context, conn *Conn) { p.serveH3(conn, overQUIC) })
	if cfg.Listener == nil {
		close(p.done)
		return
	}
	if cfg.Connections != nil {
		cfg.Listener = limitedListener{cfg.Listener, cfg.Connections}
	}
	p.tcp = &http.Server{
		Handler: overTCP, ConnContext: withTCPSlot, MaxHeaderBytes: cfg.MaxHeaderBytes,
		ReadHeaderTimeout: cfg.HeaderTimeout, IdleTimeout: cfg.IdleTimeout,
		ErrorLog: slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelDebug),
		TLSConfig: &tls.Config{
			MinVersion: tls.VersionTLS13, Time: cfg.Endpoint.cfg.Now,
			GetCertificate: cfg.Endpoint.certificate,
			GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
				return nil, cfg.Endpoint.admitHandshake(hello, cfg.HeaderTimeout)
			},
		},
	}
	go func() {
		defer close(p.done)
		if err := p.tcp.ServeTLS(cfg.Listener, "", ""); !errors.Is(err, http.ErrServerClosed) {
			p.err = fmt.Errorf("serve HTTPS on %s: %w", cfg.Listener.Addr(), err)
			cfg.Logger.Error("serving HTTPS stopped", "error", p.err)
		}
	}()
}

func (p *Public) serveH3(conn *Conn, serve func(*quic.Conn) error) {
	slot, err := connlimit.Reserve(p.cfg.Connections, conn.RemoteAddr(), func() { conn.Close(uint64(http3.ErrCodeNoError), connlimit.Evicted) })
	if err != nil {
		conn.Close(uint64(http3.ErrCodeRequestRejected), err.Error())
		return
	}
	defer slot.Release()
	p.slots.Store(conn.quic, slot)
	defer p.slots.Delete(conn.quic)
	p.mu.Lock()
	p.conns.Add(conn)
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.conns.Remove(conn)
	}()
	err = serve(conn.quic)
	if errors.Is(err, http.ErrServerClosed) {
		// No request on this connection was read. The error code tells the client that
		// it can safely retry anything it has sent.
		conn.Close(uint64(http3.ErrCodeRequestRejected), "server is closing")
		return
	}
	if err != nil {
		p.cfg.Logger.Debug("HTTP/3 connection ended", "remote", conn.RemoteAddr().String(), "error", err)
	}
}

// admitWeb registers a WebTransport connection for Shutdown to wait for. It returns
// false if Shutdown has already begun.
func (p *Public) admitWeb() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closing {
		p.web.Add(1)
	}
	return !p.closing
}

// limit wraps a handler to limit the size of a request body and the time to read it, and to
// tell the connection limit about standbys.
func (p *Public) limit(next http.Handler) http.Handler {
	next = connlimit.FindStandbys(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 && p.cfg.BodyTimeout > 0 {
			// If deadlines are not supported, the server's other timeouts still apply.
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(p.cfg.BodyTimeout))
		}
		http.MaxBytesHandler(next, p.cfg.MaxBodyBytes).ServeHTTP(w, r)
	})
}

// announce adds an Alt-Svc header that advertises HTTP/3.
func (p *Public) announce(next http.Handler) http.Handler {
	value := fmt.Sprintf(`h3=":%d"; ma=86400`, p.cfg.AltSvcPort)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Alt-Svc", value)
		next.ServeHTTP(w, r)
	})
}

// Shutdown stops accepting requests and waits for running ones, which it aborts when
// ctx is done. HTTP/3 clients receive a GOAWAY.
func (p *Public) Shutdown(ctx context.Context) error {
	p.mu.Lock()
	p.closing = true
	p.mu.Unlock()
	stop := context.AfterFunc(ctx, func() { p.closeConns() })
	defer stop()
	var work sync.WaitGroup
	var errs [2]error
	work.Go(func() { errs[0] = p.h3.Shutdown(ctx) })
	if p.tcp != nil {
		work.Go(func() {
			if errs[1] = p.tcp.Shutdown(ctx); errs[1] != nil {
				_ = p.tcp.Close()
			}
		})
	}
	work.Wait()
	<-p.done
	p.closeConns()
	p.web.Wait()
	if err := errors.Join(append(errs[:], p.err)...); err != nil {
		return fmt.Errorf("shut down public address: %w", err)
	}
	return nil
}

// Close closes all connections immediately.
func (p *Public) Close() error {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := p.Shutdown(ctx); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

func (p *Public) closeConns() {
	p.mu.Lock()
	conns := p.conns.All()
	p.mu.Unlock()
	for _, conn := range conns {
		conn.Close(uint64(http3.ErrCodeNoError), "server is closing")
	}
}
