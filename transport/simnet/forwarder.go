package simnet

import "net/netip"

// ForwarderState selects how a host's forwarder, a simulated UDP load balancer, treats
// packets.
type ForwarderState int

// States of a forwarder.
const (
	// Forwarding passes packets in both directions.
	Forwarding ForwarderState = iota
	// Refusing responds with "port unreachable", as after the forwarder's process has exited.
	Refusing
	// Dropping discards packets silently.
	Dropping
	// Stale drops the packets of existing flows but forwards those of new flows. It
	// simulates connection tracking entries that still point to a deleted Kubernetes
	// pod.
	Stale
)

// forwarder is a UDP proxy in front of all ports of a host. The network's mutex guards it.
type forwarder struct {
	state  ForwarderState
	byEnds map[[2]netip.AddrPort]*flow
	byAddr map[netip.AddrPort]*flow
}

// flow is the traffic between one client and one port of the host. addr is the source
// address that the host sees instead of the client's.
type flow struct {
	client, addr netip.AddrPort
	stale        bool
	// abandoned is true if the client has moved to another address.
	abandoned bool
}

// SetForwarder puts a host behind a forwarder, a simulated UDP load balancer, or
// changes the forwarder's state.
//
// Connections that the host dials bypass its own forwarder, but only if the remote
// host also has a forwarder. The simulation relies on the remote forwarder to label
// the returning packets as replies.
func (n *Network) SetForwarder(name string, state ForwarderState) {
	ip := n.AddHost(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	h := n.byIP[ip]
	if h.forwarder == nil {
		h.forwarder = &forwarder{byEnds: map[[2]netip.AddrPort]*flow{}, byAddr: map[netip.AddrPort]*flow{}}
	}
	h.forwarder.state = state
	for _, f := range h.forwarder.byAddr {
		f.stale = state == Stale
	}
}

// ChangeSource simulates a host that gets a new IP address behind its forwarder. Other hosts with
// forwarders see its packets come from new addresses, and their packets to the old ones are lost.
func (n *Network) ChangeSource(name string) {
	ip := n.AddHost(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, h := range n.hosts {
		if h.forwarder == nil {
			continue
		}
		for ends, f := range h.forwarder.byEnds {
			if f.client.Addr() == ip {
				f.abandoned = true
				delete(h.forwarder.byEnds, ends)
			}
		}
	}
}

func (w *forwarder) passes(f *flow) bool {
	return !f.abandoned && (w.state == Forwarding || w.state == Stale && !f.stale)
}

// routeOut translates the destination of an outgoing packet. If the packet is a reply
// through the host's forwarder, routeOut returns the real client's address and true.
// It returns the zero address if the forwarder drops the packet.
func (h *host) routeOut(to netip.AddrPort) (_ netip.AddrPort, reply bool) {
	if h.forwarder == nil || h.forwarder.byAddr[to] == nil {
		return to, false
	}
	if f := h.forwarder.byAddr[to]; h.forwarder.passes(f) {
		return f.client, true
	}
	return netip.AddrPort{}, true
}

// refuses reports whether the host's forwarder refuses an arriving packet.
func (h *host) refuses(packet flight) bool {
	return h.forwarder != nil && !packet.reply && h.forwarder.state == Refusing
}

// routeIn offers an arriving packet to a socket through the host's forwarder, if it has one.
func (h *host) routeIn(packet flight, s *socket) (delivered bool) {
	w := h.forwarder
	if w == nil || packet.reply {
		return s.offer(packet)
	}
	ends := [2]netip.AddrPort{packet.from, packet.to}
	f := w.byEnds[ends]
	if f == nil {
		h.port++
		f = &flow{client: packet.from, addr: netip.AddrPortFrom(h.ip, h.port)}
		w.byEnds[ends], w.byAddr[f.addr] = f, f
	}
	packet.from = f.addr
	return w.passes(f) && s.offer(packet)
}
