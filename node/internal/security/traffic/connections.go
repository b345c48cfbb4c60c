package traffic

import (
	"cmp"
	"net"
	"net/netip"
	"sync"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/internal/security/clientaddr"
)

const (
	// reservedBytes is an edge's memory for everything but connections.
	reservedBytes = 128 << 20
	// playerBytes covers a play stream and two HTTP connections, as a browser has. They use about
	// 170 KB, and the rest is for requests and garbage.
	playerBytes = 256 << 10
	minPlayers  = 64
)

// FitConnections sets the unset connection limits to what an edge's memory holds, up to their
// usual defaults.
func FitConnections(t config.Traffic, memoryBytes int64) config.Traffic {
	players, usual := max((memoryBytes-reservedBytes)/playerBytes, minPlayers), t.WithDefaults(0)
	t.StreamConnections = cmp.Or(t.StreamConnections, int(min(players, int64(usual.StreamConnections))))
	t.HTTPConnections = cmp.Or(t.HTTPConnections, int(min(2*players, int64(usual.HTTPConnections))))
	return t
}

// Connections caps open connections, in total and by client network. The mutex guards the
// fields below it.
type Connections struct {
	refused func()

	mu                sync.Mutex
	limit, perNetwork int
	proxies           clientaddr.Proxies
	open              int
	byNetwork         map[netip.Prefix]int
}

// NewConnections returns a cap that calls refused for each connection that it refuses.
func NewConnections(refused func()) *Connections {
	return &Connections{refused: refused, byNetwork: map[netip.Prefix]int{}}
}

// Configure sets the limits for new connections. perNetwork may be 0 for no limit, and never
// applies to proxies.
func (c *Connections) Configure(limit, perNetwork int, proxies clientaddr.Proxies) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit, c.perNetwork, c.proxies = limit, perNetwork, proxies
}

// Admit implements transport.ConnectionLimit.
func (c *Connections) Admit(peer net.Addr) (release func(), ok bool) {
	addr := clientaddr.OfPeer(peer)
	network := clientaddr.Network(addr)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open >= c.limit || c.perNetwork > 0 && c.byNetwork[network] >= c.perNetwork && !c.proxies.Contains(addr) {
		c.refused()
		return nil, false
	}
	c.open++
	c.byNetwork[network]++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.open--
		if c.byNetwork[network]--; c.byNetwork[network] == 0 {
			delete(c.byNetwork, network)
		}
	}, true
}
