package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

// maxRunning is the number of concurrent requests on a connection at which the client
// dials another connection. It keeps the client below a node's limit of 128 streams
// per connection. At that limit, new requests would have to wait for earlier ones,
// which might be stuck on a shard without a leader.
const maxRunning = 100

// relievedFor is how long an idle HTTP/3 connection stays open after its calls have
// moved to a dedicated stream connection (see Link.Relieve).
const relievedFor = time.Second

// publicHost is the client's state for one host:port.
type publicHost struct {
	slot *h3Slot // the connection for new requests, or nil
	// full holds the connections that have reached maxRunning.
	full []*h3Slot
	// spare is a connection that a latency probe opened and that the next DialLink can
	// reuse. linkless is true if the node does not serve the protocol that was passed
	// to ProbeFor.
	spare    *h3Slot
	linkless bool
	// link is the connection that DialLink took last. Probes use it while it is open.
	link *h3Slot
	// session resumes the TLS session of a Link, which lets it pass a busy node's newcomers.
	session tls.ClientSessionCache
	// overHTTP2 is the probe that is running on the TCP connection, or nil.
	overHTTP2 *tcpProbe
	// fullUntil is when probes may dial again after a limit has refused or evicted a Link.
	// evictedRTT is the round-trip time of the evicted one.
	fullUntil  time.Time
	evictedRTT time.Duration
	// greeted is the time of the last successful probe handshake.
	greeted time.Time
	// tcpUntil is the time at which to try QUIC again after falling back to TCP. It is
	// zero if the client has not fallen back.
	tcpUntil time.Time
}

// h3Slot holds a QUIC connection that is being dialed or has been dialed. The conn,
// client and err fields are set before the ready channel is closed. HTTPClient.mu
// guards the other fields.
type h3Slot struct {
	ready   chan struct{}
	conn    *timedConn
	client  *http3.ClientConn
	err     error
	running int
	unused  *time.Timer
	// relieved is true if calls have moved to a dedicated stream connection (see
	// Link.Relieve), so that this connection may close early. A new request clears it.
	relieved bool
	// forLink is true if a probe dialed the connection for DialLink to reuse. linked
	// is true once DialLink has taken it. began is when that dial started.
	forLink, linked bool
	began           time.Time
	// reported is true once Probe has returned the result of this handshake.
	reported bool
	// turn is closed when a dial for DialLink has left probeQueue, at the time in sent. It is
	// nil for others.
	turn chan struct{}
	sent time.Time
	// stopDial ends a dial for DialLink, but not its connection.
	stopDial context.CancelFunc
	// overTCP is the probe that is running because this dial is slow, or nil.
	overTCP *tcpProbe
}

// host returns the state for a host:port, creating it if needed. The caller must hold
// the mutex.
func (c *HTTPClient) host(addr string) *publicHost {
	if c.hosts[addr] == nil {
		c.hosts[addr] = &publicHost{session: tls.NewLRUClientSessionCache(1)}
	}
	return c.hosts[addr]
}

// slot reserves capacity for a request on the host's QUIC connection, and starts a
// dial if none is open or in progress. The caller must call release. slot returns nil
// while the host is in TCP fallback, so that no request waits for a dial that is
// likely to fail.
//
// If fresh is true, slot always starts a new dial and reserves nothing.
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
	if slot.err = c.refusedH3.check(host); slot.err != nil {
		close(slot.ready)
	} else {
		c.work.Go(func() { c.dial(host, slot) })
	}
	switch {
	case fresh:
	case overTCP:
		return nil, nil
	default:
		slot.take()
	}
	return slot, nil
}

// refill sets the current connection aside if it has reached maxRunning, and switches
// to an earlier connection that has capacity again, if there is one.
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

// least reserves capacity on the open connection with the fewest requests. It returns
// nil if none is open.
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

// take counts one more running request.
func (s *h3Slot) take() {
	s.relieved = false
	if s.running++; s.unused != nil {
		s.unused.Stop()
	}
}

// open reports whether the connection is established and still open.
func (s *h3Slot) open() bool { return s.established() && s.conn.Context().Err() == nil }

// established reports whether the handshake has succeeded.
func (s *h3Slot) established() bool {
	if s == nil {
		return false
	}
	select {
	case <-s.ready:
		return s.err == nil
	default:
		return false
	}
}

// answered reports whether the dial has ended with a response from the node.
func (s *h3Slot) answered() bool {
	select {
	case <-s.ready:
		return s.err == nil || errors.Is(s.err, ErrNotServed) || refusalIn(s.err) != nil
	default:
		return false
	}
}

// usable reports whether the dial is in progress or the connection is open.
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
	c.mu.Lock()
	c.refusedH3.record(host, slot.err)
	c.mu.Unlock()
	if slot.err == nil {
		slot.client = c.h3.NewClientConn(slot.conn.Conn)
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

// release ends a request's reservation on a connection. If no requests remain, it
// starts the connection's idle timer.
func (c *HTTPClient) release(slot *h3Slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slot.running--; slot.running == 0 && slot.unused != nil {
		slot.unused.Reset(c.unusedFor(slot))
	}
}

// relieve shortens the idle timeout of a host's HTTP/3 connection once calls have
// moved to a Link, a dedicated stream connection. An idle HTTP/3 connection is worth
// closing early, because it sends a hundred times as many keep-alives as a Link. A new
// request restores the normal timeout.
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

// unusedFor returns how long a connection stays open without requests. The caller must hold the mutex.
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

// discard stops using a connection for new requests. Its running requests continue.
func (c *HTTPClient) discard(host string, slot *h3Slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[host]
	if known.slot == slot {
		known.slot = nil
	}
	known.full = slices.DeleteFunc(known.full, func(s *h3Slot) bool { return s == slot })
}
