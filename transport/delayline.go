package transport

import (
	"net"
	"sync"
	"time"
)

// delayLine sends packets in order after a fixed delay. A single goroutine sleeps
// until the oldest packet is due and then sends all due packets, so no packet needs
// its own timer.
type delayLine struct {
	late  time.Duration
	limit int
	sleep func(time.Duration) // used for waits up to exactWithin; if nil, timers are used
	send  func(*delayed)
	wake  chan struct{} // signals that a packet was queued; has capacity 1
	ended chan struct{}
	over  chan struct{}
	close func()

	// mu guards the rest and is never held while packets are sent.
	mu    sync.Mutex
	queue []*delayed // ordered by due time
	bytes int
	spare []*delayed
}

// delayed is a queued packet that waits for its send time.
type delayed struct {
	due       time.Time
	data, oob []byte
	addr      *net.UDPAddr
}

// exactWithin is the longest wait for which preciseSleep is used instead of a runtime
// timer. Runtime timers can fire a millisecond late on an idle machine.
const exactWithin = 1500 * time.Microsecond

// maxSpare bounds the packets kept for reuse.
const maxSpare = 1024

func newDelayLine(late time.Duration, limit int, sleep func(time.Duration), send func(*delayed)) *delayLine {
	l := &delayLine{
		late: late, limit: limit, sleep: sleep, send: send,
		wake: make(chan struct{}, 1), ended: make(chan struct{}), over: make(chan struct{}),
	}
	l.close = sync.OnceFunc(func() {
		close(l.over)
		<-l.ended
	})
	go l.run()
	return l
}

// put queues a copy of a packet. If the queue is full, it drops the packet and returns
// false.
func (l *delayLine) put(data, oob []byte, addr *net.UDPAddr) bool {
	due := time.Now().Add(l.late)
	l.mu.Lock()
	if l.bytes+len(data) > l.limit {
		l.mu.Unlock()
		return false
	}
	var p *delayed
	if n := len(l.spare); n > 0 {
		p, l.spare = l.spare[n-1], l.spare[:n-1]
	} else {
		p = &delayed{}
	}
	// Keep the queue sorted even if concurrent senders read the clock out of order.
	if n := len(l.queue); n > 0 && due.Before(l.queue[n-1].due) {
		due = l.queue[n-1].due
	}
	p.due, p.data, p.oob, p.addr = due, append(p.data[:0], data...), append(p.oob[:0], oob...), addr
	l.queue = append(l.queue, p)
	l.bytes += len(data)
	l.mu.Unlock()
	select {
	case l.wake <- struct{}{}:
	default:
	}
	return true
}

func (l *delayLine) run() {
	defer close(l.ended)
	var batch []*delayed
	for {
		wait, any := l.next()
		switch {
		case !any:
			select {
			case <-l.wake:
			case <-l.over:
				return
			}
		case wait > 0:
			if !l.pause(wait) {
				return
			}
		default:
			batch = l.take(batch[:0])
			for _, p := range batch {
				l.send(p)
			}
			l.giveBack(batch)
		}
	}
}

// next returns how long the oldest packet has to wait.
func (l *delayLine) next() (wait time.Duration, any bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) == 0 {
		return 0, false
	}
	return time.Until(l.queue[0].due), true
}

// pause sleeps for up to d. It returns false if the line is closed.
func (l *delayLine) pause(d time.Duration) bool {
	if l.sleep != nil {
		if d <= exactWithin {
			l.sleep(d)
			return true
		}
		d -= exactWithin - exactWithin/3
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-l.over:
		return false
	}
}

// take removes all packets that are due.
func (l *delayLine) take(batch []*delayed) []*delayed {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for n < len(l.queue) && !l.queue[n].due.After(now) {
		l.bytes -= len(l.queue[n].data)
		n++
	}
	batch = append(batch, l.queue[:n]...)
	left := copy(l.queue, l.queue[n:])
	clear(l.queue[left:])
	l.queue = l.queue[:left]
	return batch
}

func (l *delayLine) giveBack(batch []*delayed) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spare = append(l.spare, batch[:min(len(batch), maxSpare-len(l.spare))]...)
}
