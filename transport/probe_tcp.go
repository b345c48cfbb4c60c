package transport

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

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
			if slot.answered() {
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
			wait.For(ctx, queueTimes*queued)
		}
		if probe.err == nil && !slot.answered() {
			c.answeredOverTCP(addr)
		}
		c.mu.Lock()
		slot.overTCP = nil
		c.mu.Unlock()
		close(probe.done)
	})
	return probe
}

// probeHTTP2 probes on the TCP connection that requests use. The probe continues if ctx ends, and
// later ones share it, because each would otherwise dial while the first handshake is queued.
func (c *HTTPClient) probeHTTP2(ctx context.Context, addr string) (time.Duration, error) {
	c.mu.Lock()
	known := c.host(addr)
	probe := known.overHTTP2
	if probe == nil && !c.closed {
		probe = &tcpProbe{done: make(chan struct{})}
		known.overHTTP2 = probe
		c.work.Go(func() {
			probe.rtt, probe.err = c.timeHead(addr)
			c.mu.Lock()
			defer c.mu.Unlock()
			known.overHTTP2 = nil
			close(probe.done)
		})
	}
	c.mu.Unlock()
	if probe == nil {
		return 0, fmt.Errorf("probe %s: %w", addr, ErrClosed)
	}
	select {
	case <-probe.done:
		return probe.rtt, probe.err
	case <-ctx.Done():
		return 0, fmt.Errorf("probe %s: %w", addr, ctx.Err())
	}
}

// timeHead times a HEAD request over TCP, not counting a handshake.
func (c *HTTPClient) timeHead(addr string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(c.ctx, publicHandshakeTimeout)
	defer cancel()
	start := time.Now()
	var connected atomic.Int64
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(int64(time.Since(start))) }}
	request, err := http.NewRequestWithContext(httptrace.WithClientTrace(ctx, trace), http.MethodHead, "https://"+addr+"/", nil)
	if err != nil {
		return 0, fmt.Errorf("probe %s: %w", addr, err)
	}
	response, err := c.tcp.RoundTrip(request)
	c.refusedOverTCP(addr, err)
	if err != nil {
		return 0, fmt.Errorf("probe %s over TCP: %w", addr, err)
	}
	_ = response.Body.Close() // only the header matters
	return max(time.Since(start)-time.Duration(connected.Load()), 1), nil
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
	// A refusal, too, shows that TCP gets through.
	if err := tls.Client(raw, cfg).HandshakeContext(ctx); !c.refusedOverTCP(addr, err) && err != nil {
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
