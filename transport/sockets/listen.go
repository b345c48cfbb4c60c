package sockets

import (
	"context"
	"net"
)

// ListenTCP listens on the operating system's network. On Linux, both ends of its connections send
// segments that fit an MTU of 1,280 bytes. Larger ones would stall where a path shrinks and ICMP is filtered.
func ListenTCP(address string) (net.Listener, error) {
	cfg := net.ListenConfig{Control: limitSegments}
	cfg.SetMultipathTCP(false) // most kernels cannot limit the segments of such a socket
	return cfg.Listen(context.Background(), "tcp", address)
}
