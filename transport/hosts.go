package transport

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

// maxRunning is how many requests a connection takes before another one is dialed. Nodes
// allow 128; one more would wait for any of them, perhaps for a shard without a leader.
const maxRunning = 100

// relievedFor is how long a connection waits for another request after a link took over.
const relievedFor = time.Second

// publicHost is what the client knows of one host:port.
type publicHost struct {
	slot *h3Slot // newest dial, nil before the first
	// full are connections that had as many requests as they take.
	full []*h3Slot
	// spare is a probe's connection for a link, until one takes it; linkless is a node that
	// does not serve links.
	spare    *h3Slot
	linkless bool
	// greeted is when a probe's handshake succeeded last.
	greeted time.Time
	// tcpUntil is zero unless TCP answered where QUIC did not; then it is when QUIC is
	// tried again.
	tcpUntil time.Time
}

// h3Slot is one dial and its connection. conn, client and err are set before
// ready is closed; the client's mutex guards the rest.
type h3Slot struct {
	ready   chan struct{}
	conn    *quic.Conn
	client  *http3.ClientConn
	err     error
	running int
	unused  *time.Timer
	// relieved says that a link to its host has taken over since its last request began.
	relieved bool
	// forLink is a dial for a link, begun then; linked says that one has taken it.
	forLink, linked bool
	began           time.Time
}

// host gives what is known of a host:port, perhaps nothing yet; called with the mutex held.
func (c *HTTPClient) host(addr string) *publicHost {
	if c.hosts[addr] == nil {
		c.hosts[addr] = &publicHost{}
	}
	return c.hosts[addr]
}

// slot gives a request its place on the host's live or running QUIC connection, to be
// given back by release; a new dial if there is none, or always when fresh: then without a
// place. It is nil while the host is one for TCP: no request waits for a dial
// that may get nowhere again.
func (c *HTTPClient) slot(host string, fresh bool) (*h3Slot, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClosed
	}
	known := c.host(host)
	known.refill()
	overTCP := !known.tcpUntil.IsZero()
	switch now := c.cfg.Now(); {
	case fresh:
	case known.slot.open(), !overTCP && known.slot.usable():
		known.slot.take()
		return known.slot, nil
	case overTCP && (now.Before(known.tcpUntil) || known.slot.usable()):
		return nil, nil
	case overTCP:
		known.tcpUntil = now.Add(c.cfg.TCPFor)
	}
	slot := &h3Slot{ready: make(chan struct{})}
	if !known.slot.usable() {
		known.slot = slot
	}
	c.work.Go(func() { c.dial(host, slot) })
	switch {
	case fresh:
	case overTCP:
		return nil, nil
	default:
		slot.take()
	}
	return slot, nil
}

// refill puts a connection aside that has as many requests as it takes, and goes on with
// one that has room again.
func (h *publicHost) refill() {
	if !h.slot.usable() || h.slot.running < maxRunning {
		return
	}
	h.full = append(slices.DeleteFunc(h.full, func(s *h3Slot) bool { return !s.usable() }), h.slot)
	h.slot = nil
	if i := slices.IndexFunc(h.full, func(s *h3Slot) bool { return s.running < maxRunning/2 }); i >= 0 {
		h.slot, h.full = h.full[i], slices.Delete(h.full, i, i+1)
	}
}

// least gives a place on the open connection with the fewest requests, nil without one.
func (c *HTTPClient) least(host string) *h3Slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[host]
	var least *h3Slot
	for _, slot := range append(slices.Clone(known.full), known.slot) {
		if slot.open() && (least == nil || slot.running < least.running) {
			least = slot
		}
	}
	if least != nil {
		least.take()
	}
	return least
}

func (h *publicHost) holds(slot *h3Slot) bool { return h.slot == slot || slices.Contains(h.full, slot) }

// take books a request.
func (s *h3Slot) take() {
	s.relieved = false
	if s.running++; s.unused != nil {
		s.unused.Stop()
	}
}

// open is true while the slot's connection lives.
func (s *h3Slot) open() bool {
	if s == nil {
		return false
	}
	select {
	case <-s.ready:
		return s.err == nil && s.conn.Context().Err() == nil
	default:
		return false
	}
}

// usable is true while the dial runs and while its connection lives.
func (s *h3Slot) usable() bool {
	if s == nil {
		return false
	}
	select {
	case <-s.ready:
	default:
		return true
	}
	return s.err == nil && s.conn.Context().Err() == nil
}

func (c *HTTPClient) dial(host string, slot *h3Slot) {
	slot.conn, slot.err = c.dialQUIC(c.ctx, host, ALPNH3, &quic.Config{
		HandshakeIdleTimeout: time.Second, MaxIdleTimeout: c.cfg.IdleTimeout, KeepAlivePeriod: c.cfg.KeepAlive, MaxIncomingStreams: -1,
	})
	if slot.err == nil {
		slot.client = c.h3.NewClientConn(slot.conn)
		c.mu.Lock()
		slot.unused = time.AfterFunc(c.unusedFor(slot), func() { c.closeUnused(slot) })
		c.mu.Unlock()
		context.AfterFunc(slot.conn.Context(), func() { slot.unused.Stop() })
	}
	close(slot.ready)
}

func (c *HTTPClient) await(ctx context.Context, slot *h3Slot) error {
	timer := time.NewTimer(c.cfg.QUICWait)
	defer timer.Stop()
	select {
	case <-slot.ready:
		return slot.err
	case <-timer.C:
		return fmt.Errorf("no QUIC handshake within %s", c.cfg.QUICWait)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// release gives a request's place back, and starts the connection's time unused.
func (c *HTTPClient) release(slot *h3Slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slot.running--; slot.running == 0 && slot.unused != nil {
		slot.unused.Reset(c.unusedFor(slot))
	}
}

// relieve has the connection that carried a host's requests while a link opened end soon,
// unless more of them come: it sends a hundred keep-alives for each one of the link.
func (c *HTTPClient) relieve(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[host]
	if known == nil || !known.slot.usable() {
		return
	}
	slot := known.slot
	slot.relieved = true
	if slot.running == 0 && slot.unused != nil {
		slot.unused.Reset(c.unusedFor(slot))
	}
}

// unusedFor is how long a connection stays open without requests; called with the mutex held.
func (c *HTTPClient) unusedFor(slot *h3Slot) time.Duration {
	if slot.relieved {
		return min(relievedFor, c.cfg.UnusedTimeout)
	}
	return c.cfg.UnusedTimeout
}

func (c *HTTPClient) closeUnused(slot *h3Slot) {
	c.mu.Lock()
	running := slot.running
	c.mu.Unlock()
	if running == 0 {
		_ = slot.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "unused")
	}
}

// discard forgets a connection that takes no more requests; those it has go on.
func (c *HTTPClient) discard(host string, slot *h3Slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[host]
	if known.slot == slot {
		known.slot = nil
	}
	known.full = slices.DeleteFunc(known.full, func(s *h3Slot) bool { return s == slot })
}
