package node

import "fmt"

// watchLiveness makes the liveness probe fail while one of this node's replicas is stalled.
// Raft heartbeats continue in that state, so no other node would notice it.
func (n *Node) watchLiveness() {
	for id, r := range n.replicas {
		n.tel.Health.Live.Check(fmt.Sprintf("shard %d", id), r.group.Stalled)
	}
	if n.registryLog != nil {
		n.tel.Health.Live.Check("registry", n.registryLog.Stalled)
	}
}
