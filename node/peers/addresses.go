package peers

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
)

// discardPrefix has the addresses at which no host responds (RFC 6666).
var discardPrefix = netip.MustParsePrefix("100::/64")

// AdvertisedAddress resolves this node's mesh address to the IP address that gossip
// announces. It skips loopback results unless the name is localhost. Many hosts
// resolve their own name to loopback, which would make every other node dial itself.
//
// If the lookup fails, the result is a unique address at which nothing responds. The other nodes
// then dial the name, as they do after a move.
func AdvertisedAddress(ctx context.Context, mesh string, lookup func(ctx context.Context, host string) ([]netip.Addr, error)) (string, error) {
	host, port, err := net.SplitHostPort(mesh)
	if err != nil {
		return "", fmt.Errorf("read this node's mesh address: %w", err)
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return mesh, nil
	}
	found, err := lookup(ctx, host)
	if err != nil {
		ip, digest := discardPrefix.Addr().As16(), sha256.Sum256([]byte(host))
		copy(ip[8:], digest[:])
		found = []netip.Addr{netip.AddrFrom16(ip)}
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
