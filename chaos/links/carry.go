package links

import (
	"container/heap"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// fate describes what the proxy does with one packet. The proxy sends one copy of the
// packet for each delay in the slice. A dropped packet therefore has no delays, and a
// duplicated packet has two.
type fate struct {
	after []time.Duration
	flip  int // the bit to flip, -1 for none
}

// untouched reports whether the packet is forwarded immediately and unchanged.
func (f fate) untouched() bool { return len(f.after) == 1 && f.after[0] == 0 && f.flip < 0 }

// carry forwards a packet according to the background and the rule of its link.
func (l *Links) carry(from, to string, data []byte, out net.PacketConn, dest netip.AddrPort) {
	now := time.Now()
	l.mu.Lock()
	pair := [2]string{from, to}
	due, arrives := l.wires[pair].cross(l.cfg.Rand, len(data), now)
	if !arrives {
		l.mu.Unlock()
		return
	}
	rule, bad := l.rules[pair]
	f := fate{after: []time.Duration{0}, flip: -1}
	if bad {
		var free time.Time
		f, free = decide(rule, l.cfg.Rand, len(data), due, l.free[pair])
		if rule.BytesPerSecond > 0 {
			l.free[pair] = free
		}
		if !f.untouched() {
			l.changed[pair]++
		}
	}
	l.mu.Unlock()
	if f.flip >= 0 {
		data[f.flip/8] ^= 1 << (f.flip % 8)
	}
	for _, after := range f.after {
		if after == 0 && due.Equal(now) {
			// Ignore write errors. As with real UDP, it is up to the original sender
			// to detect an unreachable peer.
			_, _ = out.WriteTo(data, net.UDPAddrFromAddrPort(dest))
			continue
		}
		l.line.add(packet{due: due.Add(after), data: slices.Clone(data), out: out, to: dest})
	}
}

// decide applies a rule to one packet. The last argument is the time at which a
// rate-limited link will have sent its queued packets. The second result is that time,
// updated for this packet.
func decide(rule Rule, r *rand.Rand, size int, now, free time.Time) (fate, time.Time) {
	chance := func(p float64) bool { return p > 0 && r.Float64() < p }
	if rule.Cut || chance(rule.Loss) {
		return fate{flip: -1}, free
	}
	wait := rule.Delay
	if rule.Jitter > 0 {
		wait += time.Duration(r.Int64N(int64(rule.Jitter)))
	}
	if rule.BytesPerSecond > 0 {
		start := now
		if free.After(now) {
			start = free
		}
		if start.Sub(now) > longestQueue {
			return fate{flip: -1}, free
		}
		free = start.Add(time.Duration(size) * time.Second / time.Duration(rule.BytesPerSecond))
		wait += free.Sub(now)
	}
	if chance(rule.Reorder) {
		wait += rule.ReorderBy
	}
	f := fate{after: []time.Duration{wait}, flip: -1}
	if chance(rule.Duplicate) {
		f.after = append(f.after, wait)
	}
	if size > 0 && chance(rule.Corrupt) {
		f.flip = r.IntN(size * 8)
	}
	return f, free
}

// line is a queue of delayed packets. One goroutine sends each packet when it is due.
// mu guards the fields after it.
type line struct {
	wake    chan struct{} // capacity 1; signals that a new packet is at the head of the queue
	stopped chan struct{}

	mu    sync.Mutex
	queue packets
	count uint64
}

// packet is a delayed packet. Packets due at the same time are sent in arrival order.
type packet struct {
	due   time.Time
	order uint64
	data  []byte
	out   net.PacketConn
	to    netip.AddrPort
}

func newLine() *line {
	return &line{wake: make(chan struct{}, 1), stopped: make(chan struct{})}
}

// maxWaiting limits the number of delayed packets. Further packets are dropped.
const maxWaiting = 1 << 16

func (l *line) add(p packet) {
	l.mu.Lock()
	if len(l.queue) >= maxWaiting {
		l.mu.Unlock()
		return
	}
	l.count++
	p.order = l.count
	heap.Push(&l.queue, p)
	first := l.queue[0].order == p.order
	l.mu.Unlock()
	if first {
		select {
		case l.wake <- struct{}{}:
		default:
		}
	}
}

func (l *line) stop() { close(l.stopped) }

func (l *line) run() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		due, wait := l.take(time.Now())
		for _, p := range due {
			_, _ = p.out.WriteTo(p.data, net.UDPAddrFromAddrPort(p.to))
		}
		timer.Reset(wait)
		select {
		case <-l.stopped:
			return
		case <-l.wake:
		case <-timer.C:
		}
	}
}

// take removes and returns the packets that are due, and the time until the next one.
func (l *line) take(now time.Time) (due []packet, wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.queue) > 0 && !l.queue[0].due.After(now) {
		due = append(due, heap.Pop(&l.queue).(packet))
	}
	if len(l.queue) == 0 {
		return due, time.Hour
	}
	return due, l.queue[0].due.Sub(now)
}

// packets is a min-heap ordered by due time.
type packets []packet

func (q packets) Len() int { return len(q) }

func (q packets) Less(i, j int) bool {
	if !q[i].due.Equal(q[j].due) {
		return q[i].due.Before(q[j].due)
	}
	return q[i].order < q[j].order
}

func (q packets) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *packets) Push(x any)   { *q = append(*q, x.(packet)) }

func (q *packets) Pop() any {
	old := *q
	p := old[len(old)-1]
	old[len(old)-1] = packet{}
	*q = old[:len(old)-1]
	return p
}
