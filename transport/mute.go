package transport

import (
	"context"
	"errors"
	"time"
)

// errMute ends a request on a connection on which nothing is heard any more.
var errMute = errors.New("nothing is heard of the node over UDP, not even an acknowledgement")

// watch ends a request's context when nothing has come on its connection for QUICWait and
// four round trips more: QUIC acknowledges a request within 25 ms of its arrival. The
// caller ends the watch with the first function when there is a response, and the context
// with the second when that is read.
func (c *HTTPClient) watch(ctx context.Context, slot *h3Slot) (_ context.Context, heard func() bool, end context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	before := slot.conn.ConnectionStats()
	timer := time.AfterFunc(c.cfg.QUICWait+4*before.SmoothedRTT, func() {
		if slot.conn.ConnectionStats().PacketsReceived == before.PacketsReceived {
			cancel(errMute)
		}
	})
	return ctx, timer.Stop, func() {
		timer.Stop()
		cancel(nil)
	}
}

// muted has the next requests to a host go over TCP at once, while QUIC is tried beside
// them: a firewall may have begun to drop UDP.
func (c *HTTPClient) muted(host string, slot *h3Slot) {
	c.discard(host, slot)
	c.Muted(host)
}

// throughUDP takes in that a handshake got to a host, for whatever protocol.
func (c *HTTPClient) throughUDP(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.hosts[host]; known != nil {
		known.tcpUntil = time.Time{}
	}
}

// Muted is told of a host (host:port) of which nothing is heard on a link.
func (c *HTTPClient) Muted(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.host(host)
	if known.tcpUntil.IsZero() && !known.slot.open() {
		known.tcpUntil = c.cfg.Now()
	}
}
