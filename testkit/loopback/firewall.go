package loopback

import (
	"context"
	"net"
	"syscall"

	"github.com/edgereel/edgereel/transport/sockets"
)

// WithFirewall returns a context whose clients and commands send nothing that blocks rejects.
// Its network argument is "tcp" or "udp", and it may be called concurrently.
func WithFirewall(ctx context.Context, blocks func(network, address string) bool) context.Context {
	return sockets.With(ctx, firewall{sockets.From(ctx), blocks})
}

type firewall struct {
	sockets.Network

	blocks func(network, address string) bool
}

func (f firewall) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if f.blocks("tcp", address) {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	conn, err := f.Network.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return filteredConn{conn, func() bool { return f.blocks("tcp", address) }}, nil
}

func (f firewall) ListenUDP(address string) (net.PacketConn, error) {
	conn, err := f.Network.ListenUDP(address)
	if inMemory, ok := conn.(*packetConn); ok {
		return filteredPackets{inMemory, f}, nil
	}
	return conn, err
}

type filteredConn struct {
	net.Conn

	isBlocked func() bool
}

func (c filteredConn) Write(b []byte) (int, error) {
	if c.isBlocked() {
		return 0, syscall.ECONNRESET
	}
	return c.Conn.Write(b)
}

type filteredPackets struct {
	*packetConn

	firewall firewall
}

func (c filteredPackets) WriteTo(packet []byte, to net.Addr) (int, error) {
	if c.firewall.blocks("udp", to.String()) {
		return len(packet), nil
	}
	return c.packetConn.WriteTo(packet, to)
}
