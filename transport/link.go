package transport

import (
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

// alertNoApplicationProtocol is TLS's alert for an ALPN nobody serves (RFC 7301).
const alertNoApplicationProtocol = 0x100 + 120

// Link is one connection of its own to a node's public address with one stream
// on it. Close may be called beside Read and Write and ends both.
type Link struct {
	conn   *quic.Conn
	stream *quic.Stream
	client *HTTPClient
	addr   string
}

// DialLink connects to host:port for a public protocol over the client's
// socket, verified like a request, and opens a stream. ErrNotServed tells a
// node that is there and lacks the protocol from one that is not.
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
		return nil, fmt.Errorf("open stream to %s: %w", addr, err)
	}
	return &Link{conn: conn, stream: stream, client: c, addr: addr}, nil
}

func (c *HTTPClient) linkConn(ctx context.Context, addr, alpn string) (*quic.Conn, error) {
	if spare := c.takeSpare(ctx, addr, alpn); spare != nil {
		return spare.conn, spare.err
	}
	return c.dialQUIC(ctx, addr, alpn, linkConfig())
}

// linkConfig is for connections that are open for hours and mostly idle. Their users find
// a dead node by the time of their requests, and a restarted one resets the connection.
// A handshake that is given up early is begun anew, and costs a busy node twice.
func linkConfig() *quic.Config {
	return &quic.Config{
		HandshakeIdleTimeout: 8 * time.Second, MaxIdleTimeout: time.Minute, KeepAlivePeriod: 25 * time.Second, MaxIncomingStreams: -1,
	}
}

func (c *HTTPClient) dialQUIC(ctx context.Context, host, alpn string, cfg *quic.Config) (*quic.Conn, error) {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", host, err)
	}
	udp, err := resolveUDP(ctx, c.cfg.LookupHost, host)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", host, err)
	}
	c.gone.name(udp.AddrPort(), host) // before the dial: it may be what finds out
	conn, err := c.quic.Dial(ctx, udp,
		&tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{alpn}, ServerName: name, RootCAs: c.cfg.Roots, Time: c.cfg.Now},
		cfg)
	var alert *quic.TransportError
	if errors.As(err, &alert) && alert.ErrorCode == alertNoApplicationProtocol {
		return nil, fmt.Errorf("connect to %s for %s: %w: %w", host, alpn, ErrNotServed, err)
	}
	if err != nil {
		return nil, fmt.Errorf("connect to %s over QUIC: %w", host, explain(err))
	}
	c.throughUDP(host)
	return conn, nil
}

func (l *Link) Read(p []byte) (int, error)  { return l.stream.Read(p) }
func (l *Link) Write(p []byte) (int, error) { return l.stream.Write(p) }

// SetReadDeadline bounds Read, also one under way.
func (l *Link) SetReadDeadline(t time.Time) error { return l.stream.SetReadDeadline(t) }

// SetWriteDeadline bounds Write, also one under way.
func (l *Link) SetWriteDeadline(t time.Time) error { return l.stream.SetWriteDeadline(t) }

// CloseWrite ends the send side after what was written. It must not be called
// beside a Write.
func (l *Link) CloseWrite() error { return l.stream.Close() }

// Close ends the connection and tells the node.
func (l *Link) Close(code uint64, reason string) {
	_ = l.conn.CloseWithError(quic.ApplicationErrorCode(code), reason)
}

// Relieve says that the link carries the calls now. The HTTP/3 connection to its node ends a
// second after its last answer, unless another request comes.
func (l *Link) Relieve() { l.client.relieve(l.addr) }

// Received counts the packets that came, those without data included: a node that is
// there acknowledges what it is sent even where it has no answer yet.
func (l *Link) Received() uint64 { return l.conn.ConnectionStats().PacketsReceived }

// RTT is the smoothed round-trip time.
func (l *Link) RTT() time.Duration { return l.conn.ConnectionStats().SmoothedRTT }
