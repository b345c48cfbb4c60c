package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

// HTTPConfig describes a client of nodes' public addresses.
type HTTPConfig struct {
	// Roots are the CAs that verify the nodes. If nil, the system roots are used.
	Roots *x509.CertPool
	// PacketConn opens the client's UDP socket. If nil, an ephemeral port is used.
	PacketConn func() (net.PacketConn, error)
	// DialTCP dials for the TCP fallback. If nil, a net.Dialer is used.
	DialTCP func(ctx context.Context, network, addr string) (net.Conn, error)
	// LookupHost resolves host names. If nil, the system's resolver is used.
	LookupHost func(ctx context.Context, host string) ([]netip.Addr, error)
	// QUICWait is how long a request waits for a QUIC handshake before it goes
	// over TCP. The default is 300 ms.
	QUICWait time.Duration
	// TCPFor is how long the client uses TCP for a host that responded over TCP but
	// not over QUIC. After that it tries QUIC again in the background. The default is
	// 10 min.
	TCPFor time.Duration
	// IdleTimeout is how long a server may be silent before its connection and
	// requests fail. The default is 1 s over HTTP/3 and 8 s over TCP. KeepAlive is the
	// ping interval of HTTP/3, and defaults to a quarter of IdleTimeout.
	IdleTimeout, KeepAlive time.Duration
	// UnusedTimeout closes connections without requests. The default is 30 s. See also Link.Relieve.
	UnusedTimeout time.Duration
	// Now is the clock. If nil, time.Now is used.
	Now func() time.Time
}

func (cfg *HTTPConfig) setDefaults() {
	if cfg.DialTCP == nil {
		cfg.DialTCP = (&net.Dialer{Timeout: cfg.tcpTimeout()}).DialContext
	}
	setDefault(&cfg.QUICWait, 300*time.Millisecond)
	setDefault(&cfg.TCPFor, 10*time.Minute)
	setDefault(&cfg.IdleTimeout, time.Second)
	setDefault(&cfg.KeepAlive, cfg.IdleTimeout/4)
	setDefault(&cfg.UnusedTimeout, 30*time.Second)
	if cfg.PacketConn == nil {
		cfg.PacketConn = func() (net.PacketConn, error) { return ListenUDP(":0") }
	}
	if cfg.LookupHost == nil {
		cfg.LookupHost = lookupHost
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
}

// tcpTimeout is long by default, because nothing is left to fall back to. Replacing a slow connection
// would only give a busy node another handshake.
func (cfg *HTTPConfig) tcpTimeout() time.Duration {
	return cmp.Or(cfg.IdleTimeout, publicHandshakeTimeout)
}

// HTTPError is a request that got no response.
type HTTPError struct {
	// Sent is false if no part of the request was sent, so the server cannot have seen
	// it. If Sent is true, the outcome is unknown.
	Sent bool
	Err  error
}

func (e *HTTPError) Error() string {
	if e.Sent {
		return "sent, outcome unknown: " + e.Err.Error()
	}
	return "not sent: " + e.Err.Error()
}

func (e *HTTPError) Unwrap() error { return e.Err }

// HTTPClient is an http.RoundTripper for https URLs that speaks HTTP/3 and
// falls back to HTTPS/2 where UDP does not get through. Its errors are
// *HTTPError. The mutex guards the fields below it.
type HTTPClient struct {
	cfg    HTTPConfig
	dialer dialer
	quic   *quic.Transport
	h3     *http3.Transport // creates HTTP/3 connections; its pool is not used
	tcp    *http.Transport
	gone   *exitEvidence
	// onGone is the callback set by OnGone.
	onGone atomic.Pointer[func(host string)]

	quicDials, tcpDials atomic.Uint64

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // counts the dials in progress; do not add to it after Close

	mu    sync.Mutex
	hosts map[string]*publicHost
	// linkALPN is the protocol that probes negotiate. If empty, they use HTTP/3.
	linkALPN string
	// udpWorks is true from a response to a QUIC handshake until Muted.
	udpWorks bool
	closed   bool

	refusedLinks, refusedH3, refusedTCP refusals
}

// NewHTTPClient opens the client's socket.
func NewHTTPClient(cfg HTTPConfig) (*HTTPClient, error) {
	tcpTimeout := cfg.tcpTimeout()
	cfg.setDefaults()
	socket, err := cfg.PacketConn()
	if err != nil {
		return nil, fmt.Errorf("open HTTP client: %w", err)
	}
	conn := tolerant(socket, new(atomic.Uint64))
	c := &HTTPClient{
		cfg: cfg, dialer: dialer{lookup: cfg.LookupHost}, hosts: map[string]*publicHost{},
		quic: &quic.Transport{Conn: conn, ConnectionIDLength: 8},
		h3:   &http3.Transport{DisableCompression: true, MaxResponseHeaderBytes: 64 << 10},
	}
	c.gone = newExitEvidence(func(host string) {
		if tell := c.onGone.Load(); tell != nil {
			(*tell)(host)
		}
	})
	// If the OS cannot report ICMP errors, timeouts still detect a dead node.
	_ = reportRefusals(conn, c.gone.refused)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.tcp = &http.Transport{
		DialContext: c.dialTCP, ForceAttemptHTTP2: true, DisableCompression: true,
		TLSClientConfig:     &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: cfg.Roots, Time: cfg.Now},
		TLSHandshakeTimeout: tcpTimeout, IdleConnTimeout: cfg.UnusedTimeout,
		MaxResponseHeaderBytes: 64 << 10,
		// MaxConnsPerHost is not set: it has no useful effect with HTTP/2 and can make
		// requests hang (golang/go#34941). The pings detect a dead server, like QUIC's
		// keep-alives.
		HTTP2: &http.HTTP2Config{SendPingTimeout: tcpTimeout / 2, PingTimeout: tcpTimeout / 2},
	}
	return c, nil
}

// OnGone registers fn to be called whenever a packet to a host:port causes an ICMP
// "port unreachable". ICMP can be forged, so the caller should try another node as
// well, but keep waiting for pending responses. fn must not block.
func (c *HTTPClient) OnGone(fn func(host string)) { c.onGone.Store(&fn) }

// Handshakes returns how many connections the client has started, including probes and
// connections that failed.
func (c *HTTPClient) Handshakes() (overQUIC, overTCP uint64) {
	return c.quicDials.Load(), c.tcpDials.Load()
}

// RoundTrip implements http.RoundTripper. It retries a request only if it was
// definitely not sent.
func (c *HTTPClient) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme != "https" {
		closeBody(req)
		return nil, &HTTPError{Err: fmt.Errorf("scheme of %s is not https", req.URL)}
	}
	host := hostPort(req)
	var quicErr error
	// Try twice, because a pooled connection may turn out to be dead or draining only
	// when the request is sent.
	for range 2 {
		slot, err := c.slot(host, false)
		if err != nil {
			closeBody(req)
			return nil, &HTTPError{Err: err}
		}
		if slot == nil { // the host is in TCP fallback
			break
		}
		if quicErr = c.await(req.Context(), slot); quicErr != nil {
			c.release(slot)
			// The dial failed or was too slow, which can happen on a busy machine even
			// though QUIC works. Try an existing connection before falling back to
			// TCP.
			if slot = c.least(host); slot == nil {
				break
			}
		}
		resp, started, err := c.overQUIC(req, slot)
		if err == nil {
			return resp, nil
		}
		if started || req.Context().Err() != nil {
			closeBody(req)
			return nil, &HTTPError{Sent: started && !rejected(err), Err: err}
		}
		c.discard(host, slot)
		quicErr = err
	}
	if err := req.Context().Err(); err != nil {
		closeBody(req)
		return nil, &HTTPError{Err: errors.Join(err, quicErr)}
	}
	if refusalIn(quicErr) != nil { // the same limit applies to TCP
		closeBody(req)
		return nil, &HTTPError{Err: quicErr}
	}
	return c.overTCP(req, host, quicErr)
}

// overQUIC sends a request over HTTP/3. The request's reservation on the connection is
// released on failure, or when the response body is closed. The boolean result is
// false if nothing was sent, in which case the request body is still unread.
func (c *HTTPClient) overQUIC(req *http.Request, slot *h3Slot) (_ *http.Response, started bool, _ error) {
	var wrote atomic.Bool
	trace := &httptrace.ClientTrace{WroteHeaderField: func(string, []string) { wrote.Store(true) }}
	ctx, heard, end := c.watch(req.Context(), slot)
	resp, err := slot.client.RoundTrip(req.WithContext(httptrace.WithClientTrace(ctx, trace)))
	heard()
	if err != nil {
		if errors.Is(context.Cause(ctx), errUDPSilent) {
			err = errors.Join(errUDPSilent, err)
			c.muted(hostPort(req), slot)
		}
		end()
		c.release(slot)
		return nil, wrote.Load(), fmt.Errorf("HTTP/3 request to %s: %w", req.URL.Host, err)
	}
	resp.Body = &trackedBody{ReadCloser: resp.Body, done: func() {
		end()
		c.release(slot)
	}}
	resp.Request = req
	return resp, true, nil
}

// rejected reports whether the server rejected the request without processing it.
func rejected(err error) bool {
	var h3 *http3.Error
	return errors.As(err, &h3) && h3.Remote && h3.ErrorCode == http3.ErrCodeRequestRejected
}

func (c *HTTPClient) overTCP(req *http.Request, host string, quicErr error) (*http.Response, error) {
	var got, slow atomic.Bool
	start := time.Now()
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
		got.Store(true)
		slow.Store(time.Since(start) > c.cfg.IdleTimeout/2)
	}}
	resp, err := c.tcp.RoundTrip(req.WithContext(httptrace.WithClientTrace(req.Context(), trace)))
	if c.refusedOverTCP(host, err) {
		if quicErr != nil {
			c.answeredOverTCP(host)
		}
		return nil, &HTTPError{Sent: got.Load(), Err: fmt.Errorf("connect to %s: %w", host, refusalIn(err))}
	}
	if err != nil {
		c.failedOverTCP(host)
		return nil, &HTTPError{Sent: got.Load(), Err: errors.Join(fmt.Errorf("HTTPS request to %s: %w", req.URL.Host, err), quicErr)}
	}
	resp.Request = req
	// A node that is slow over TCP too is busy, so the next request tries QUIC again.
	if quicErr != nil && !slow.Load() {
		c.answeredOverTCP(host)
	}
	return resp, nil
}

// dialTCP dials a TCP connection and arranges for HTTPClient.Close to close it. The
// connection could otherwise leak, because net/http may finish a dial after the client
// has been closed.
func (c *HTTPClient) dialTCP(ctx context.Context, network, addr string) (net.Conn, error) {
	c.mu.Lock()
	err := c.refusedTCP.check(addr)
	c.mu.Unlock()
	if err != nil {
		return nil, err
	}
	c.tcpDials.Add(1)
	conn, err := c.cfg.DialTCP(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return &ownedConn{Conn: conn, forget: context.AfterFunc(c.ctx, func() { _ = conn.Close() })}, nil
}

type ownedConn struct {
	net.Conn
	forget func() bool
}

func (c *ownedConn) Close() error {
	c.forget()
	return c.Conn.Close()
}

// CloseIdleConnections closes idle TCP connections. Idle QUIC connections close by
// themselves after UnusedTimeout. http.Client calls this method.
func (c *HTTPClient) CloseIdleConnections() { c.tcp.CloseIdleConnections() }

// Close closes all connections, even if they have requests in flight.
func (c *HTTPClient) Close() error {
	c.mu.Lock()
	c.closed = true
	var slots []*h3Slot
	for _, known := range c.hosts {
		slots = append(slots, known.full...)
		for _, slot := range []*h3Slot{known.slot, known.spare} {
			if slot != nil {
				slots = append(slots, slot)
			}
		}
	}
	c.mu.Unlock()
	c.cancel()
	c.work.Wait()
	for _, slot := range slots {
		if slot.err == nil {
			_ = slot.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "client is closing")
		}
	}
	c.tcp.CloseIdleConnections()
	if err := errors.Join(c.quic.Close(), c.quic.Conn.Close()); err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close HTTP client: %w", err)
	}
	return nil
}

// trackedBody calls done once when the response body is closed.
type trackedBody struct {
	io.ReadCloser
	once sync.Once
	done func()
}

func (b *trackedBody) Close() error {
	err := b.ReadCloser.Close()
	b.once.Do(b.done)
	return err
}

func closeBody(req *http.Request) {
	if req.Body != nil {
		_ = req.Body.Close()
	}
}

func hostPort(req *http.Request) string {
	port := req.URL.Port()
	if port == "" {
		port = "443"
	}
	return net.JoinHostPort(req.URL.Hostname(), port)
}
