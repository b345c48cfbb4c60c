package traffic

import (
	"cmp"
	"net"
	"net/netip"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport/connlimit"
)

const (
	// reservedBytes is an edge's memory for everything but connections.
	reservedBytes = 128 << 20
	// playerBytes covers a play stream and two HTTP connections, as a browser has. They use about
	// 170 KB, and the rest is for further connections, requests and garbage.
	playerBytes = 256 << 10
	minPlayers  = 64
)

// FitConnections sets the unset connection limits to what an edge's memory holds, up to their
// usual defaults.
func FitConnections(t config.Traffic, memoryBytes int64) config.Traffic {
	players, usual := max((memoryBytes-reservedBytes)/playerBytes, minPlayers), t.WithDefaults(0)
	t.StreamConnections = cmp.Or(t.StreamConnections, int(min(players, int64(usual.StreamConnections))))
	if t.HTTPConnections == 0 {
		// One address may be a load balancer with all the players. The rest is kept for others.
		t.HTTPConnections = int(min(5*players/2, int64(usual.HTTPConnections)))
		t.HTTPConnectionsPerAddress = cmp.Or(t.HTTPConnectionsPerAddress, int(min(2*players, int64(usual.HTTPConnectionsPerAddress))))
	}
	return t
}

// ConnectionLimits returns limits under which perAddress does not apply to proxies.
func ConnectionLimits(total, perAddress int, proxies Proxies) connlimit.Config {
	return connlimit.Config{Total: total, PerNetwork: perAddress, NetworkOf: func(peer net.Addr) (netip.Prefix, bool) {
		addr := OfPeer(peer)
		return Network(addr), proxies.Contains(addr)
	}}
}
