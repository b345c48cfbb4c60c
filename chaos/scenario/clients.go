package scenario

import "time"

const (
	// maxClientLinks keeps the players within the sockets of the proxy in package links.
	maxClientLinks = 3800
	// maxClientThink lets every player play in the 25 s that are measured after a fault.
	maxClientThink = Duration(10 * time.Second)
)

// ownClients checks the keys for players who have their own clients.
func (c *checker) ownClients() {
	l, limit := c.Load, c.SLO.HandshakesPerPlayer
	if !l.OwnClients {
		if l.ArrivalsPerSecond != 0 || limit != 0 {
			c.bad(0, "load.arrivals_per_second and slo.handshakes_per_player need load.own_clients: true")
		}
		return
	}
	if valid := l.ArrivalsPerSecond >= 0 && limit >= 0; !valid { // NaN is invalid too.
		c.bad(0, "load.arrivals_per_second and slo.handshakes_per_player must be positive numbers")
	}
	if nodes := c.nodes(""); l.Players*nodes > maxClientLinks {
		c.bad(0, "load.own_clients allows at most %d players on %d nodes; use `edgereel bench failover --own-clients` for more", maxClientLinks/nodes, nodes)
	}
	if l.Think > maxClientThink {
		c.bad(0, "load.own_clients allows a load.think of at most %s", maxClientThink)
	}
	for _, step := range c.Method {
		if least := max(step.At, step.Until) + 2*l.Think; c.Length < least {
			c.bad(step.line, "some players would not play after this fault; set length to at least %s", least)
		}
	}
}
