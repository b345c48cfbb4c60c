package links

import (
	"math/rand/v2"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// Background describes one direction of a healthy link. A Rule adds to its effects, and
// Changed does not count them. It never reorders packets.
type Background struct {
	Delay  time.Duration
	Jitter time.Duration // a random delay in [0, Jitter) is added to Delay
	Loss   float64       // a probability in [0, 1]
	// BandwidthMbit is 0 for no limit. Packets that would wait longer than 100 ms are dropped.
	BandwidthMbit float64
}

// SetBackground sets the healthy state of the link from one endpoint (a node or Players) to another.
func (l *Links) SetBackground(from, to string, b Background) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wires[[2]string{from, to}] = &wire{Background: b}
}

// wire is a link's background and its queue. A nil wire is a perfect link.
type wire struct {
	Background
	queue simnet.Queue
}

// cross decides whether and when a packet reaches the other end.
func (w *wire) cross(r *rand.Rand, size int, now time.Time) (due time.Time, arrives bool) {
	if w == nil || w.Background == (Background{}) {
		return now, true
	}
	if r.Float64() < w.Loss || w.queue.Full(now) {
		return due, false
	}
	return w.queue.Add(now, size, w.BandwidthMbit, w.Delay+time.Duration(r.Float64()*float64(w.Jitter))), true
}
