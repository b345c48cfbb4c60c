package doctor

import (
	"fmt"
	"strings"
)

// addresses reports the voters that run behind a dead load balancer or firewall.
func (c *cluster) addresses() {
	for _, n := range c.nodes {
		if peers := c.blockedPeers(n.Name); len(peers) > 0 {
			c.fail("node "+n.Name, fmt.Sprintf("it is running and calls other nodes, but %s cannot reach its address", strings.Join(peers, ", ")),
				"check the load balancer, firewall and DNS name in front of it, for both UDP and TCP; it does not lead while a majority cannot reach it")
		}
	}
}

// blockedPeers returns the nodes that failed to call a node back between the two readings
// of the metrics. They only try at its request, so any result proves that it is running.
func (c *cluster) blockedPeers(node string) (peers []string) {
	for _, n := range c.nodes {
		if n.Metrics.grown("edgereel_peer_address_failures_total", "peer")[node] > 0 {
			peers = append(peers, n.Name)
		}
	}
	return peers
}
