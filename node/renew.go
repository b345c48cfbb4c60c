package node

import (
	"errors"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/membership"
)

// ErrRenews is what Run returns when the node has stopped as planned because a replica
// stopped for a difference. The caller opens the node again, which takes a fresh copy
// or, where the replica was found right, goes on with it.
var ErrRenews = errors.New("the node starts again to bring a stopped replica back")

// renewWhenSpare ends Run once a time has passed and no group needs this node.
func (n *Node) renewWhenSpare(after time.Duration) {
	for pause := after; wait.For(n.ctx, pause); pause = rejoinEvery {
		if n.roster.spare() {
			n.renews()
			return
		}
	}
}

// spare says whether each group in which this node votes has a majority without it.
func (ro *roster) spare() bool {
	voters := map[uint32][]string{}
	if ro.registryLog != nil {
		voters[0] = ro.registryLog.Voters()
	}
	for _, shard := range ro.keeps() {
		voters[shard] = ro.replicas[shard].group.Voters()
	}
	return othersSuffice(voters, ro.members.Members())
}

// othersSuffice says whether the other members make a majority of each group's voters.
// Group 0 is the registry.
func othersSuffice(voters map[uint32][]string, members []membership.Member) bool {
	for group, names := range voters {
		sound := 0
		for _, m := range members {
			up := !m.Self && m.State == membership.StateAlive && !m.Draining
			if up && slices.Contains(names, m.Node) && (group == 0 || slices.Contains(m.Keeps, group)) {
				sound++
			}
		}
		if 2*sound <= len(names) {
			return false
		}
	}
	return true
}
