package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// addresses reports voters that are running but that their peers cannot reach, for
// example because of a failed load balancer or a firewall.
func (c *cluster) addresses() {
	for _, n := range c.nodes {
		peers := slices.DeleteFunc(c.blockedPeers(n.Name), func(peer string) bool { return c.hasPathFault(peer, n.Name) })
		if len(peers) > 0 {
			c.fail("node "+n.Name, fmt.Sprintf("it is running and calls other nodes, but %s cannot reach its address", strings.Join(peers, ", ")),
				"check the load balancer, firewall and DNS name in front of it, for both UDP and TCP; it does not lead while a majority cannot reach it")
		}
	}
}

// blockedPeers returns the peers that failed to reach the given node's address between
// the two metrics scrapes. Peers test the address only at the node's request, so a
// failed test also proves that the node is running.
func (c *cluster) blockedPeers(node string) (peers []string) {
	for _, n := range c.nodes {
		if n.Metrics.grown("edgereel_peer_address_failures_total", "peer")[node] > 0 {
			peers = append(peers, n.Name)
		}
	}
	return peers
}
