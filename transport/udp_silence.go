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
