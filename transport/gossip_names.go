package transport

import (
	"context"
	"net/netip"
)

// SetHostName sets the host:port at which to dial a node if its announced IP address fails. A
// node announces the address that its name had when it started, and after a move the DNS record
// may follow later. An empty or numeric address removes the name.
func (g *Gossip) SetHostName(node, addr string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, err := netip.ParseAddrPort(addr); err == nil || addr == "" {
		delete(g.names, node)
	} else {
		g.names[node] = addr
	}
}

// conn returns the connection to a node at addr or at its host name. It dials addr first, so that
// gossip does not depend on DNS.
func (g *Gossip) conn(ctx context.Context, addr, node string) (*Conn, error) {
	g.mu.Lock()
	name := g.names[node]
	g.mu.Unlock()
	byName := g.cache.live(connKey{peer: name, alpn: ALPNGossip})
	if byName != nil && byName.Peer().Node == node {
		return byName, nil
	}
	conn, err := g.connAt(ctx, addr, node)
	if err == nil || name == "" {
		return conn, err
	}
	if byName != nil { // the name led to another node, so look it up again
		byName.Close(codeDone, "")
	}
	return g.connAt(ctx, name, node)
}
