package consensus

import "time"

// Rules of the pace.
const (
	// fillOps is from how many operations on an entry goes while others are in
	// flight: below it, waiting makes entries fuller at no loss of throughput.
	fillOps = 192
	// minPace is the shortest time between two entries that are not full.
	minPace = 500 * time.Microsecond
	// idleCheck is after how long the proposer looks though nothing happened.
	idleCheck = time.Hour
)

// pace says when an entry may go beside others. An idle shard sends at once.
// With entries in flight the next one goes when it is worth its cost, or when
// its share of a commit's time has passed since the last: so a slow quorum is
// filled with entries evenly, and a quick one carries few and full ones.
type pace struct {
	sent    time.Time
	typical time.Duration
}

// learn takes the time from an entry's sending to its answer.
func (c *pace) learn(took time.Duration) {
	if c.typical == 0 {
		c.typical = took
		return
	}
	c.typical += (took - c.typical) / 8
}

func (c *pace) gap() time.Duration { return max(c.typical/maxInFlight, minPace) }

// mayGo says whether the next entry may be made now.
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

// patience is for how long nothing needs to be done unless something happens,
// and how many tasks it takes in the inbox to be something.
func (p *proposer) patience() (wait time.Duration, quorum int) {
	next, missing := p.queues.peek(), fillOps-p.queues.readyCount()
	switch {
	case len(p.flying) == 0:
		return idleCheck, 1
	case p.blocked():
		// Only a landing changes anything; a full inbox is emptied all the same.
		return idleCheck, p.cfg.QueueSize
	case next == nil:
		// The first task that comes sets the clock.
		return idleCheck, 1
	}
	return max(p.pace.gap()-time.Since(p.pace.sent), 0), missing
}

// blocked says that only a landing lets the next entry go: there is no room, or
// what concerns the whole shard is in flight or next.
func (p *proposer) blocked() bool {
	next := p.queues.peek()
	return len(p.flying) == maxInFlight || len(p.flying) > 0 && (p.alone || next != nil && next.shardWide())
}
