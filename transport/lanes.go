package transport

import (
	"context"
	"sync"
	"time"
)

// A lane is an additional connection to a peer. Reno's window depends on the loss rate alone,
// so on a long link one connection carries only a few Mbit/s, and n of them carry n times that.

const (
	// distantRTT is the round trip from which a link gets lanes. It keeps them down to half of that.
	distantRTT = 20 * time.Millisecond
	// distanceWindow is how long a short round trip counts, so that a busy CPU does not look like distance.
	distanceWindow = 5 * time.Second
	// distanceGap is the longest pause within that window. Callers may ask only when they are busy.
	distanceGap = time.Second
	// laneIdle is how long a lane stays open without streams.
	laneIdle = 15 * time.Second
)

// distance classifies a connection by its recent round trips. QUIC's own minimum never
// rises, so it would miss a change of route.
type distance struct {
	mu       sync.Mutex
	distant  bool
	longFrom time.Time // since when every sample has been long, or zero
	sampled  time.Time
}

func (d *distance) observe(rtt, shortest time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case rtt < distantRTT:
		d.distant, d.longFrom = d.distant && rtt >= distantRTT/2, time.Time{}
	case shortest >= distantRTT:
		d.distant = true
	case d.longFrom.IsZero() || time.Since(d.sampled) > distanceGap:
		d.longFrom = time.Now()
	case time.Since(d.longFrom) >= distanceWindow:
		d.distant = true
	}
	d.sampled = time.Now()
	return d.distant
}

// Distant reports whether the open connection to a node for a protocol has such a long round
// trip that its traffic should be spread over lanes. It does not block.
func (m *Mesh) Distant(node, alpn string) bool {
	conn := m.cache.live(connKey{peer: node, alpn: alpn})
	return conn != nil && conn.distance.observe(conn.RTT(), conn.Stats().MinRTT)
}

// Lane is like Conn, but each number has a connection of its own. Lane 0 is the one that Conn
// returns. The others close when they have had no streams for a while.
func (m *Mesh) Lane(ctx context.Context, node, alpn string, lane int) (*Conn, error) {
	return m.cache.get(ctx, connKey{peer: node, alpn: alpn, lane: lane})
}

// closeWhenUnused returns when the connection or ctx has ended.
func (c *Conn) closeWhenUnused(ctx context.Context) {
	tick := time.NewTicker(laneIdle)
	defer tick.Stop()
	for {
		closed := c.closedStreams.Load()
		select {
		case <-tick.C:
			if c.openedStreams.Load() == closed {
				c.Close(codeDone, "unused")
			}
		case <-c.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}
