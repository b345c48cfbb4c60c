//go:build faults

package inject

import (
	"sync"
	"time"
	"unsafe"
)

// clock is the node's wall clock. The mutex guards the fields after it.
type clock struct {
	mu    sync.Mutex
	jump  time.Duration
	ppm   int64
	since time.Time // when it began to drift
}

// now returns the current time with the injected jump and drift applied.
func (c *clock) now() time.Time {
	t := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return shift(t, c.jump+c.drifted(t))
}

func (c *clock) drifted(t time.Time) time.Duration {
	if c.ppm == 0 {
		return 0
	}
	return time.Duration(t.Sub(c.since).Microseconds() * c.ppm / 1000)
}

func (c *clock) set(jump time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jump = jump
}

func (c *clock) drift(ppm int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ppm, c.since = ppm, time.Now()
}

// shift changes the wall-clock reading of t but not its monotonic reading, as setting
// the system clock does. Time.Add is unsuitable because it also changes the monotonic
// reading, which would distort the durations that the node measures.
//
// The function depends on the layout of time.Time, which a test verifies. If a time
// has a monotonic reading, its first word holds 33 bits of seconds above 30 bits of
// nanoseconds.
func shift(t time.Time, by time.Duration) time.Time {
	const nanosBits, monotonic = 30, 1 << 63
	word := (*uint64)(unsafe.Pointer(&t)) //nolint:gosec // see above
	if *word&monotonic == 0 {
		return t.Add(by) // simulated time has no monotonic reading
	}
	nanos := int64(*word&(1<<nanosBits-1)) + int64(by%time.Second)
	seconds := int64(by / time.Second)
	switch {
	case nanos < 0:
		nanos, seconds = nanos+int64(time.Second), seconds-1
	case nanos >= int64(time.Second):
		nanos, seconds = nanos-int64(time.Second), seconds+1
	}
	*word = uint64(int64(*word>>nanosBits)+seconds)<<nanosBits | uint64(nanos)
	return t
}
