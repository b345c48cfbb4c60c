package consensus

import "time"

// Parameters for pacing entries.
const (
	// fillOps is the number of ready operations at which an entry is sent immediately.
	// With fewer operations the proposer waits for more (see pace), which makes
	// batches larger and costs no throughput.
	fillOps = 192
	// minPace is the shortest time between two entries that are not full.
	minPace = 500 * time.Microsecond
	// idleCheck is how long the proposer sleeps if it has no deadline.
	idleCheck = time.Hour
)

// pace decides when to send the next entry. An idle shard sends immediately. While
// entries are in flight, the next one is sent when fillOps operations are ready, or
// after 1/maxInFlight of the typical commit latency. A slow quorum thus gets evenly
// spaced entries, and a fast one gets few, large ones.
type pace struct {
	sent    time.Time
	typical time.Duration
}

// learn adds one commit latency to the moving average.
func (c *pace) learn(took time.Duration) {
	if c.typical == 0 {
		c.typical = took
		return
	}
	c.typical += (took - c.typical) / 8
}

func (c *pace) gap() time.Duration { return max(c.typical/maxInFlight, minPace) }

// mayGo reports whether the proposer may prepare and send the next entry now.
func (p *proposer) mayGo() bool {
	next := p.queues.peek()
	switch {
	case next == nil:
		return false
	case len(p.flying) == 0:
		return true
	case p.blocked():
		return false
	case p.queues.readyCount() >= fillOps:
		return true
	}
	return time.Since(p.pace.sent) >= p.pace.gap()
}

// nextWake returns how long the proposer may sleep, and the number of tasks in the
// inbox that should wake it earlier.
func (p *proposer) nextWake() (wait time.Duration, wakeAt int) {
	next, missing := p.queues.peek(), fillOps-p.queues.readyCount()
	switch {
	case len(p.flying) == 0:
		return idleCheck, 1
	case p.blocked():
		// Nothing can be sent until an entry completes. Wake only to empty a full
		// inbox.
		return idleCheck, p.cfg.QueueSize
	case next == nil:
		// The first task to arrive starts the pacing timer.
		return idleCheck, 1
	}
	return max(p.pace.gap()-time.Since(p.pace.sent), 0), missing
}

// blocked reports whether an entry must complete before the next can be sent. That is
// so if the pipeline is full, or if a shard-wide task is in flight or next.
func (p *proposer) blocked() bool {
	next := p.queues.peek()
	return len(p.flying) == maxInFlight || len(p.flying) > 0 && (p.alone || next != nil && next.shardWide())
}
