package leader

import (
	"maps"
	"sync"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// cycles records the earliest start of each wallet's next round. It uses this node's
// clock, so skew in shard time can only delay a round (PROTOCOL 2). It holds roughly
// the wallets that played within the last cycle. The mutex guards all fields.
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
