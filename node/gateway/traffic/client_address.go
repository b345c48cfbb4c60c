package traffic

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// This file determines a client's IP address, also behind trusted proxies, and
// carries it in a request's context.

type contextKey struct{}

// With returns a context that carries the client's address.
func With(ctx context.Context, addr netip.Addr) context.Context {
	return context.WithValue(ctx, contextKey{}, addr)
}

// From returns the client's address, which is never IPv4-mapped and has no zone. If the
// address is unknown, it returns the zero Addr, which no network contains.
func From(ctx context.Context) netip.Addr {
	addr, _ := ctx.Value(contextKey{}).(netip.Addr)
	return addr
}

// OfPeer returns the IP address of a TCP or UDP peer.
func OfPeer(peer net.Addr) netip.Addr {
	if ip, ok := peer.(interface{ AddrPort() netip.AddrPort }); ok {
		return normalize(ip.AddrPort().Addr())
	}
	return netip.Addr{}
}

// Network returns the unit that limits apply to: one IPv4 address, or an IPv6 /64, because
// one subscriber can use all of its addresses.
func Network(addr netip.Addr) netip.Prefix {
	addr = normalize(addr)
	return netip.PrefixFrom(addr, min(addr.BitLen(), 64)).Masked()
}

// Proxies lists the networks whose X-Forwarded-For header is trusted.
type Proxies []netip.Prefix

// Contains reports whether addr belongs to a trusted proxy.
func (p Proxies) Contains(addr netip.Addr) bool {
	return slices.ContainsFunc(p, func(network netip.Prefix) bool { return network.Contains(addr) })
}

// Client returns the address of the client that sent r. It reads X-Forwarded-For from the
// right and stops at the first address that is not a trusted proxy, because the client can
// write anything before that. If that entry is unreadable, the address is unknown.
func (p Proxies) Client(r *http.Request) netip.Addr {
	addr := parse(r.RemoteAddr)
	for _, line := range slices.Backward(r.Header["X-Forwarded-For"]) {
		for line != "" && p.Contains(addr) {
			comma := strings.LastIndexByte(line, ',')
			addr, line = parse(strings.TrimSpace(line[comma+1:])), line[:max(comma, 0)]
		}
	}
	return addr
}

// parse reads an address with or without a port.
func parse(text string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return normalize(withPort.Addr())
	}
	addr, _ := netip.ParseAddr(strings.Trim(text, "[]")) // the zero Addr means unknown
	return normalize(addr)
}

func normalize(addr netip.Addr) netip.Addr { return addr.Unmap().WithZone("") }
