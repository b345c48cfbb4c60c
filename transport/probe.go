package transport

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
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
	if rtt, full, err := c.probeFull(addr); full && !c.UsesTCP(addr) {
		return rtt, err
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
		return c.probeHTTP2(ctx, addr)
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
				return c.measured(addr, slot), nil
			}
			if slot.forLink && errors.Is(slot.err, ErrNotServed) {
				c.withoutLinks(addr)
				return c.Probe(ctx, addr)
			}
			if refusalIn(slot.err) != nil {
				if !slot.forLink {
					if open := c.least(addr); open != nil { // this client already has its place
						return c.probeOpen(ctx, addr, open)
					}
				}
				return 0, fmt.Errorf("probe %s: %w", addr, slot.err)
			}
			ready, failed = nil, errors.Join(failed, slot.err)
			left--
		case <-late:
			if delay := c.tcpDelay(slot); delay > 0 {
				waited.Reset(delay)
				continue
			}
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
func (c *HTTPClient) measured(addr string, slot *h3Slot) time.Duration {
	rtt := slot.conn.minRTT()
	c.mu.Lock()
	c.hosts[addr].greeted, slot.reported = c.cfg.Now(), true
	kept := c.hosts[addr].holds(slot) || c.hosts[addr].spare == slot || slot.linked
	c.mu.Unlock()
	if !kept {
		_ = slot.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "probe")
	}
	return rtt
}
