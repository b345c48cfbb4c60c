package transport

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// errUDPSilent cancels a request whose connection has stopped receiving packets.
var errUDPSilent = errors.New("no packet received from the node over UDP, not even an acknowledgement")

// watch returns a request context that is canceled if the connection receives no
// packet within QUICWait + 4*RTT. A slow handler does not trigger this, because a live
// server acknowledges packets within 25 ms. Call heard() when the response arrives,
// and end() after reading its body.
func (c *HTTPClient) watch(ctx context.Context, slot *h3Slot) (_ context.Context, heard func() bool, end context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	before := slot.conn.ConnectionStats()
	timer := time.AfterFunc(c.cfg.QUICWait+4*slot.conn.smoothedRTT(), func() {
		if slot.conn.ConnectionStats().PacketsReceived == before.PacketsReceived {
			cancel(errUDPSilent)
		}
	})
	return ctx, timer.Stop, func() {
		timer.Stop()
		cancel(nil)
	}
}

// queueTimes is how much longer than over TCP a busy node may take over UDP, where all players
// share one socket.
const queueTimes = 4

// patientQUICWait replaces HTTPConfig.QUICWait in the probes of a client whose UDP is known to work.
const patientQUICWait = 3 * time.Second

// tcpDelay returns how much longer a probe waits for a slow dial before it tries TCP.
func (c *HTTPClient) tcpDelay(dial *h3Slot) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !dial.forLink || !c.udpWorks {
		return 0
	}
	return patientQUICWait - time.Since(dial.sent)
}

// pingWait, plus a round trip, is how long a node may take to respond to a ping.
const pingWait = 300 * time.Millisecond

// UDPBlocked reports whether a node responds over TCP while a Link to it, or the dial of one,
// stays silent. A node that is down or busy is silent or slow over both. The check opens a
// connection, so use it only after a long silence.
func (c *HTTPClient) UDPBlocked(ctx context.Context, addr string) bool {
	if link := c.openLink(addr); link != nil {
		rtt := link.conn.minRTT()
		took, err := c.knock(ctx, addr, rtt)
		if err != nil {
			return false
		}
		pinging, cancel := context.WithTimeout(ctx, pingWait+rtt+queueTimes*max(took-rtt, 0))
		defer cancel()
		_, err = link.ping(pinging)
		return err != nil && link.open() && ctx.Err() == nil
	}
	c.mu.Lock()
	dial := c.host(addr).spare
	c.mu.Unlock()
	switch {
	case c.UsesTCP(addr):
		return true
	case dial == nil:
		_, _, err := c.probeTCP(ctx, addr)
		return err == nil
	}
	if dial.turn != nil {
		select {
		case <-dial.turn: // time in this process's own queue is not the node's silence
		case <-ctx.Done():
			return false
		}
	}
	if !c.gone.since(addr, dial.began) && !wait.For(ctx, c.cfg.QUICWait-time.Since(dial.sent)) || dial.answered() {
		return false
	}
	probe := c.startTCPProbe(addr, dial)
	select {
	case <-probe.done:
		return probe.err == nil && !dial.answered()
	case <-ctx.Done():
		return false
	}
}

// knock times how soon a node's process reacts over TCP, not counting the dial. It sends an
// invalid TLS record, which the node rejects without the cost of a handshake.
func (c *HTTPClient) knock(ctx context.Context, addr string, rtt time.Duration) (time.Duration, error) {
	// Even a busy node's kernel accepts at once, and a lost node must not delay the checks of others.
	dialing, cancel := context.WithTimeout(ctx, 2*(pingWait+rtt))
	defer cancel()
	conn, err := c.dialTCP(dialing, "tcp", addr)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }() // nothing is left to send
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	start, record := time.Now(), make([]byte, 5)
	if _, err := conn.Write(record); err != nil {
		return 0, err
	}
	_, _ = conn.Read(record) // the node sends an alert or closes the connection
	return time.Since(start), ctx.Err()
}

// muted discards a silent connection and switches the host to TCP, because a firewall
// may have started to drop UDP. QUIC is retried in the background.
func (c *HTTPClient) muted(host string, slot *h3Slot) {
	c.discard(host, slot)
	c.Muted(host)
}

// throughUDP ends a host's TCP fallback after a successful QUIC handshake for any
// protocol.
func (c *HTTPClient) throughUDP(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.udpWorks = true
	if known := c.hosts[host]; known != nil {
		known.tcpUntil = time.Time{}
	}
}

// Muted tells the client that a Link to host (host:port) has gone silent. Unless an
// HTTP/3 connection is open, the next requests use TCP.
func (c *HTTPClient) Muted(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.udpWorks = false
	known := c.host(host)
	if known.tcpUntil.IsZero() && !known.slot.open() {
		known.tcpUntil = c.cfg.Now()
	}
}
