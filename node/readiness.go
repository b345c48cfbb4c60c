package node

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
)

// watchHealth says when this node can serve: every shard it votes in has a
// leader and this replica has caught up with what it knows to be committed.
// An edge must reach a leader instead. Being alive never depends on a quorum.
func (n *Node) watchHealth() {
	for _, s := range n.cfg.Votes() {
		r := n.replicas[s.ID]
		n.tel.Health.Ready.Check(fmt.Sprintf("shard %d", s.ID), func() error {
			if n.roster.isOut(s.ID) {
				return errors.New(n.roster.trouble(s.ID))
			}
			return unready(r.group.Status())
		})
	}
	if len(n.replicas) == 0 {
		n.tel.Health.Ready.Set(upstreamCheck, errNoUpstream)
		u := &upstream{roster: n.roster, witness: witness{n.mesh, n.rpc}, ready: n.tel.Health.Ready, log: n.log}
		n.runUntilClose("readiness of the edge", u.run)
	}
	n.tel.Health.Started()
}

// unready says what keeps a replica from serving. It measures by the end of the log:
// after a start nobody has said yet how much of it is committed, and a replica that has
// to apply it all gives no vote meanwhile.
func unready(st consensus.Status) error {
	switch {
	case st.Leader == "":
		return errors.New("no leader is known")
	case st.Head.Epoch == 0:
		return errors.New("the shard is not founded yet")
	case st.LastIndex > st.AppliedIndex+maxReadyLag:
		return fmt.Errorf("%d entries behind", st.LastIndex-st.AppliedIndex)
	}
	return nil
}

// maxReadyLag is how many entries a ready replica may be behind.
const maxReadyLag = 1000
