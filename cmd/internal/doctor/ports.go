package doctor

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/peers/reach"
)

// ClosedPort is a TCP port of a responding node that this machine cannot reach.
type ClosedPort struct {
	reach.Port
	Err error
}

// findClosedPorts tries each port twice, so that a few lost packets do not count.
func findClosedPorts(ctx context.Context, n admin.Node) (closed []ClosedPort) {
	for _, port := range reach.Of(n.API, n.Status) {
		if port.Check(ctx) == nil {
			continue
		}
		if err := port.Check(ctx); err != nil {
			closed = append(closed, ClosedPort{port, err})
		}
	}
	return closed
}

// closedPorts only warns, because the cause may be this machine's own network.
func (c *cluster) closedPorts() {
	for _, n := range c.nodes {
		for _, p := range n.ClosedPorts {
			c.warn(p.Kind+" port of "+n.Name,
				fmt.Sprintf("the node runs, but %s is closed on TCP, so %s cannot fail over to it: %v", p.Address, p.Callers(), p.Err),
				"allow TCP to that port in the firewall and the load balancer; if only this machine is kept out, run doctor from another")
		}
	}
}
