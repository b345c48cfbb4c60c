package leader

import (
	"maps"
	"sync"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// cycles enforces the minimum time between rounds. It records when each wallet that
// played recently may start its next round, by this node's clock. The ledger checks
// the same limit against the time in the Raft log. A round must pass both checks, so
// an error in the log's time can delay a round but not allow it early (PROTOCOL 2).
// The mutex guards all fields.
type cycles struct {
	mu    sync.Mutex
	until map[wallet.ID]time.Time
	// sweepAt is the map size at which expired entries are next removed.
	sweepAt int
}

const firstSweep = 1024

func (c *cycles) get(id wallet.ID) (time.Time, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	until, ok := c.until[id]
	return until, ok
}

func (c *cycles) set(id wallet.ID, now, until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.until) >= max(c.sweepAt, firstSweep) {
		maps.DeleteFunc(c.until, func(_ wallet.ID, t time.Time) bool { return !now.Before(t) })
		c.sweepAt = 2 * len(c.until)
	}
	c.until[id] = until
}

func ceilMS(d time.Duration) int64 { return (d + time.Millisecond - 1).Milliseconds() }
