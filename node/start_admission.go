package node

import (
	"sync"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/internal/mesh/copies"
	"github.com/edgereel/edgereel/transport"
)

// startAdmission keeps copies of voters out of the mesh, and stops this process if it is one
// (PROTOCOL 22). It must run before the node dials.
func (n *Node) startAdmission() error {
	n.gate = consensus.NewGate()
	watch := copies.NewWatch(copies.Config{Node: n.cfg.Node, Mesh: n.rpc, Voters: n.knownVoters, Metrics: n.tel.Metrics, Log: n.log})
	n.runUntilClose("report of refused copies", watch.Run)
	var exit sync.Once
	n.mesh.AdmitOneProcess(transport.AdmissionConfig{
		Process: n.incarnation.Run, Verified: n.gate.Opened(), IsVoter: n.policy.IsVoter, Confirm: watch.Confirm, OnCopy: watch.Refused,
		OnRefused: func(err error) { exit.Do(func() { n.fatal(copies.Advise(err)) }) },
	})
	return nil
}

// knownVoters returns the voters of this node's groups, or those of the registry if it has none open.
func (n *Node) knownVoters() []string {
	if n.groups.Load() == nil {
		return n.placement.Now().Registry.Voters
	}
	if voters := n.roster.RaftVoters(); len(voters) > 0 {
		return voters
	}
	return n.registry.Presumed()
}
