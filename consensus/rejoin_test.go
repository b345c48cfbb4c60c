package consensus

import (
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// The voters that a node is configured with are those that founded its shard. One of them
// has left for good when the node loses its disk: it comes back all the same.
func TestMembers_NewDiskAfterAFounderLeft(t *testing.T) {
	guardedCluster(t, 405, true, func(c *cluster, leader *simNode) {
		founders := slices.Clone(c.names)
		c.fill(leader, "before", 3)
		gone := c.other(leader.name).name
		victim := c.other(leader.name, gone).name
		c.founders = founders
		c.addHost("d")
		c.join("d")
		c.admit("d")
		c.expel(gone)
		c.leave(gone)
		settle(3 * time.Second)

		c.crash(victim, 0)
		c.replaceFolder(victim, "")
		c.rejoins = victim
		c.restart(victim)
		c.expel(victim)
		c.admit(victim)
		c.leader("").must(deposit(wallet.ID{1}, "after", 5))
		poll.Until(t, "it takes part", 20*time.Second, c.nodes[victim].group.TakesPart)
		c.agree()
	})
}
