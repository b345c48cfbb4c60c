package transport

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
)

// newestInbound returns the newest open connection that a node dialed to this endpoint for
// one of the protocols, or nil.
func (e *Endpoint) newestInbound(node string, alpns ...string) *Conn {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, conn := range slices.Backward(e.inbound.All()) {
		if conn.peer.Node == node && conn.established.Load() && slices.Contains(alpns, conn.alpn) {
			return conn
		}
	}
	return nil
}

// InboundPackets returns the number of packets received on the newest gossip
// connection that the given peer dialed to this node, or 0 if there is none. A growing
// count shows that the peer can reach this node's advertised address, because gossip
// dials only that address and sends regular keep-alives.
func (m *Mesh) InboundPackets(node string) uint64 {
	conn := m.cfg.Endpoint.newestInbound(node, ALPNGossip)
	if conn == nil {
		return 0
	}
	return conn.quic.ConnectionStats().PacketsReceived
}

// CheckAddress returns nil if a node accepts a new connection at its advertised address.
func (m *Mesh) CheckAddress(ctx context.Context, node string) error {
	addr, at, err := m.resolve(ctx, node)
	if err != nil {
		return err
	}
	conn, err := m.cfg.Endpoint.dialAt(ctx, addr, at, ALPNRPC, WantNode(node))
	if err != nil {
		return err
	}
	conn.Close(codeDone, "")
	return nil
}

// dialReturnPath dials a peer at the source address of a connection that the peer
// opened to this node. It is the fallback after a failed dial to the peer's advertised
// address. If the fallback fails too, the returned error includes the original cause.
//
// This works because every node dials from the socket that it listens on. A NAT or
// load balancer on the way treats the packets as replies in an existing flow. The
// peer's certificate is verified as on any other dial.
func (m *Mesh) dialReturnPath(ctx context.Context, key connKey, advertised []netip.AddrPort, cause error) (*Conn, error) {
	inbound := m.cfg.Endpoint.newestInbound(key.peer, MeshALPNs()...)
	if inbound == nil || slices.Contains(advertised, inbound.remote()) {
		return nil, cause
	}
	conn, err := m.cfg.Endpoint.Dial(ctx, inbound.RemoteAddr().String(), key.alpn, WantNode(key.peer))
	if err != nil {
		return nil, errors.Join(cause, fmt.Errorf("use the return path: %w", err))
	}
	return conn, nil
}
