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

// AdvertisedAddress gives the address at which gossip tells others to find this node: an IP, also
// where the address book has a name. Many hosts know their own name as a loopback address,
// which would lead each of the others to itself.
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
		return "", fmt.Errorf("peers lists this node at %s, which is %v on this host, and no other node reaches it there: take the name out of /etc/hosts, or write its IP", mesh, found)
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return "", fmt.Errorf("read this node's mesh address: %w", err)
	}
	return netip.AddrPortFrom(found[i].Unmap(), uint16(number)).String(), nil
}

// MeshAddress is where gossip sees a node alive, because it may have moved since the
// address book was written; then that of the book, then the last one known.
func MeshAddress(seen membership.Member, listed config.Peer) string {
	if seen.State == membership.StateAlive && seen.Mesh != "" {
		return seen.Mesh
	}
	return cmp.Or(listed.Mesh, seen.Mesh)
}
