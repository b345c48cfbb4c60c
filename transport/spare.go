package transport

import (
	"context"
	"time"
)

// ProbeFor has probes connect for the protocol of links, as DialLink does: the first link
// to a node takes the connection of its probe. For thousands who come at once that halves
// what they cost the node. Call it before the first probe.
func (c *HTTPClient) ProbeFor(alpn string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.linkALPN = alpn
}

// Linked says whether DialLink finds a probe's connection, open or about to be.
func (c *HTTPClient) Linked(addr string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[addr]
	return known != nil && known.tcpUntil.IsZero() && c.fresh(addr, known)
}

// fresh says whether a host has a spare connection that the node still waits on: it
// closes those without a stream. A dial that found no process there is none, for it asks
// again ever more rarely.
func (c *HTTPClient) fresh(addr string, known *publicHost) bool {
	switch {
	case !known.spare.usable():
		return false
	case known.spare.open():
		return c.cfg.Now().Sub(known.greeted) < greetedFor
	}
	return !c.gone.since(addr, known.spare.began)
}

// greet begins a probe's handshake, or joins one under way for a link.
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
	spare, alpn := &h3Slot{ready: make(chan struct{}), forLink: true, began: time.Now()}, c.linkALPN
	if !c.fresh(addr, known) {
		known.spare = spare
	}
	c.work.Go(func() {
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

// withoutLinks notes a node that does not serve them.
func (c *HTTPClient) withoutLinks(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hosts[addr].linkless, c.hosts[addr].spare = true, nil
}

// spareTrip is the round trip of a spare connection that was just made, 0 without one.
func (c *HTTPClient) spareTrip(addr string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[addr]
	if known == nil || !known.spare.open() || !c.fresh(addr, known) {
		return 0
	}
	return known.spare.conn.ConnectionStats().MinRTT
}

// takeSpare gives a link the connection of a probe once its handshake has ended, nil where
// there is none. It stays the host's spare until link has used it: who asks meanwhile joins.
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
		return nil // another link has it
	}
	known.spare, spare.linked = nil, true
	return spare
}
