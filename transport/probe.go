package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/edgereel/edgereel/internal/util/wait"
)

// greetedFor is how long latency probes keep reusing a connection after its handshake.
// Reuse saves work for the node, where one handshake costs more than ten requests.
const greetedFor = 2 * time.Second

// Probe measures the round-trip time to a node's public address (host:port). It uses the
// connection of an open Link. Otherwise it performs a handshake, over QUIC with a fallback to
// TCP. Probes in quick succession share one handshake.
//
// If the client has no QUIC connection to the node yet, it keeps the probe's
// connection for later requests. After a call to ProbeFor, it keeps the connection for
// DialLink instead.
func (c *HTTPClient) Probe(ctx context.Context, addr string) (time.Duration, error) {
	if link := c.openLink(addr); link != nil {
		rtt, err := link.ping(ctx)
		if err == nil {
			return rtt, nil
		}
		if link.open() {
			return 0, fmt.Errorf("probe %s: %w", addr, err)
		}
	}
	if rtt := c.spareTrip(addr); rtt > 0 {
		return rtt, nil
	}
	if slot := c.greeted(addr); slot != nil {
		if rtt, err := c.probeOpen(ctx, addr, slot); err == nil || ctx.Err() != nil {
			return rtt, err
		}
	}
	if c.UsesTCP(addr) {
		rtt, _, err := c.probeTCP(ctx, addr)
		return rtt, err
	}
	slot, err := c.greet(addr)
	if err != nil {
		return 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	if slot.turn != nil {
		select {
		case <-slot.turn:
		case <-ctx.Done():
			return 0, fmt.Errorf("probe %s: %w", addr, ctx.Err())
		}
	}
	start := time.Now()
	waited := time.NewTimer(c.cfg.QUICWait)
	defer waited.Stop()
	ready, late := slot.ready, waited.C
	var overTCP *tcpProbe
	var tcpDone <-chan struct{}
	var failed error
	for left := 2; left > 0; {
		select {
		case <-ready:
			if slot.err == nil {
				return c.measured(addr, slot, start), nil
			}
			if slot.forLink && errors.Is(slot.err, ErrNotServed) {
				c.withoutLinks(addr)
				return c.Probe(ctx, addr)
			}
			ready, failed = nil, errors.Join(failed, slot.err)
			left--
		case <-late:
		case <-tcpDone:
			if overTCP.err == nil {
				return overTCP.rtt, nil
			}
			tcpDone, failed = nil, errors.Join(failed, overTCP.err)
			left--
		case <-ctx.Done():
			return 0, fmt.Errorf("probe %s: %w", addr, errors.Join(ctx.Err(), failed))
		}
		if overTCP == nil {
			overTCP = c.startTCPProbe(addr, slot)
			tcpDone, late = overTCP.done, nil
		}
	}
	return 0, fmt.Errorf("probe %s: %w", addr, failed)
}

// tcpProbe is a latency probe over TCP. Its result is set before done is closed.
type tcpProbe struct {
	done chan struct{}
	rtt  time.Duration
	err  error
}

// startTCPProbe probes over TCP in the background, because the QUIC handshake of slot is slow or
// has failed. It returns the running probe if there is one. The probe ends as soon as the node
// responds over QUIC. If TCP succeeds first, the client switches to TCP for this host, even if
// Probe has already timed out.
func (c *HTTPClient) startTCPProbe(addr string, slot *h3Slot) *tcpProbe {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slot.overTCP != nil {
		return slot.overTCP
	}
	probe := &tcpProbe{done: make(chan struct{})}
	if c.closed {
		probe.err = ErrClosed
		close(probe.done)
		return probe
	}
	slot.overTCP = probe
	ctx, cancel := context.WithTimeout(c.ctx, max(2*c.cfg.IdleTimeout, publicHandshakeTimeout))
	c.work.Go(func() {
		select {
		case <-slot.ready:
			if slot.err == nil || errors.Is(slot.err, ErrNotServed) {
				cancel()
			}
		case <-ctx.Done():
		}
	})
	c.work.Go(func() {
		defer cancel()
		var queued time.Duration
		if probe.rtt, queued, probe.err = c.probeTCP(ctx, addr); probe.err == nil && slot.usable() {
			// If the node was slow over TCP too, it is busy, and UDP may well get through.
			wait.For(ctx, queued)
		}
		if probe.err == nil && !slot.open() {
			c.answeredOverTCP(addr)
		}
		c.mu.Lock()
		slot.overTCP = nil
		c.mu.Unlock()
		close(probe.done)
	})
	return probe
}

// greeted returns the open connection to a node and reserves capacity on it for one
// request. It returns nil if no connection is open, or if the last probe handshake is
// older than greetedFor.
func (c *HTTPClient) greeted(addr string) *h3Slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[addr]
	if known == nil || !known.slot.open() || c.cfg.Now().Sub(known.greeted) >= greetedFor {
		return nil
	}
	known.slot.take()
	return known.slot
}

// probeOpen times a HEAD request on an open connection. Any response status counts.
func (c *HTTPClient) probeOpen(ctx context.Context, addr string, slot *h3Slot) (time.Duration, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+addr+"/", nil)
	if err != nil {
		c.release(slot)
		return 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	start := time.Now()
	response, _, err := c.overQUIC(request, slot)
	if err != nil {
		return 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	_ = response.Body.Close() // only the header matters
	return max(time.Since(start), 1), nil
}

// measured returns the round-trip time of a connection that a probe has just opened.
// It closes the connection unless the client has stored it for reuse.
func (c *HTTPClient) measured(addr string, slot *h3Slot, start time.Time) time.Duration {
	rtt := slot.conn.ConnectionStats().MinRTT
	if rtt <= 0 {
		rtt = time.Since(start)
	}
	c.mu.Lock()
	c.hosts[addr].greeted, slot.reported = c.cfg.Now(), true
	kept := c.hosts[addr].holds(slot) || c.hosts[addr].spare == slot || slot.linked
	c.mu.Unlock()
	if !kept {
		_ = slot.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "probe")
	}
	return rtt
}

// probeTCP estimates the round-trip time as the shorter of the TCP and TLS handshakes.
// Each can overestimate it: the TCP dial may include a DNS lookup, and the TLS
// handshake includes CPU time. queued is how much longer than a round trip the TLS handshake took.
func (c *HTTPClient) probeTCP(ctx context.Context, addr string) (rtt, queued time.Duration, err error) {
	name, _, err := net.SplitHostPort(addr)
	if err != nil {
		return 0, 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	start := time.Now()
	raw, err := c.dialTCP(ctx, "tcp", addr)
	if err != nil {
		return 0, 0, fmt.Errorf("probe %s over TCP: %w", addr, err)
	}
	defer func() { _ = raw.Close() }() // the measurement is complete by then
	connected := time.Now()
	cfg := &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, ServerName: name, RootCAs: c.cfg.Roots, Time: c.cfg.Now}
	if err := tls.Client(raw, cfg).HandshakeContext(ctx); err != nil {
		return 0, 0, fmt.Errorf("probe %s over TCP: %w", addr, err)
	}
	handshake := time.Since(connected)
	rtt = max(min(connected.Sub(start), handshake), 1)
	return rtt, handshake - rtt, nil
}

// UsesTCP reports whether requests to host (host:port) have fallen back to TCP.
func (c *HTTPClient) UsesTCP(host string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.hosts[host]
	return known != nil && !known.tcpUntil.IsZero()
}

// answeredOverTCP makes the client use TCP for a host during the next
// HTTPConfig.TCPFor. It does nothing if a QUIC connection to the host is open.
func (c *HTTPClient) answeredOverTCP(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.hosts[host]; !known.slot.open() {
		known.tcpUntil = c.cfg.Now().Add(c.cfg.TCPFor)
	}
}

// failedOverTCP makes the next request retry QUIC in the background, because the
// client may have moved to another network.
func (c *HTTPClient) failedOverTCP(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.hosts[host]; !known.tcpUntil.IsZero() {
		known.tcpUntil = c.cfg.Now()
	}
}
