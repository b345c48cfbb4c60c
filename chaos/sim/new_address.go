package sim

import (
	"context"

	"github.com/edgereel/edgereel/transport/simnet"
)

// startAtNewAddress starts a killed member on its own disk, like a pod whose host has rebooted.
// Its advertised address and its links stay the same, but it calls its peers from a new address,
// and nothing responds at the old one.
//
// With staleFlows, the peers and clients that have called the member before cannot reach its
// advertised address until heal is called. The member must rejoin without that.
func (c *Cluster) startAtNewAddress(ctx context.Context, i int, staleFlows bool) (heal func(), _ error) {
	name := c.members[i].Name
	c.network.ChangeSource(name)
	heal = func() {}
	if staleFlows {
		c.network.SetForwarder(name, simnet.Stale)
		heal = func() { c.network.SetForwarder(name, simnet.Forwarding) }
	}
	return heal, c.Start(ctx, i)
}
