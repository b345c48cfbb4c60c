// Package sockets opens the sockets of clients and commands. A context can carry a
// replacement for the operating system's network, so that a test can run a whole command
// against nodes in virtual time.
package sockets

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/edgereel/edgereel/transport"
)

// Network opens sockets. An address is host:port, and port 0 selects a free port.
type Network interface {
	ListenUDP(address string) (net.PacketConn, error)
	ListenTCP(address string) (net.Listener, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

type contextKey struct{}

// With returns a context that carries a network.
func With(ctx context.Context, network Network) context.Context {
	return context.WithValue(ctx, contextKey{}, network)
}

// From returns the network of ctx, which is the operating system's by default.
func From(ctx context.Context) Network {
	if network, ok := ctx.Value(contextKey{}).(Network); ok {
		return network
	}
	return &system{}
}

type system struct{ net.Dialer }

func (*system) ListenUDP(address string) (net.PacketConn, error) { return transport.ListenUDP(address) }

func (*system) ListenTCP(address string) (net.Listener, error) { return ListenTCP(address) }

// NewHTTPClient is [transport.NewHTTPClient] on the network of ctx.
func NewHTTPClient(ctx context.Context, cfg transport.HTTPConfig) (*transport.HTTPClient, error) {
	if network, ok := ctx.Value(contextKey{}).(Network); ok {
		cfg.PacketConn = func() (net.PacketConn, error) { return network.ListenUDP(":0") }
		cfg.DialTCP = network.DialContext
	}
	return transport.NewHTTPClient(cfg)
}

// Handshake makes a TLS handshake over TCP on the network of ctx, and closes the connection.
// The server's certificate must be valid for the host in address.
func Handshake(ctx context.Context, address string, cfg *tls.Config) (tls.ConnectionState, error) {
	raw, err := From(ctx).DialContext(ctx, "tcp", address)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	cfg = cfg.Clone()
	cfg.ServerName, _, _ = net.SplitHostPort(address) // the dialer has accepted the address
	conn := tls.Client(raw, cfg)
	defer func() { _ = conn.Close() }()
	if err := conn.HandshakeContext(ctx); err != nil {
		return tls.ConnectionState{}, err
	}
	return conn.ConnectionState(), nil
}
