package consensus

import (
	"math/bits"
	"time"
)

// Parameters for pacing entries.
const (
	// fillOps is the number of ready operations at which an entry is sent immediately.
	// With fewer operations the proposer waits for more (see pace), which makes
	// batches larger and costs no throughput.
	fillOps = 192
	// minPace is the shortest time between two entries that are not full.
	minPace = 500 * time.Microsecond
	// Without congestion, a slot is at most the commit latency divided by slotsPerCommit. It
	// reaches that length when the shard has fullSlotOps operations in flight.
	slotsPerCommit = 4
	fullSlotOps    = 8
	// fastestMemory is the time in which the lowest latency follows a higher one.
	fastestMemory = 8 * time.Second
	// maxSlot limits how long a shard collects operations for one entry.
	maxSlot = 32 * time.Millisecond
	// idleCheck is how long the proposer sleeps if it has no deadline.
	idleCheck = time.Hour
)

// pace decides when to send the next entry. An idle node sends immediately. While
// entries are in flight, the next one is sent when fillOps operations are ready, or
// after 1/maxInFlight of the typical commit latency. A slow quorum thus gets evenly
// spaced entries, and a fast one gets few, large ones.
//
// Under load, a shard sends only at the end of a time slot. Slots are aligned to the wall clock,
// so the entries of different shards leave together and share packets, syncs and wake-ups.
//   - A slot is a fraction of the commit latency, and grows with the shard's operations in flight.
//     This matters if the quorum is in another region.
//   - If commits on a busy node take much longer than they can, CPUs or disks are congested. A
//     slot is then at most as long as that extra latency. If congestion is most of a commit's time,
//     the slot is twice as long, because fuller entries then save more time than the wait costs.
type pace struct {
	// load is the node's, and ops counts this shard's operations in flight.
	load *Load
	ops  int
	// began is when the preparation of the last entry started. Evaluation counts toward the gap.
	began time.Time
	// typical is the moving average of an entry's commit latency.
	typical time.Duration
	// fastest is the lowest recent latency. It rises slowly, in case the quorum has changed.
	// learned is when it was last updated.
	fastest time.Duration
	learned time.Time
	// slotEnd is when the ready tasks are due. It is zero if they are not waiting for a slot.
	slotEnd time.Time
}

func (c *pace) sent(ops int) {
	c.ops += ops
	c.load.sent(ops)
}

func (c *pace) resolved(ops int) {
	c.ops -= ops
	c.load.resolved(ops)
}

// learn adds a committed entry to the moving averages.
func (c *pace) learn(took time.Duration) {
	weight := min(time.Since(c.learned).Seconds()/fastestMemory.Seconds(), 1)
	c.learned = time.Now()
	if c.typical == 0 {
		c.typical, c.fastest = took, took
		return
	}
	c.typical += (took - c.typical) / 8
	c.fastest = min(took, c.typical, c.fastest+time.Duration(weight*float64(took-c.fastest)))
}

func (c *pace) gap() time.Duration { return max(c.typical/maxInFlight, minPace) }

// slot returns the length of a time slot, or 0 if the shard does not use slots. It is a power
// of two milliseconds, so that the slots of shards with different latencies end together.
func (c *pace) slot() time.Duration {
	full := c.typical / slotsPerCommit
	limit := full * time.Duration(min(c.ops, fullSlotOps)) / fullSlotOps
	if extra := c.typical - c.fastest; extra > full && c.load.busy() {
		limit = extra
		if extra > c.fastest {
			limit *= 2
		}
	}
	ms := uint64(min(limit, maxSlot).Milliseconds())
	if ms == 0 {
		return 0
	}
	return time.Millisecond << (bits.Len64(ms) - 1)
}

// delay returns how much longer the ready tasks should wait for others to join them.
func (c *pace) delay(inFlight int) time.Duration {
	now, slot := time.Now(), c.slot()
	if slot > 0 && c.slotEnd.IsZero() {
		// Add keeps the monotonic reading, so a step of the wall clock cannot extend the wait.
		c.slotEnd = now.Add(slot - time.Duration(now.UnixNano())%slot)
	}
	var delay time.Duration
	if !c.slotEnd.IsZero() {
		delay = c.slotEnd.Sub(now)
	}
	// Without the gap, slots that are short for a distant quorum would fill the pipeline.
	if inFlight > 0 && c.gap() > slot {
		delay = max(delay, c.gap()-now.Sub(c.began))
	}
	return max(delay, 0)
}

// span limits the time spent preparing one entry. It grows with the commit latency, or a full
// pipeline to a distant quorum would leave the cores idle most of the time.
func (c *pace) span() time.Duration { return min(max(c.gap(), prepareSpan), maxSlot) }

// mayGo reports whether the proposer may prepare and send the next entry now.
func (p *proposer) mayGo() bool {
	ready := p.queues.readyCount()
	if ready == 0 {
		p.pace.slotEnd = time.Time{}
		return false
	}
	return !p.blocked() && (ready >= fillOps || p.pace.delay(len(p.flying)) == 0)
}

// nextWake returns how long the proposer may sleep, and the number of tasks in the
// inbox that should wake it earlier.
func (p *proposer) nextWake() (wait time.Duration, wakeAt int) {
	ready := p.queues.readyCount()
	switch {
	case p.blocked():
		// Nothing can be sent until an entry completes. Wake only to empty a full
		// inbox.
		return idleCheck, p.cfg.QueueSize
	case ready == 0:
		// The first task to arrive starts the pacing timer.
		return idleCheck, 1
	}
	return p.pace.delay(len(p.flying)), fillOps - ready
}

// blocked reports whether an entry must complete before the next can be sent. That is
// so if the pipeline is full, or if a shard-wide task is in flight or next.
func (p *proposer) blocked() bool {
	next := p.queues.peek()
	return len(p.flying) == maxInFlight || len(p.flying) > 0 && (p.alone || next != nil && next.shardWide())
}
