package transport

import (
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// A pool measures its baseline after this many adjustments in a row at which delay has held it
	// back. It becomes more patient whenever the delay turns out to be its own queue.
	leastPatience, mostPatience = 4, 64
	// baselineLife limits how long a pool can overlook that the route has become shorter again.
	baselineLife = time.Minute
	// After idlePings samples, under 1% of QUIC's smoothed round trip stems from earlier ones.
	idlePings     = 40
	idlePingEvery = 10 * time.Millisecond
)

// baseline is the round trip of a link without a pool's own queue. QUIC's minimum usually serves,
// but it never rises, so a longer route or jitter would look like a queue forever. Only a pause
// tells them apart, because even one lane fills the queue of a slow link.
type baseline struct {
	// rtt is zero while QUIC's minimum serves.
	rtt, jitter    time.Duration
	measured       time.Time
	held, patience int
}

// observe returns the round trip above which packets count as queued.
func (b *baseline) observe(shortest, current time.Duration) time.Duration {
	if current > 0 && current < b.rtt-b.jitter-fullDelay {
		*b = baseline{} // the route has become shorter
	}
	return max(shortest, b.rtt+b.jitter)
}

// due counts an adjustment, and reports whether the pool should pause for a measurement.
func (b *baseline) due(heldBack bool) bool {
	if b.held++; !heldBack {
		b.held = 0
	}
	return b.held >= max(b.patience, leastPatience) || b.rtt > 0 && time.Since(b.measured) > baselineLife
}

// set records a measurement, which is zero if it failed.
func (b *baseline) set(shortest, rtt, jitter time.Duration) {
	next := baseline{measured: time.Now()}
	if rtt+jitter < max(shortest, b.rtt+b.jitter)+fullDelay/4 {
		next.patience = min(4*max(b.patience, leastPatience), mostPatience)
	}
	if rtt+jitter >= shortest+fullDelay/4 {
		next.rtt, next.jitter = rtt, jitter
	}
	*b = next
}

// idleRTT measures the round trip of a connection that has just stopped sending, and its mean
// deviation. It returns zeros if the connection ends. QUIC acknowledges the datagrams although the
// peer never reads them.
func (c *Conn) idleRTT() (rtt, jitter time.Duration) {
	open := c.quic.Context()
	wait.For(open, c.RTT()-c.Stats().MinRTT) // the queue drains
	for range idlePings {
		for range 2 { // a single packet would be acknowledged late
			_ = c.SendDatagram([]byte{0}) // fails only if the connection has ended
		}
		wait.For(open, idlePingEvery)
	}
	if !wait.For(open, c.RTT()) {
		return 0, 0
	}
	s := c.quic.ConnectionStats()
	return s.SmoothedRTT, s.MeanDeviation
}
