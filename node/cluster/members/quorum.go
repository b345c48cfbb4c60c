package members

import (
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/membership"
)

// QuorumWithoutSelf reports whether every group in which this node votes would still
// have a quorum if the node stopped. Gossip can only veto the verdicts: it covers the
// voters that are about to stop.
func (ro *Roster) QuorumWithoutSelf(verdict func(group uint32, voters []string) *edgereelv1.GroupHealth) bool {
	voters := map[uint32][]string{}
	if ro.RegistryLog != nil {
		voters[0] = ro.RegistryLog.Voters()
	}
	for _, shard := range ro.healthyShards() {
		if r := ro.Replicas.Get(shard); r != nil {
			voters[shard] = r.Group.Voters()
		}
	}
	for group, names := range voters {
		if slices.Contains(verdict(group, names).GetNeededNodes(), ro.Config.Node) {
			return false
		}
	}
	return othersHaveQuorum(voters, ro.Gossip.Members())
}

// othersHaveQuorum reports whether the other running nodes are a majority of each
// group's voters. Group 0 is the registry.
func othersHaveQuorum(voters map[uint32][]string, members []membership.Member) bool {
	for group, names := range voters {
		running := 0
		for _, m := range members {
			up := !m.Self && m.State == membership.StateAlive && !m.Draining
			if up && slices.Contains(names, m.Node) && (group == 0 || slices.Contains(m.Keeps, group)) {
				running++
			}
		}
		if 2*running <= len(names) {
			return false
		}
	}
	return true
}
