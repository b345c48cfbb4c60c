package loopback

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/transport/simnet"
)

// Distant puts the UDP ports of a simulated test far apart. path returns the link between two
// indexes of ports, and the seed decides its losses. Other ports, such as clients', are at the
// place of the first. Call it before opening a socket.
func Distant(t *testing.T, seed uint64, ports []int, path func(from, to int) simnet.Path) {
	t.Helper()
	const clientPorts = 64
	n := Of(t).(*network)
	_ = n.packets.Close()                    // it cannot fail
	random := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // no secret
	n.packets = simnet.New(simnet.Config{Rand: random, Default: simnet.Path{Delay: delay}})
	places := map[string]int{}
	for i := range clientPorts {
		places[strconv.Itoa(firstEphemeralPort+i)] = 0
	}
	for i, port := range ports {
		places[strconv.Itoa(port)] = i
	}
	for from, a := range places {
		for to, b := range places {
			if a != b {
				n.packets.SetPath(from, to, path(a, b))
			}
		}
	}
}
