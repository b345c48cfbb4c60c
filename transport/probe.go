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
)

// greetedFor is how long latency probes keep reusing a connection after its handshake.
// Reuse saves work for the node, where one handshake costs more than ten requests.
const greetedFor = 2 * time.Second

// Probe measures the round-trip time to a node's public address (host:port) by
// performing a handshake, which also verifies the node's certificate. It tries QUIC
// and falls back to TCP. Probes in quick succession share one handshake.
//
// If the client has no QUIC connection to the node yet, it keeps the probe's
// connection for later requests. After a call to ProbeFor, it keeps the connection for
// DialLink instead.
func (c *HTTPClient) Probe(ctx context.Context, addr string) (time.Duration, error) {
	if rtt := c.spareTrip(addr); rtt > 0 {
		return rtt, nil
	}
	if slot := c.greeted(addr); slot != nil {
		if rtt, err := c.probeOpen(ctx, addr, slot); err == nil || ctx.Err() != nil {
			return rtt, err
		}
	}
	if c.isOverTCP(addr) {
		return c.probeTCP(ctx, addr)
	}
	slot, err := c.greet(addr)
	if err != nil {
		return 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	start := time.Now()
	waited := time.NewTimer(c.cfg.QUICWait)
	defer waited.Stop()
	ready, late := slot.ready, waited.C
	overTCP, stop := make(chan trip, 1), func() {}
	var failed error
	for asked, left := false, 2; left > 0; {
		select {
		case <-ready:
			if slot.err == nil {
				stop()
				return c.measured(addr, slot, start), nil
			}
			if slot.forLink && errors.Is(slot.err, ErrNotServed) {
				stop()
				c.withoutLinks(addr)
				return c.Probe(ctx, addr)
			}
			ready, failed = nil, errors.Join(failed, slot.err)
			left--
		case <-late:
		case m := <-overTCP:
			if m.err == nil {
				return m.rtt, nil
			}
			failed = errors.Join(failed, m.err)
			left--
		case <-ctx.Done():
			return 0, fmt.Errorf("probe %s: %w", addr, errors.Join(ctx.Err(), failed))
		}
		if !asked {
			asked, late = true, nil
			stop = c.startTCPProbe(addr, slot, overTCP)
		}
	}
	return 0, fmt.Errorf("probe %s: %w", addr, failed)
}

// trip is the result of a TCP probe.
type trip struct {
	rtt time.Duration
	err error
}

// startTCPProbe starts a background latency probe over TCP, for use when the QUIC
// handshake is slow or has failed. Calling stop cancels it. If TCP succeeds and QUIC
// still has not, the client switches to TCP for this host, even if Probe has already
// timed out.
func (c *HTTPClient) startTCPProbe(addr string, slot *h3Slot, found chan<- trip) (stop func()) {
	ctx, cancel := context.WithTimeout(c.ctx, 2*c.cfg.IdleTimeout)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		found <- trip{err: ErrClosed}
		return cancel
	}
	c.work.Go(func() {
		defer cancel()
		rtt, err := c.probeTCP(ctx, addr)
		if err == nil && !slot.open() {
			c.answeredOverTCP(addr)
		}
		found <- trip{rtt, err}
	})
	return cancel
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
	c.hosts[addr].greeted = c.cfg.Now()
	kept := c.hosts[addr].holds(slot) || c.hosts[addr].spare == slot || slot.linked
	c.mu.Unlock()
	if !kept {
		_ = slot.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "probe")
	}
	return rtt
}

// probeTCP estimates the round-trip time as the shorter of the TCP and TLS handshakes.
// Each can overestimate it: the TCP dial may include a DNS lookup, and the TLS
// handshake includes CPU time.
func (c *HTTPClient) probeTCP(ctx context.Context, addr string) (time.Duration, error) {
	name, _, err := net.SplitHostPort(addr)
	if err != nil {
		return 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	start := time.Now()
	raw, err := c.cfg.DialTCP(ctx, "tcp", addr)
	if err != nil {
		return 0, fmt.Errorf("probe %s over TCP: %w", addr, err)
	}
	defer func() { _ = raw.Close() }() // the measurement is complete by then
	connected := time.Now()
	cfg := &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, ServerName: name, RootCAs: c.cfg.Roots, Time: c.cfg.Now}
	if err := tls.Client(raw, cfg).HandshakeContext(ctx); err != nil {
		return 0, fmt.Errorf("probe %s over TCP: %w", addr, err)
	}
	return max(min(connected.Sub(start), time.Since(connected)), 1), nil
}

func (c *HTTPClient) isOverTCP(host string) bool {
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
