package members

import (
	"slices"

	"github.com/edgereel/edgereel/node/membership"
)

// QuorumWithoutSelf reports whether every group in which this node votes would still
// have a quorum if the node stopped.
func (ro *Roster) QuorumWithoutSelf() bool {
	voters := map[uint32][]string{}
	if ro.RegistryLog != nil {
		voters[0] = ro.RegistryLog.Voters()
	}
	for _, shard := range ro.healthyShards() {
		if r := ro.Replicas.Get(shard); r != nil {
			voters[shard] = r.Group.Voters()
		}
	}
	return othersHaveQuorum(voters, ro.Gossip.Members())
}

// othersHaveQuorum reports whether the other healthy nodes are a majority of each
// group's voters. Group 0 is the registry.
func othersHaveQuorum(voters map[uint32][]string, members []membership.Member) bool {
	for group, names := range voters {
		healthy := 0
		for _, m := range members {
			up := !m.Self && m.State == membership.StateAlive && !m.Draining
			if up && slices.Contains(names, m.Node) && (group == 0 || slices.Contains(m.Keeps, group)) {
				healthy++
			}
		}
		if 2*healthy <= len(names) {
			return false
		}
	}
	return true
}
