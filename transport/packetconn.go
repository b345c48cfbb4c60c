package transport

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
)

// ListenUDP opens a UDP socket at host:port (":0" for any port).
func ListenUDP(addr string) (net.PacketConn, error) {
	udp, err := net.ResolveUDPAddr("udp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen on UDP %s: %w", addr, err)
	}
	conn, err := net.ListenUDP("udp", udp)
	if err != nil {
		return nil, fmt.Errorf("listen on UDP %s: %w", addr, err)
	}
	return conn, nil
}

// Refuser is implemented by packet sockets other than *net.UDPConn that can report the
// equivalent of ICMP "port unreachable".
type Refuser interface {
	// OnRefused registers fn to be called with each unreachable address. fn must not
	// block.
	OnRefused(fn func(to netip.AddrPort))
}

// tolerant wraps a socket so that a send error from the kernel counts as a lost
// packet. quic-go closes a connection on a send error, so a firewall rule or a full
// queue would otherwise make the peer look dead immediately instead of after the idle
// timeout.
//
// The wrapper for a *net.UDPConn still exposes the out-of-band methods, which quic-go
// needs for segmentation offload, ECN and batched reads.
func tolerant(conn net.PacketConn, lost *atomic.Uint64) net.PacketConn {
	switch conn := conn.(type) {
	case *WAN:
		conn.lost = lost
		return conn
	case *net.UDPConn:
		return &tolerantUDP{UDPConn: conn, lost: lost}
	default:
		return &tolerantConn{PacketConn: conn, lost: lost}
	}
}

// reportRefusals registers a callback for a socket's ICMP "port unreachable" errors,
// if the platform reports them. The socket must have been wrapped by the tolerant
// function, and must not be in use yet.
func reportRefusals(conn net.PacketConn, refused func(netip.AddrPort)) error {
	switch c := conn.(type) {
	case *WAN:
		c.refused = refused
		return c.watchRefusals()
	case *tolerantUDP:
		c.refused = refused
		return c.watchRefusals()
	case *tolerantConn:
		if r, ok := c.PacketConn.(Refuser); ok {
			r.OnRefused(refused)
		}
	}
	return nil
}

type tolerantUDP struct {
	*net.UDPConn
	linuxUDP
	lost    *atomic.Uint64
	refused func(netip.AddrPort)
}

// sendAttempts limits how often a packet is tried. A send may need a retry because the
// kernel can fail it just to report an ICMP error that an earlier packet caused.
const sendAttempts = 4

func (c *tolerantUDP) WriteMsgUDP(b, oob []byte, addr *net.UDPAddr) (n, oobn int, err error) {
	for range sendAttempts {
		if n, oobn, err = c.UDPConn.WriteMsgUDP(b, oob, addr); err == nil || !c.pendingICMP(err) {
			break
		}
	}
	if err != nil && isLostPacket(err) {
		c.lost.Add(1)
		return len(b), len(oob), nil
	}
	return n, oobn, err
}

func (c *tolerantUDP) WriteTo(b []byte, addr net.Addr) (n int, err error) {
	for range sendAttempts {
		if n, err = c.UDPConn.WriteTo(b, addr); err == nil || !c.pendingICMP(err) {
			break
		}
	}
	if err != nil && isLostPacket(err) {
		c.lost.Add(1)
		return len(b), nil
	}
	return n, err
}

type tolerantConn struct {
	net.PacketConn
	lost *atomic.Uint64
}

func (c *tolerantConn) WriteTo(b []byte, addr net.Addr) (int, error) {
	n, err := c.PacketConn.WriteTo(b, addr)
	if err != nil && isLostPacket(err) {
		c.lost.Add(1)
		return len(b), nil
	}
	return n, err
}

// SetReadBuffer and SetWriteBuffer keep quic-go from warning about sockets
// that have no kernel buffer.
func (c *tolerantConn) SetReadBuffer(int) error  { return nil }
func (c *tolerantConn) SetWriteBuffer(int) error { return nil }

// isLostPacket reports whether a send error can be hidden from quic-go and treated as
// packet loss. It returns false for EMSGSIZE, which ends a handshake with its real cause,
// and for EIO, which makes quic-go turn off segmentation offload.
func isLostPacket(err error) bool {
	for _, errno := range []syscall.Errno{
		syscall.EPERM, syscall.ENOBUFS, syscall.ENETUNREACH,
		syscall.EHOSTUNREACH, syscall.ENETDOWN, syscall.ECONNREFUSED,
	} {
		if errors.Is(err, errno) {
			return true
		}
	}
	return false
}
