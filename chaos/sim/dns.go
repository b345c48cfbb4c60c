package sim

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// lookUp is the nodes' resolver. The founding voters call each other by their names.
func (c *Cluster) lookUp(ctx context.Context, _, host string) ([]netip.Addr, error) {
	switch {
	case c.dnsHangs.Load():
		<-ctx.Done()
		return nil, &net.DNSError{Name: host, Err: "i/o timeout", IsTimeout: true}
	case c.dnsRefuses.Load():
		return nil, &net.DNSError{Name: host, Err: "server misbehaving", IsTemporary: true}
	}
	ips, err := c.network.LookupHost(ctx, host)
	if records := c.dnsRecords.Load(); records != nil && err == nil {
		ips = (*records)(ips[0])
	}
	return ips, err
}

// loseDNS breaks the resolver until heal is called, and makes the nodes lose all their connections.
// The lowest bit of variant selects a resolver that hangs, and the next one a restart of all nodes.
func (c *Cluster) loseDNS(ctx context.Context, variant int64) (heal func(), err error) {
	broken := &c.dnsRefuses
	if variant&1 != 0 {
		broken = &c.dnsHangs
	}
	broken.Store(true)
	heal = func() { broken.Store(false) }
	if variant&2 != 0 {
		c.kill(variant, c.members...)
		for i := range c.members {
			err = errors.Join(err, c.Start(ctx, i))
		}
	} else {
		for _, m := range c.members {
			c.network.Down(m.Name)
		}
		wait.For(ctx, c.callLimit()+15*time.Second) // long enough for gossip to forget the others
		for _, m := range c.members {
			c.network.Up(m.Name)
		}
	}
	if err == nil {
		err = c.Recovered(ctx, c.limit())
	}
	return heal, err
}
