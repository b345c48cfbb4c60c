package transport

import (
	"context"
	"errors"
	"time"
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
	timer := time.AfterFunc(c.cfg.QUICWait+4*before.SmoothedRTT, func() {
		if slot.conn.ConnectionStats().PacketsReceived == before.PacketsReceived {
			cancel(errUDPSilent)
		}
	})
	return ctx, timer.Stop, func() {
		timer.Stop()
		cancel(nil)
	}
}

// pingWait, plus two round trips, is how long an idle node may take to respond to a ping.
const pingWait = 100 * time.Millisecond

// UDPBlocked reports whether a node responds over TCP while a Link to it, or the dial of one,
// stays silent. A node that is down or busy is silent or slow over both. The check costs a
// handshake, so use it only after a long silence.
func (c *HTTPClient) UDPBlocked(ctx context.Context, addr string) bool {
	if link := c.openLink(addr); link != nil {
		rtt, queued, err := c.probeTCP(ctx, addr)
		if err != nil {
			return false
		}
		pinging, cancel := context.WithTimeout(ctx, pingWait+2*rtt+queued)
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
	probe := c.startTCPProbe(addr, dial)
	select {
	case <-probe.done:
		return probe.err == nil && !dial.established()
	case <-ctx.Done():
		return false
	}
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
	if known := c.hosts[host]; known != nil {
		known.tcpUntil = time.Time{}
	}
}

// Muted tells the client that a Link to host (host:port) has gone silent. Unless an
// HTTP/3 connection is open, the next requests use TCP.
func (c *HTTPClient) Muted(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.host(host)
	if known.tcpUntil.IsZero() && !known.slot.open() {
		known.tcpUntil = c.cfg.Now()
	}
}
