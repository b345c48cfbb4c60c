package transport

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
)

// Error codes sent to the peer when a connection or stream is closed.
const (
	codeDone      = 0 // nothing wrong
	codeClosing   = 1 // endpoint is shutting down
	codeNoHandler = 2 // protocol or raft group not served here
	codeUntrusted = 3 // certificate no longer trusted
	codeExpired   = 4 // certificate expired
	codeOverload  = 5 // a queue is full
	codeRevoked   = 6 // certificate is revoked

	codeNotAdmitted   = 7 // the process may try again
	codeRunsElsewhere = 8 // see ErrRunsElsewhere
	codeSuperseded    = 9 // see ErrSuperseded
)

// meshVersion is the byte a server sends once it has accepted a peer.
const meshVersion = 1

// featureRaft2 follows meshVersion. v0.8.0 reads it before it sends compressed streams and pieces.
const featureRaft2 = 1

// MaxDatagramBytes is the largest datagram payload that fits every path that supports
// QUIC. quic-go may silently drop a larger one (quic-go issue 4983).
const MaxDatagramBytes = 1150

// Conn is a connection to a verified peer. Only the side that dialed opens streams.
// Only writes, distance and the atomic fields change after creation.
type Conn struct {
	endpoint  *Endpoint
	quic      *quic.Conn
	alpn      string
	peer      Identity
	peerCerts []*x509.Certificate
	usage     x509.ExtKeyUsage
	expiry    *time.Timer // closes the connection when the peer's certificate expires
	closeOnce sync.Once
	writes    sharedWrites // used by Raft's streams
	distance  distance

	openedStreams, closedStreams atomic.Uint64

	// established is set once both ends have accepted a mesh connection. provenCerts
	// supersedes peerCerts if the peer has changed its key since the handshake.
	established atomic.Bool
	provenCerts atomic.Pointer[[]*x509.Certificate]
}

// newConn registers a connection whose handshake is complete. It fails if the endpoint
// is closing or the peer's certificate does not verify.
func (e *Endpoint) newConn(qc *quic.Conn, usage x509.ExtKeyUsage) (*Conn, error) {
	state := qc.ConnectionState().TLS
	c := &Conn{
		endpoint: e, quic: qc, alpn: state.NegotiatedProtocol,
		peerCerts: state.PeerCertificates, usage: usage,
	}
	creds := e.credentials.Load()
	verify := func() (err error) {
		if isMesh(c.alpn) {
			c.peer, err = creds.verify(creds.current(c.peerCerts), usage, e.cfg.Now())
		}
		return err
	}
	if err := verify(); err != nil {
		return nil, err
	}
	if e.cfg.Policy != nil && isMesh(c.alpn) {
		e.cfg.Policy.Verified(c.peer, c.peerCerts[0])
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, ErrClosed
	}
	// If the credentials changed since the check above, verify the peer again.
	// SetCredentials rechecks only registered connections, so it may have missed this
	// connection.
	if now := e.credentials.Load(); now != creds {
		creds = now
		if err := verify(); err != nil {
			return nil, err
		}
	}
	e.conns.Add(c)
	e.traffic.track(c)
	if usage == x509.ExtKeyUsageClientAuth && c.peer.Role == RoleNode {
		e.inbound.Add(c)
	}
	if len(c.peerCerts) > 0 {
		c.expiry = time.AfterFunc(c.lifeLeft(), c.expire)
	}
	// Unregister the connection even if it ends without a call to Close.
	context.AfterFunc(qc.Context(), func() { c.forget() })
	return c, nil
}

// dialed reports whether this side opened the connection.
func (c *Conn) dialed() bool { return c.usage == x509.ExtKeyUsageServerAuth }

func (c *Conn) lifeLeft() time.Duration {
	return c.endpoint.credentials.Load().current(c.certificates())[0].NotAfter.Sub(c.endpoint.cfg.Now())
}

// expire runs when the peer's certificate is due to expire. It closes the connection,
// or restarts the timer if the certificate has been renewed.
func (c *Conn) expire() {
	left := c.lifeLeft()
	if left <= 0 {
		c.Close(codeExpired, "certificate expired")
		return
	}
	c.endpoint.mu.Lock()
	defer c.endpoint.mu.Unlock()
	if c.quic.Context().Err() == nil {
		c.expiry.Reset(left)
	}
}

func (c *Conn) forget() {
	c.endpoint.mu.Lock()
	defer c.endpoint.mu.Unlock()
	c.endpoint.conns.Remove(c)
	c.endpoint.inbound.Remove(c)
	if c.expiry != nil {
		c.expiry.Stop()
	}
}

// sayAccepted tells the dialer that its certificate was verified.
func (c *Conn) sayAccepted() error {
	stream, err := c.quic.OpenUniStream()
	if err != nil {
		return fmt.Errorf("accept connection of %s: %w", c.peer, err)
	}
	if _, err := stream.Write(c.endpoint.admission.Load().self().appendTo([]byte{meshVersion, featureRaft2})); err != nil {
		return fmt.Errorf("accept connection of %s: %w", c.peer, err)
	}
	// The dialer cancels the stream as soon as it has read the bytes, so Close may fail
	// harmlessly.
	_ = stream.Close()
	return nil
}

func awaitAccepted(ctx context.Context, qc *quic.Conn) (process processInfo, err error) {
	stream, err := qc.AcceptUniStream(ctx)
	if err != nil {
		return process, err
	}
	if deadline, ok := ctx.Deadline(); ok {
		_ = stream.SetReadDeadline(deadline)
	}
	var greeting [2]byte
	if n, err := io.ReadFull(stream, greeting[:]); n == 0 {
		return process, fmt.Errorf("read mesh version: %w", err)
	}
	if greeting[0] != meshVersion {
		return process, fmt.Errorf("peer speaks mesh version %d, this process %d", greeting[0], meshVersion)
	}
	process, err = readProcessInfo(stream)
	stream.CancelRead(codeDone)
	return process, err
}

// OpenStream opens a stream to the peer. It blocks while the peer's stream limit is
// reached.
func (c *Conn) OpenStream(ctx context.Context) (*Stream, error) {
	stream, err := c.quic.OpenStreamSync(ctx)
	if err != nil {
		return nil, fmt.Errorf("open stream to %s: %w", c.peer, err)
	}
	return newStream(c, stream), nil
}

// AcceptStream waits for the next stream the peer opened.
func (c *Conn) AcceptStream(ctx context.Context) (*Stream, error) {
	stream, err := c.quic.AcceptStream(ctx)
	if err != nil {
		return nil, fmt.Errorf("accept stream of %s: %w", c.peer, err)
	}
	return newStream(c, stream), nil
}

// serveStreams calls serve in a new goroutine for each stream that the peer opens. It
// returns once the connection or ctx has ended and all those calls have returned.
func (c *Conn) serveStreams(ctx context.Context, serve func(*Stream)) {
	var work sync.WaitGroup
	defer work.Wait()
	for {
		stream, err := c.AcceptStream(ctx)
		if err != nil {
			return
		}
		work.Go(func() { serve(stream) })
	}
}

// SendDatagram sends up to MaxDatagramBytes unreliably. It may block on the congestion
// window until the connection ends, because quic-go takes no context here (quic-go
// issue 4505).
func (c *Conn) SendDatagram(data []byte) error {
	if err := c.quic.SendDatagram(data); err != nil {
		return fmt.Errorf("send datagram to %s: %w", c.peer, err)
	}
	return nil
}

// ReceiveDatagram waits for the next datagram of the peer.
func (c *Conn) ReceiveDatagram(ctx context.Context) ([]byte, error) {
	data, err := c.quic.ReceiveDatagram(ctx)
	if err != nil {
		return nil, fmt.Errorf("receive datagram of %s: %w", c.peer, err)
	}
	return data, nil
}

// Peer returns the peer's verified identity, which is zero for a player.
func (c *Conn) Peer() Identity { return c.peer }

// RemoteAddr is where the peer's packets come from.
func (c *Conn) RemoteAddr() net.Addr { return c.quic.RemoteAddr() }

func (c *Conn) remote() netip.AddrPort {
	addr, _ := netip.ParseAddrPort(c.RemoteAddr().String()) // the socket is UDP
	return addr
}

// RTT returns the smaller of the smoothed and the latest round-trip time. The smoothed
// value alone would stay inflated for a long time after a peer had stalled for
// seconds.
func (c *Conn) RTT() time.Duration {
	s := c.quic.ConnectionStats()
	return min(s.SmoothedRTT, s.LatestRTT)
}

// hasRTT is false while quic-go still reports its default instead of a measured round trip.
func (c *Conn) hasRTT() bool { return hasRTT(c.quic.ConnectionStats()) }

// ConnStats holds the statistics of a connection since it was opened.
type ConnStats struct {
	MinRTT, SmoothedRTT      time.Duration
	PacketsSent, PacketsLost uint64
}

// Stats returns the connection's statistics.
func (c *Conn) Stats() ConnStats {
	s := c.quic.ConnectionStats()
	return ConnStats{
		MinRTT: s.MinRTT, SmoothedRTT: s.SmoothedRTT,
		PacketsSent: s.PacketsSent, PacketsLost: s.PacketsLost,
	}
}

// Done is closed when the connection is over, for whatever reason.
func (c *Conn) Done() <-chan struct{} { return c.quic.Context().Done() }

// Err returns the reason why the connection closed, or nil while it is open.
func (c *Conn) Err() error { return context.Cause(c.quic.Context()) }

// Close closes the connection and sends code and reason to the peer.
func (c *Conn) Close(code uint64, reason string) {
	c.closeOnce.Do(func() {
		_ = c.quic.CloseWithError(quic.ApplicationErrorCode(code), reason)
	})
	c.forget()
}
