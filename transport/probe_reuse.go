package transport

import (
	"context"
	"time"
)

// ProbeFor makes latency probes negotiate the protocol alpn instead of HTTP/3, so that
// the first DialLink to a node can reuse the probe's connection. This halves the
// handshakes when thousands of clients connect at once. Call it before the first
// probe.
func (c *HTTPClient) ProbeFor(alpn string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.linkALPN = alpn
}

// Linked reports whether DialLink can reuse a probe's connection that is open or being
// dialed.
func (c *HTTPClient) Linked(addr string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[addr]
	return known != nil && known.tcpUntil.IsZero() && c.fresh(addr, known)
}

// fresh reports whether the connection that a probe dialed to a host can be reused.
//
// An open connection must be recent, because the node soon closes connections that
// have no stream. A dial in progress is not reused if it got an ICMP "port
// unreachable". Its retransmissions back off, so a new dial would reach a restarted
// node sooner.
func (c *HTTPClient) fresh(addr string, known *publicHost) bool {
	switch {
	case !known.spare.usable():
		return false
	case known.spare.open():
		return c.cfg.Now().Sub(known.greeted) < greetedFor
	}
	return !c.gone.since(addr, known.spare.began)
}

// greet starts the handshake for a latency probe. If an earlier probe is still dialing
// a connection for DialLink to reuse, greet returns that dial instead.
func (c *HTTPClient) greet(addr string) (*h3Slot, error) {
	c.mu.Lock()
	known := c.hosts[addr]
	if c.linkALPN == "" || c.closed || known != nil && known.linkless {
		c.mu.Unlock()
		return c.slot(addr, true)
	}
	defer c.mu.Unlock()
	known = c.host(addr)
	if known.spare.usable() && !known.spare.open() {
		return known.spare, nil
	}
	spare, alpn := &h3Slot{ready: make(chan struct{}), turn: make(chan struct{}), forLink: true, began: time.Now()}, c.linkALPN
	if !c.fresh(addr, known) {
		known.spare = spare
	}
	c.work.Go(func() {
		probeQueue.await()
		close(spare.turn)
		spare.conn, spare.err = c.dialQUIC(c.ctx, addr, alpn, linkConfig())
		if spare.err == nil {
			c.mu.Lock()
			known.greeted = c.cfg.Now()
			c.mu.Unlock()
		}
		close(spare.ready)
	})
	return spare, nil
}

// withoutLinks records that a node does not serve the protocol that was passed to
// ProbeFor, so that later probes use HTTP/3.
func (c *HTTPClient) withoutLinks(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hosts[addr].linkless, c.hosts[addr].spare = true, nil
}

// spareTrip returns the round-trip time of the connection that a recent probe left
// open, or 0 if there is none.
func (c *HTTPClient) spareTrip(addr string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[addr]
	if known == nil || !known.spare.open() || !c.fresh(addr, known) {
		return 0
	}
	return known.spare.conn.ConnectionStats().MinRTT
}

// takeSpare waits for a probe's handshake and claims its connection for DialLink. It
// returns nil if there is no such connection. It claims the connection only after the
// wait, so that concurrent probes can still find and share the handshake.
func (c *HTTPClient) takeSpare(ctx context.Context, addr, alpn string) *h3Slot {
	c.mu.Lock()
	known := c.hosts[addr]
	if known == nil || alpn != c.linkALPN || !c.fresh(addr, known) {
		c.mu.Unlock()
		return nil
	}
	spare := known.spare
	c.mu.Unlock()
	select {
	case <-spare.ready:
	case <-ctx.Done():
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if known.spare != spare {
		return nil // the connection was claimed or replaced during the wait
	}
	known.spare, spare.linked = nil, true
	return spare
}
