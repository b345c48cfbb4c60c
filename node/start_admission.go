package node

import (
	"sync"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/mesh/links"
	"github.com/edgereel/edgereel/transport"
)

// startAdmission keeps copies of voters out of the mesh, and stops this process if it is one
// (PROTOCOL 22). It must run before the node dials.
func (n *Node) startAdmission() error {
	n.gate = consensus.NewGate()
	watch := links.NewWatch(n.tel.Metrics, n.log)
	n.runUntilClose("report of refused copies", watch.Run)
	var exit sync.Once
	n.mesh.AdmitOneProcess(transport.AdmissionConfig{
		Process: n.incarnation.Run, Verified: n.gate.Opened(), IsVoter: n.policy.IsVoter, OnCopy: watch.Refused, OnWait: watch.Waits,
		OnRefused: func(err error) { exit.Do(func() { n.fatal(links.Advise(err)) }) },
	})
	return nil
}
