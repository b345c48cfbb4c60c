package doctor

import (
	"fmt"
	"net"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const raiseMTU = "raise the MTU of every link and tunnel on that path to at least 1,280 bytes"

// lookups reports the nodes that cannot resolve the members' host names. That is only a warning
// while they reach those members at their last known addresses.
func (c *cluster) lookups() {
	const repair = "check the name servers of its host and those DNS records; its log has the resolver's error"
	for _, n := range c.nodes {
		var hosts, lost []string
		for _, peer := range c.nodes {
			if host, fails := c.lookupFails(n, peer.Name); fails {
				hosts = append(hosts, host)
				if c.answers(peer.Name) && !seesAlive(n.Status, peer.Name) {
					lost = append(lost, peer.Name)
				}
			}
		}
		switch check, says := "DNS of "+n.Name, "it cannot look up "+strings.Join(hosts, ", "); {
		case len(lost) > 0:
			c.fail(check, says+", and does not reach "+strings.Join(lost, ", "), repair+"; then run doctor again")
		case len(hosts) > 0:
			c.warn(check, says+", so it relies on the last known addresses", repair)
		}
	}
}

func seesAlive(status *edgereelv1.StatusResponse, node string) bool {
	return slices.ContainsFunc(status.GetMembers(), func(m *edgereelv1.Member) bool { return m.GetNode() == node && m.GetState() == "alive" })
}

// lookupFails returns the host name of a member, and whether a node's lookups of it fail.
func (c *cluster) lookupFails(from Node, to string) (host string, fails bool) {
	host, _, err := net.SplitHostPort(c.view.Member(to).GetMeshAddress())
	return host, err == nil && slices.Contains(from.Metrics.raised("edgereel_lookup_failing", "host"), host)
}

// withIPs adds to a host:port the IP addresses at which a node dials it.
func withIPs(from Node, address string) string {
	host, _, _ := net.SplitHostPort(address) // no series has an empty host
	hosts, separator := from.Metrics.raised("edgereel_lookup_address", "host"), " at "
	for i, ip := range from.Metrics.raised("edgereel_lookup_address", "ip") {
		if hosts[i] == host {
			address, separator = address+separator+ip, " or "
		}
	}
	return address
}

// smallMTUs describes the paths that drop packets of full size. Unless end is empty, it must be one
// of their two ends.
func (c *cluster) smallMTUs(end string) (paths []string) {
	for _, n := range c.nodes {
		for _, peer := range n.Metrics.raised("edgereel_link_mtu_too_small", "peer") {
			if end == "" || end == n.Name || end == peer {
				paths = append(paths, n.Name+" to "+peer)
			}
		}
	}
	return paths
}

func (c *cluster) mtu() {
	if paths := c.smallMTUs(""); len(paths) > 0 {
		c.fail("MTU", fmt.Sprintf("small packets arrive but those of full size do not, from %s", strings.Join(paths, ", ")), raiseMTU)
	}
}

// hasPathFault reports whether DNS or the MTU explains why two nodes cannot talk.
func (c *cluster) hasPathFault(a, b string) bool {
	return slices.ContainsFunc(c.nodes, func(n Node) bool {
		peer, isEnd := map[string]string{a: b, b: a}[n.Name]
		_, noDNS := c.lookupFails(n, peer)
		explainedByDNS := noDNS && !seesAlive(n.Status, peer)
		return isEnd && (explainedByDNS || slices.Contains(c.smallMTUs(peer), n.Name+" to "+peer))
	})
}
