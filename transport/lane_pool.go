package transport

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// poolLanes fill 50 Mbit/s at a round trip of 300 ms and 0.1% loss.
	poolLanes = 32
	// fewLanes is the size up to which a pool doubts that the delay is its own queue.
	fewLanes = poolLanes / 4
	// rttPerLane limits the lanes of a short link, which needs fewer.
	rttPerLane = 4 * time.Millisecond
	// A link is full if packets queue for fullDelay. One that drops packets instead of queueing
	// them is full at fullLossPercent, measured over at least lossSample packets.
	fullDelay       = 25 * time.Millisecond
	fullLossPercent = 5
	lossSample      = 200
	// minAdjustEvery is the shortest interval between changes, which is otherwise a round trip.
	minAdjustEvery = 50 * time.Millisecond
)

// lanePool shares the lanes to one peer among the transfers that catch it up. A sender has a
// lane to itself while it writes one piece. The pool uses more lanes while senders wait and the
// link has room, and fewer when the link is full, down to one. It thus leaves room for play.
type lanePool struct {
	// conn returns nil if the lane is not connected.
	conn func(lane int) *Conn

	mu        sync.Mutex
	busy      [poolLanes]bool
	extra     int // the lanes in use beyond the first
	waiting   []laneRequest
	adjusting bool
	// counted holds the lanes' counters at the last adjustment. sent and lost are the loss sample.
	counted    [poolLanes]ConnStats
	sent, lost uint64
	dropping   bool
	base       baseline
	// paused is set while senders wait for a measurement of the baseline.
	paused bool
}

type laneRequest struct {
	granted chan int
	urgent  bool
}

// acquire waits for a free lane. Senders are served in order, the urgent ones first.
func (p *lanePool) acquire(ctx context.Context, urgent bool) (int, error) {
	granted := make(chan int, 1)
	p.mu.Lock()
	p.waiting = append(p.waiting, laneRequest{granted, urgent})
	if !p.adjusting {
		p.adjusting = true
		if _, connected := p.stats(0); !connected {
			p.extra, p.dropping, p.base = 0, false, baseline{} // the link may have changed since the last transfer
		}
		time.AfterFunc(minAdjustEvery, p.adjust)
	}
	p.grant()
	p.mu.Unlock()
	select {
	case lane := <-granted:
		return lane, nil
	case <-ctx.Done():
	}
	p.mu.Lock()
	p.waiting = slices.DeleteFunc(p.waiting, func(r laneRequest) bool { return r.granted == granted })
	p.mu.Unlock()
	if len(granted) > 0 {
		p.release(<-granted)
	}
	return 0, ctx.Err()
}

func (p *lanePool) release(lane int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy[lane] = false
	if p.paused && !slices.Contains(p.busy[:], true) {
		go p.rebase()
	}
	p.grant()
}

func (p *lanePool) grant() {
	for lane := 0; !p.paused && lane <= p.extra && len(p.waiting) > 0; lane++ {
		if !p.busy[lane] {
			p.busy[lane] = true
			next := max(slices.IndexFunc(p.waiting, func(r laneRequest) bool { return r.urgent }), 0)
			p.waiting[next].granted <- lane
			p.waiting = slices.Delete(p.waiting, next, next+1)
		}
	}
}

// adjust changes the number of lanes once per round trip, for as long as any is busy.
func (p *lanePool) adjust() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.adjusting = slices.Contains(p.busy[:], true); !p.adjusting {
		return
	}
	shortest, current, settled := p.measure()
	base := p.base.observe(shortest, current)
	if len(p.waiting) > 0 && p.base.due(p.extra < fewLanes && current-base >= fullDelay/2) {
		p.paused = true // the last sender to finish starts rebase
		return
	}
	switch {
	case p.dropping || current-base > fullDelay:
		p.extra = p.extra * 7 / 8
	case settled && len(p.waiting) > 0 && current-base < fullDelay/2:
		p.extra = min(p.extra+1+p.extra/4, int(base/rttPerLane), poolLanes-1)
		p.grant()
	}
	time.AfterFunc(max(current, minAdjustEvery), p.adjust)
}

// rebase measures the baseline of a paused pool, and resumes it.
func (p *lanePool) rebase() {
	var rtt, jitter time.Duration
	if conn := p.conn(0); conn != nil {
		rtt, jitter = conn.idleRTT()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	shortest, _, _ := p.measure()
	p.base.set(shortest, rtt, jitter)
	p.paused = false
	p.grant()
	// The lanes' round trips show the new traffic only after it has been acknowledged.
	time.AfterFunc(max(2*rtt, minAdjustEvery), p.adjust)
}

// stats returns false until a lane has measured a round trip.
func (p *lanePool) stats(lane int) (ConnStats, bool) {
	conn := p.conn(lane)
	if conn == nil {
		return ConnStats{}, false
	}
	return conn.Stats(), conn.hasRTT()
}

// measure returns the link's shortest round trip and the busy lanes' mean one. settled is false
// while a lane is connecting, because its traffic is yet to come.
func (p *lanePool) measure() (shortest, current time.Duration, settled bool) {
	var sending time.Duration
	settled = true
	for lane, busy := range p.busy {
		now, connected := p.stats(lane)
		before := p.counted[lane]
		p.counted[lane] = now
		if !connected {
			settled = settled && !busy
			continue
		}
		if shortest == 0 || now.MinRTT < shortest {
			shortest = now.MinRTT
		}
		if busy {
			current, sending = current+now.SmoothedRTT, sending+1
		}
		// A new lane is skipped, because a distant handshake is retransmitted even without loss.
		if before.PacketsSent > 0 {
			p.sent += now.PacketsSent - min(before.PacketsSent, now.PacketsSent)
			p.lost += now.PacketsLost - min(before.PacketsLost, now.PacketsLost)
		}
	}
	if p.sent >= lossSample {
		p.dropping, p.sent, p.lost = p.lost*100 > p.sent*fullLossPercent, 0, 0
	}
	return shortest, current / max(sending, 1), settled
}
