package shardsim

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// Parameters of the CPU stalls in the Return fault.
const (
	slowFor = time.Minute
	// slowMost is the longest stall. It is chosen to expose a leader lease that is too
	// short. A lease computed purely from an idle cluster's round-trip times would
	// expire during such a stall. A correct lease does not, because nodes on separate
	// hosts use a minimum lease of about twice this value.
	slowMost = 160 * time.Millisecond
	// slowElections is the number of elections tolerated. Most runs have none.
	slowElections = 4
)

// comeBack restarts the nodes one by one, with timers fitted to the measured
// round-trip time. It then stalls their CPUs and checks that leadership stays stable.
func (c *Cluster) comeBack(f Fault) error {
	trip := 2 * (c.cfg.Between.Delay + c.cfg.Between.Jitter)
	c.cfg.Timers.Lease, c.cfg.Timers.Heartbeat = 0, 0
	c.cfg.Timers = c.cfg.Timers.Fit(trip, trip, true)
	for _, m := range c.members {
		if err := c.stop(m); err != nil {
			return err
		}
		if err := c.holdAndStart(f.Hold/4, m); err != nil {
			return err
		}
		if err := c.Recovered(caughtUpWithin); err != nil {
			return err
		}
	}
	before := c.terms()
	turns := rand.New(rand.NewPCG(c.cfg.Seed, uint64(f.KeepUnsynced))) //nolint:gosec // not security-sensitive
	if err := c.stallRandomly(turns, c.members, slowMost, slowFor); err != nil {
		return err
	}
	for shard, term := range c.terms() {
		if held := term - before[shard]; held > slowElections {
			return fmt.Errorf("shard %d held %d elections in %s although only processors were slow", shard, held, slowFor)
		}
	}
	return nil
}
