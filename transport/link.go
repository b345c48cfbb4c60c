package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/quic-go/quic-go"
)

// ErrNotServed is returned when a node answers but does not serve a protocol.
var ErrNotServed = errors.New("the node does not serve this protocol")

// alertNoApplicationProtocol is the QUIC error code for the TLS alert that a server
// sends if it supports none of the offered ALPN protocols (RFC 7301).
const alertNoApplicationProtocol = 0x100 + 120

// alertInternalError is the code with which a busy node refuses a handshake.
const alertInternalError = 0x100 + 80

// Link is a dedicated connection to a node's public address, with a single stream.
// Close may be called concurrently with Read and Write, and unblocks both.
type Link struct {
	conn   *timedConn
	stream *quic.Stream
	client *HTTPClient
	addr   string
}

// DialLink connects to host:port for a public protocol and opens a stream. It uses the
// same socket and certificate checks as a request. It returns ErrNotServed if the node
// is reachable but does not serve the protocol.
func (c *HTTPClient) DialLink(ctx context.Context, addr, alpn string) (*Link, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil, fmt.Errorf("dial %s: %w", addr, ErrClosed)
	}
	c.work.Add(1)
	c.mu.Unlock()
	defer c.work.Done()
	conn, err := c.linkConn(ctx, addr, alpn)
	if err != nil {
		return nil, err
	}
	stream, err := conn.OpenStreamSync(ctx)
	if err != nil {
		_ = conn.CloseWithError(codeDone, "")
		return nil, fmt.Errorf("open stream to %s: %w", addr, cmp.Or(refusalIn(err), err))
	}
	return &Link{conn: conn, stream: stream, client: c, addr: addr}, nil
}

func (c *HTTPClient) linkConn(ctx context.Context, addr, alpn string) (*timedConn, error) {
	if spare := c.takeSpare(ctx, addr, alpn); spare != nil {
		return spare.conn, spare.err
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("connect to %s: %w", addr, ctx.Err())
	}
	return c.dialQUIC(ctx, addr, alpn, linkConfig())
}

// linkConfig returns the settings for connections that stay open for hours and are
// mostly idle. The idle timeout can be long, because request timeouts detect a dead
// node and a restarted node resets the connection.
func linkConfig() *quic.Config {
	return &quic.Config{
		HandshakeIdleTimeout: publicHandshakeTimeout, MaxIdleTimeout: time.Minute, KeepAlivePeriod: 25 * time.Second, MaxIncomingStreams: -1,
	}
}

func (c *HTTPClient) dialQUIC(ctx context.Context, host, alpn string, cfg *quic.Config) (*timedConn, error) {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", host, err)
	}
	at, err := c.dialer.resolve(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", host, err)
	}
	c.gone.name(host, at...) // record the address first, so that an ICMP error caused by the dial can be attributed to the host
	secure := &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{alpn, alpnLimitAlerts}, ServerName: name, RootCAs: c.cfg.Roots, Time: c.cfg.Now}
	if alpn == ALPNPlay {
		c.mu.Lock()
		secure.ClientSessionCache = c.host(host).session
		c.mu.Unlock()
	}
	cfg, starts := withSmallPackets(cfg), make([]time.Time, len(at))
	conn, winner, err := c.dialer.race(ctx, host, at, func(ctx context.Context, i int, to net.Addr) (*quic.Conn, error) {
		c.quicDials.Add(1)
		starts[i] = time.Now()
		return c.quic.Dial(ctx, to, secure, cfg) // Dial sends no 0-RTT data, which could be replayed
	})
	var alert *quic.TransportError
	if errors.As(err, &alert) && alert.ErrorCode == alertNoApplicationProtocol {
		return nil, fmt.Errorf("connect to %s for %s: %w: %w", host, alpn, ErrNotServed, err)
	}
	if alpn == ALPNPlay && alert != nil && alert.Remote && alert.ErrorCode == alertInternalError {
		return nil, fmt.Errorf("connect to %s: %w", host, busyError{})
	}
	if err != nil {
		return nil, fmt.Errorf("connect to %s over QUIC: %w", host, cmp.Or(refusalIn(err), err))
	}
	c.gone.name(host, at[winner])
	c.throughUDP(host)
	return &timedConn{conn, max(time.Since(starts[winner]), 1)}, nil
}

func (l *Link) Read(p []byte) (int, error) {
	n, err := l.stream.Read(p)
	return n, cmp.Or(refusalIn(err), err)
}

func (l *Link) Write(p []byte) (int, error) {
	n, err := l.stream.Write(p)
	return n, cmp.Or(refusalIn(err), err)
}

// SetReadDeadline sets the deadline for pending and future Read calls.
func (l *Link) SetReadDeadline(t time.Time) error { return l.stream.SetReadDeadline(t) }

// SetWriteDeadline sets the deadline for pending and future Write calls.
func (l *Link) SetWriteDeadline(t time.Time) error { return l.stream.SetWriteDeadline(t) }

// CloseWrite closes the send side after the data already written. It must not be
// called concurrently with Write.
func (l *Link) CloseWrite() error { return l.stream.Close() }

// Close ends the connection and tells the node.
func (l *Link) Close(code uint64, reason string) {
	_ = l.conn.CloseWithError(quic.ApplicationErrorCode(code), reason)
}

// Relieve tells the client that this link now carries the calls to its node. The
// HTTP/3 connection to that node closes one second after its last response, unless
// another request uses it.
func (l *Link) Relieve() { l.client.relieve(l.addr) }

// Received returns the number of packets received, including bare acknowledgements. It
// therefore grows even while a live node is still working on a response.
func (l *Link) Received() uint64 { return l.conn.ConnectionStats().PacketsReceived }

// MinRTT returns the shortest round-trip time so far, which queueing has affected least.
func (l *Link) MinRTT() time.Duration { return l.conn.minRTT() }

// RTT returns the smoothed round-trip time.
func (l *Link) RTT() time.Duration { return l.conn.smoothedRTT() }
