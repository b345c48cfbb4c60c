// Package busy detects a loop that has begun a unit of work and does not finish it.
package busy

import (
	"fmt"
	"sync"
	"time"
)

// Limit is how long work that normally takes milliseconds may run before it counts as stalled.
const Limit = 30 * time.Second

// A Timer measures the current unit of work of one goroutine. The zero value is idle.
type Timer struct {
	mu    sync.Mutex // never held during the work, so Check cannot block on it
	since time.Time
}

// Start marks the beginning of a unit of work, and the end of the previous one.
func (t *Timer) Start(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.since = now
}

// Stop marks the goroutine as idle.
func (t *Timer) Stop() { t.Start(time.Time{}) }

// Check returns an error that names the loop if its current work has run for more than limit.
func (t *Timer) Check(loop string, now time.Time, limit time.Duration) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if took := now.Sub(t.since); !t.since.IsZero() && took > limit {
		return fmt.Errorf("the %s has been stalled for %s: restart the node", loop, took.Round(time.Second))
	}
	return nil
}
