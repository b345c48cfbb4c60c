package peers

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/membership"
)

// AdvertisedAddress resolves this node's mesh address to the IP address that gossip
// announces. It skips loopback results unless the name is localhost. Many hosts
// resolve their own name to loopback, which would make every other node dial itself.
func AdvertisedAddress(ctx context.Context, mesh string, lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)) (string, error) {
	host, port, err := net.SplitHostPort(mesh)
	if err != nil {
		return "", fmt.Errorf("read this node's mesh address: %w", err)
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return mesh, nil
	}
	found, err := lookup(ctx, "ip", host)
	if err != nil {
		return "", fmt.Errorf("look up this node's own mesh address %s: %w", mesh, err)
	}
	i := slices.IndexFunc(found, func(ip netip.Addr) bool { return host == "localhost" || !ip.IsLoopback() })
	if i < 0 {
		return "", fmt.Errorf("peers lists this node at %s, which resolves to %v on this host and is unreachable for other nodes: remove the name from /etc/hosts, or use the IP address", mesh, found)
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return "", fmt.Errorf("read this node's mesh address: %w", err)
	}
	return netip.AddrPortFrom(found[i].Unmap(), uint16(number)).String(), nil
}

// MeshAddress returns the address at which to dial a node. For a live node it prefers
// the address from gossip, because the node may have moved since it was configured.
// Otherwise it uses the configured address or, if there is none, the last address from
// gossip.
func MeshAddress(seen membership.Member, listed config.Peer) string {
	if seen.State == membership.StateAlive && seen.Mesh != "" {
		return seen.Mesh
	}
	return cmp.Or(listed.Mesh, seen.Mesh)
}
