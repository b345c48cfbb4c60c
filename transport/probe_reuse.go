package transport

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/quic-go/quic-go"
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

// greet returns the handshake for a latency probe.
func (c *HTTPClient) greet(addr string) (*h3Slot, error) {
	c.mu.Lock()
	known := c.host(addr)
	if c.linkALPN == "" || c.closed || known.linkless {
		c.mu.Unlock()
		return c.slot(addr, true)
	}
	defer c.mu.Unlock()
	if known.link.open() {
		return known.link, nil
	}
	return c.dialSpare(addr, known), nil
}

// dialSpare returns the one handshake that probes and DialLink share, and starts it if
// necessary. The caller must hold the mutex.
func (c *HTTPClient) dialSpare(addr string, known *publicHost) *h3Slot {
	if c.fresh(addr, known) {
		return known.spare
	}
	if known.spare != nil {
		known.spare.stopDial()
	}
	ctx, cancel := context.WithCancel(c.ctx)
	spare, alpn := &h3Slot{ready: make(chan struct{}), turn: make(chan struct{}), forLink: true, began: time.Now(), stopDial: cancel}, c.linkALPN
	known.spare = spare
	if err := c.refusedLinks.check(addr); err != nil {
		cancel()
		spare.err, spare.turn = err, nil
		close(spare.ready)
		return spare
	}
	c.work.Go(func() {
		defer cancel()
		probeQueue.await()
		spare.sent = time.Now()
		close(spare.turn)
		spare.conn, spare.err = c.dialQUIC(ctx, addr, alpn, linkConfig())
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.recordLink(addr, spare.err); spare.err == nil {
			known.greeted = c.cfg.Now()
			context.AfterFunc(spare.conn.Context(), func() { c.linkClosed(addr, spare) })
		}
		close(spare.ready)
	})
	return spare
}

// withoutLinks records that a node does not serve the protocol that was passed to
// ProbeFor, so that later probes use HTTP/3.
func (c *HTTPClient) withoutLinks(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hosts[addr].linkless, c.hosts[addr].spare = true, nil
}

// lateFor is how long the result of a handshake that outlasted its probe serves the next probe.
const lateFor = 10 * time.Second

// spareTrip returns the round-trip time of a recent handshake, or 0 if there is none. A busy
// node would otherwise get a new handshake for each one that it completes too late.
func (c *HTTPClient) spareTrip(addr string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[addr]
	if known == nil || !known.spare.established() {
		return 0
	}
	if late := !known.spare.reported && c.cfg.Now().Sub(known.greeted) < lateFor; !late && !c.fresh(addr, known) {
		return 0
	}
	known.spare.reported = true
	return known.spare.conn.minRTT()
}

// openLink returns the connection of an open Link to addr, or nil.
func (c *HTTPClient) openLink(addr string) *h3Slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	if link := c.host(addr).link; link.open() {
		return link
	}
	return nil
}

// pingBytes makes a ping large enough for a restarted node to respond with a stateless reset.
const pingBytes = 32

// ping measures a round trip on a Link's connection. It opens a stream that begins with an empty
// frame, which nodes of every version reset at once.
func (s *h3Slot) ping(ctx context.Context) (time.Duration, error) {
	stream, err := s.conn.OpenStream()
	if err != nil {
		return 0, err
	}
	defer stream.CancelRead(codeDone)
	defer context.AfterFunc(ctx, func() { _ = stream.SetDeadline(time.Now()) })()
	start, buffer := time.Now(), make([]byte, pingBytes)
	_, _ = stream.Write(buffer) // Read reports a failure
	_ = stream.Close()
	_, err = stream.Read(buffer)
	if _, reset := errors.AsType[*quic.StreamError](err); !reset && err != nil && !errors.Is(err, io.EOF) {
		return 0, errors.Join(ctx.Err(), err)
	}
	// Queueing has affected the minimum least, but it never grows if the client moves.
	if time.Since(s.began) < time.Minute {
		return s.conn.minRTT(), nil
	}
	return max(time.Since(start), 1), nil
}

// takeSpare waits for the shared handshake and claims its connection for DialLink. It
// returns nil if probes use another protocol. It claims the connection only after the
// wait, so that concurrent probes can still find and share the handshake.
func (c *HTTPClient) takeSpare(ctx context.Context, addr, alpn string) *h3Slot {
	c.mu.Lock()
	known := c.host(addr)
	if alpn != c.linkALPN {
		c.mu.Unlock()
		return nil
	}
	spare := c.dialSpare(addr, known)
	c.mu.Unlock()
	select {
	case <-spare.ready:
	case <-ctx.Done():
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if spare.err != nil {
		return spare
	}
	if known.spare != spare {
		return nil // the connection was claimed or replaced during the wait
	}
	known.spare, known.link, spare.linked = nil, spare, true
	return spare
}
