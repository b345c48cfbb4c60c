package sim

import (
	"sync"
	"time"
)

// clock is a member's wall clock. The mutex guards all fields.
type clock struct {
	mu    sync.Mutex
	bent  time.Time
	ahead time.Duration
	drift float64 // fraction by which the clock runs fast since the last call to bend
}

func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	return now.Add(c.ahead + time.Duration(c.drift*float64(now.Sub(c.bent))))
}

func (c *clock) bend(ahead time.Duration, drift float64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bent, c.ahead, c.drift = time.Now(), ahead, drift
}
