package consensus

import (
	"testing"
	"time"
)

// A voter misses its own removal and that of another node. When the shard returns to that
// node, the two are a majority of the old configuration, and must not elect a second leader.
func TestGuard_ReturnedReplicaElectsNoStaleVoter(t *testing.T) {
	guardedCluster(t, 433, true, func(c *cluster, leader *simNode) {
		stale := c.other(leader.name)
		returned := c.other(leader.name, stale.name)
		c.crash(stale.name, 0)
		c.expel(stale.name)
		c.expel(returned.name)
		c.close(returned.name)
		c.replaceFolder(returned.name, "")
		c.rejoins = returned.name
		settle(5 * time.Second)
		c.open(returned.name)
		eventually(c.t, "the empty replica takes part", 10*time.Second, returned.group.TakesPart)
		c.restart(stale.name)
		eventually(c.t, "the stale replica takes part", 10*time.Second, stale.group.TakesPart)
		for range 100 {
			if settle(100 * time.Millisecond); stale.group.Leads() {
				c.t.Fatalf("%s leads %v while %s leads %v", stale.name, stale.group.Voters(), leader.name, leader.group.Voters())
			}
		}
	})
}
