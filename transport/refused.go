package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/edgereel/edgereel/transport/connlimit"
)

// These are the mean times for which only a waiting call dials a full node. The pause after an
// eviction is longer, because a new standby would cost a whole handshake and evict another one.
const (
	refusedPause = time.Minute
	evictedPause = 5 * time.Minute
)

// refusalIn returns the busyError or connlimit.Error that err stands for, or nil.
func refusalIn(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, busyError{}) {
		return busyError{}
	}
	overQUIC, _ := errors.AsType[*quic.TransportError](err)
	overTCP, _ := errors.AsType[*net.OpError](err)
	for _, limit := range append(connlimit.Named(), connlimit.Unnamed) {
		alert, named := alertFor(limit)
		switch {
		case errors.Is(err, limit), closedWith(err, limit.Error()),
			named && overQUIC != nil && overQUIC.ErrorCode == 0x100+quic.TransportErrorCode(alert),
			named && overTCP != nil && isAlert(overTCP, alert):
			return limit
		}
	}
	return nil
}

// isAlert compares texts, because crypto/tls does not export the type of a received alert.
func isAlert(err *net.OpError, alert tls.AlertError) bool {
	return err.Op == "remote error" && err.Err.Error() == alert.Error()
}

func closedWith(err error, reason string) bool {
	closed, ok := errors.AsType[*quic.ApplicationError](err)
	return ok && closed.Remote && closed.ErrorMessage == reason
}

// refusals holds the hosts that refused a client's last connection of one kind. HTTPClient.mu
// guards it.
type refusals struct {
	byHost  map[string]error
	backoff busyBackoff
}

// check repeats a host's refusal, unless the next attempt is due.
func (r *refusals) check(host string) error {
	if refusal := r.byHost[host]; refusal != nil && !r.backoff.allow() {
		return fmt.Errorf("connect to %s: %w", host, refusal)
	}
	return nil
}

// record notes the result of a dial, and reports whether it is a refusal.
func (r *refusals) record(host string, err error) bool {
	refusal := refusalIn(err)
	if refusal == nil {
		delete(r.byHost, host)
		return false
	}
	if r.byHost == nil {
		r.byHost = map[string]error{}
	}
	r.byHost[host] = refusal
	r.backoff.allow() // starts the backoff after a first refusal
	return true
}

// refusedOverTCP is like refusals.record for a TCP connection.
func (c *HTTPClient) refusedOverTCP(host string, err error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refusedTCP.record(host, err)
}

// recordLink notes the result of a dial for a Link. The caller must hold the mutex.
func (c *HTTPClient) recordLink(addr string, err error) {
	known := c.host(addr)
	known.fullUntil = time.Time{}
	if c.refusedLinks.record(addr, err) {
		c.udpWorks = true // but a player who is already on TCP stays there
		if !errors.Is(err, busyError{}) {
			known.fullUntil = time.Now().Add(spread(refusedPause))
		}
	}
}

// linkClosed notes if a limit has closed a connection after its handshake. A node refuses that
// late if several handshakes compete for the last place.
func (c *HTTPClient) linkClosed(addr string, slot *h3Slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch cause := context.Cause(slot.conn.Context()); {
	case closedWith(cause, connlimit.Evicted):
		known := c.host(addr)
		known.fullUntil, known.evictedRTT = time.Now().Add(spread(evictedPause)), slot.conn.minRTT()
	case refusalIn(cause) != nil:
		c.recordLink(addr, cause)
	}
}

// AtLimit reports whether a connection limit of the node at addr has recently refused or closed
// a Link. The caller should then dial only for a call that is waiting.
func (c *HTTPClient) AtLimit(addr string) bool {
	_, full, _ := c.probeFull(addr)
	return full
}

// probeFull returns the result of a probe for a node that is at its limit. A node that has only
// evicted a standby keeps its rank, because it may well have a place for a player.
func (c *HTTPClient) probeFull(addr string) (rtt time.Duration, full bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.host(addr)
	if !time.Now().Before(known.fullUntil) {
		return 0, false, nil
	}
	if refusal := c.refusedLinks.byHost[addr]; refusal != nil {
		return 0, true, fmt.Errorf("probe %s: %w", addr, refusal)
	}
	return max(known.evictedRTT, 1), true, nil
}
