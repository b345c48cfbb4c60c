package node

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/config"
)

// currentVoters returns the voters of all groups, sorted by name. One that gossip does not know
// has only its name.
func (n *Node) currentVoters() (voters []config.Peer) {
	names := n.roster.RaftVoters()
	for _, h := range n.placement.Now().Hosts {
		names = append(names, h.Node)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		m, _ := n.gossip.Member(name)
		voters = append(voters, config.Peer{Node: name, Region: m.Region, Mesh: m.Mesh, Public: m.Public})
	}
	return voters
}

func (n *Node) otherVoters() (names []string) {
	for _, voter := range n.currentVoters() {
		if voter.Node != n.cfg.Node {
			names = append(names, voter.Node)
		}
	}
	return names
}

// farthestRTT returns the round trip to the farthest connected voter.
func (n *Node) farthestRTT() (farthest time.Duration) {
	for _, voter := range n.currentVoters() {
		rtt, _ := n.mesh.CallRTT(voter.Node)
		farthest = max(farthest, rtt)
	}
	return farthest
}
