package doctor

import (
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

const updateFile = "`edgereel cluster login` updates the cluster file"

// silence reports the nodes that did not respond. The finding is a failure, except in
// two cases that get a warning:
//   - The node is known to be a non-voter, and is stopped or not in the cluster file.
//   - Gossip reports the node as alive, but another node responds at its address.
func (c *cluster) silence() {
	for _, n := range c.nodes {
		if n.Status != nil || n.Silence.Ours || len(c.blockedPeers(n.Name)) > 0 {
			continue
		}
		check, says, member := "node "+n.Name, n.Silence.Says, c.view.Member(n.Name)
		switch {
		case errors.Is(n.Err, admin.ErrOtherNode) && member.GetState() == "alive":
			c.warn(check, "not checked: "+says, n.Silence.Do)
		case len(c.view.Shards()) == 0 || c.view.Votes(n.Name) || c.view.MayVoteUnseen(n.Name):
			if stopped := c.stoppedBy(n.Name); len(stopped) > 0 {
				says += fmt.Sprintf("; without it there is no quorum in %s", admin.GroupNames(stopped))
			}
			c.fail(check, says, n.Silence.Do)
		case n.Unlisted:
			c.warn(check, "not checked: "+says, n.Silence.Do)
		case member.GetState() == "alive":
			c.fail(check, says+", although the other nodes see it running", n.Silence.Do)
		default:
			c.warn(check, "not checked: "+says, n.Silence.Do+". If it was removed on purpose, "+updateFile)
		}
	}
}

// unseenShards reports the shards for which no replica responded.
func (c *cluster) unseenShards() {
	if unseen := c.view.Unseen(); len(unseen) > 0 {
		c.fail(admin.GroupNames(unseen), "not checked: no replica responded", "start the voters, or check the network path to them")
	}
}

// rebalance reports a running rebalance, which explains extra voters and lagging replicas.
func (c *cluster) rebalance() {
	for _, n := range c.nodes {
		if plan := n.Rebalance; plan != nil {
			says := strings.TrimSuffix(fmt.Sprintf("%d of %d moves are done: %s", plan.GetMovesDone(), len(plan.GetMoves()), plan.GetWaitingFor()), ": ")
			c.warn("rebalance", says, "follow it with `edgereel cluster status`; if it makes no progress, see `edgereel cluster rebalance --help`")
		}
	}
}

// voterCounts warns about Raft groups whose number of voters is even or less than
// three.
func (c *cluster) voterCounts() {
	count := func(group string, voters []string) {
		switch n := len(voters); {
		case n == 0: // only a joining replica responded
		case n < 3:
			c.warn(group, fmt.Sprintf("it has %d voters, so one failure would cost it its quorum", n), "add a voter with `edgereel cluster invite`")
		case n%2 == 0:
			c.warn(group, fmt.Sprintf("it has %d voters (%s): an even number needs a larger quorum and survives no more failures than %d", n, strings.Join(voters, ", "), n-1),
				"unless a replacement or a rebalance is in progress, add a voter with `edgereel cluster invite` or remove one with `edgereel cluster decommission`")
		}
	}
	for _, s := range c.view.Shards() {
		count(fmt.Sprintf("shard %d", s.GetShard()), s.GetVoters())
	}
	count("registry", c.view.Registry().GetVoters())
}

func (c *cluster) drained() {
	for _, n := range c.nodes {
		if draining, _ := c.view.Draining(n.Name); draining && n.Status != nil && !n.hasEngineFault("self_test") {
			c.warn("node "+n.Name, "it is draining: it takes no new players and leads no shard", "restart it to put it back into service")
		}
	}
}

// unchecked reports the checks that could not run on the nodes that responded.
func (c *cluster) unchecked() {
	for _, n := range c.nodes {
		if n.Status != nil && n.Metrics == nil {
			c.warn("metrics of "+n.Name, fmt.Sprintf("its disk, clock, certificate, key providers and error counts were not checked: %v", n.MetricsErr),
				"run doctor again")
		}
	}
}
