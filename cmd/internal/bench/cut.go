package bench

import (
	"context"
	"math/rand/v2"
	"net"
	"time"

	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/cmd/internal/dev"
)

// openLinks arranges for a UDP proxy in front of every node, so that the benchmark can
// partition the network. The proxies also emulate the round-trip time.
func openLinks(o *dev.Options) *links.Links {
	listen := func() (net.PacketConn, error) { return net.ListenPacket("udp", "127.0.0.1:0") } //nolint:noctx // binding a local address does not wait
	ways := links.New(links.Config{
		Listen: listen, ListenFront: func(string) (net.PacketConn, error) { return listen() },
		Rand: rand.New(rand.NewPCG(1, 1)), //nolint:gosec // no rule here uses randomness
	})
	o.Front = ways.Add
	return ways
}

// setRTT makes the proxies emulate the given round-trip time between every pair of
// nodes.
func (p *processes) setRTT(rtt time.Duration) {
	for _, a := range p.file.Nodes {
		for _, b := range p.file.Nodes {
			if a != b {
				p.links.Set(a.Node, b.Node, links.Rule{Delay: rtt / 2})
			}
		}
	}
}

// cutOff returns a function that partitions a node from its peers. If cut is false,
// the function heals the partition instead.
func (p *processes) cutOff(cut bool) func(context.Context, string) error {
	return func(_ context.Context, node string) error {
		for _, n := range p.file.Nodes {
			if n.Node == node {
				continue
			}
			rule := links.Rule{Delay: p.cfg.RTT / 2, Cut: cut}
			p.links.Set(n.Node, node, rule)
			p.links.Set(node, n.Node, rule)
		}
		p.links.Set(links.Players, node, links.Rule{Cut: cut})
		p.links.Set(node, links.Players, links.Rule{Cut: cut})
		return nil
	}
}
