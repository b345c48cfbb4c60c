//go:build !linux

package transport

import "net"

// closedByPeer always returns false, so the handshake finds out when it writes.
func closedByPeer(net.Conn) bool { return false }
