package transport

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// watchRefusals asks the kernel to queue the ICMP errors caused by this socket's
// packets. An unconnected socket does not receive them by default.
//
// The kernel then also returns each such error from the next, unrelated call on the
// socket. ReadBatch and the send methods hide these errors from quic-go, which would
// otherwise close the transport.
func (c *tolerantUDP) watchRefusals() error {
	raw, err := c.UDPConn.SyscallConn()
	if err != nil {
		return err
	}
	var err4, err6 error
	if err := raw.Control(func(fd uintptr) {
		err4 = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_RECVERR, 1)
		err6 = unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_RECVERR, 1)
	}); err != nil {
		return err
	}
	if err4 != nil && err6 != nil {
		return errors.Join(err4, err6)
	}
	c.raw = raw
	return nil
}

// ReadBatch is the method that quic-go reads with. It filters out the ICMP errors
// caused by earlier packets.
func (c *tolerantUDP) ReadBatch(ms []ipv4.Message, flags int) (int, error) {
	if c.batch == nil {
		c.batch = ipv4.NewPacketConn(c.UDPConn)
	}
	for {
		n, err := c.batch.ReadBatch(ms, flags)
		if err == nil || n > 0 || c.raw == nil {
			return n, err
		}
		switch {
		case isICMP(err):
			c.drainRefusals()
		case strings.Contains(err.Error(), "not pollable"):
			// Go's network poller fails a read if the socket's only event was an
			// error. That happens if an ICMP error arrives while the send buffer is
			// full. The poller recovers at the socket's next event, so wait briefly
			// and retry.
			c.drainRefusals()
			<-time.After(time.Millisecond)
		default:
			return n, err
		}
	}
}

// pendingICMP reports whether a send failed with an earlier packet's ICMP error and
// should be retried immediately.
func (c *tolerantUDP) pendingICMP(err error) bool {
	if c.raw == nil || !isICMP(err) {
		return false
	}
	c.drainRefusals()
	return true
}

// isICMP reports whether err is an errno that the kernel uses for ICMP errors.
func isICMP(err error) bool {
	for _, errno := range []syscall.Errno{
		syscall.ECONNREFUSED, syscall.EHOSTUNREACH, syscall.ENETUNREACH, syscall.EMSGSIZE, syscall.EHOSTDOWN,
		syscall.ENONET, syscall.ENOPROTOOPT, syscall.EOPNOTSUPP, syscall.EPROTO, syscall.EACCES,
	} {
		if errors.Is(err, errno) {
			return true
		}
	}
	return false
}

// drainRefusals reads the error queue until it is empty.
func (c *tolerantUDP) drainRefusals() {
	var refused []netip.AddrPort
	_ = c.raw.Control(func(fd uintptr) {
		data, oob := make([]byte, 64), make([]byte, 512)
		for {
			_, oobn, _, from, err := syscall.Recvmsg(int(fd), data, oob, syscall.MSG_ERRQUEUE|syscall.MSG_DONTWAIT)
			if errors.Is(err, syscall.EINTR) {
				continue
			}
			if err != nil {
				return
			}
			if addr, ok := refusal(oob[:oobn], from); ok {
				refused = append(refused, addr)
			}
		}
	})
	for _, addr := range refused {
		c.refused(addr)
	}
}

// refusal returns the destination of a packet that caused "port unreachable". It
// accepts the error only from the destination host, not from a router on the path.
func refusal(oob []byte, from syscall.Sockaddr) (netip.AddrPort, bool) {
	to, ok := addrPortOf(from)
	if !ok {
		return netip.AddrPort{}, false
	}
	messages, err := syscall.ParseSocketControlMessage(oob)
	if err != nil {
		return netip.AddrPort{}, false
	}
	for _, m := range messages {
		// The data is a struct sock_extended_err followed by the reporting host's
		// sockaddr.
		if len(m.Data) < 16 {
			continue
		}
		origin, kind, code, offender := m.Data[4], m.Data[5], m.Data[6], m.Data[16:]
		four := m.Header.Level == unix.IPPROTO_IP && m.Header.Type == unix.IP_RECVERR
		six := m.Header.Level == unix.IPPROTO_IPV6 && m.Header.Type == unix.IPV6_RECVERR
		port := origin == unix.SO_EE_ORIGIN_ICMP && kind == 3 && code == 3 ||
			origin == unix.SO_EE_ORIGIN_ICMP6 && kind == 1 && code == 4
		if (four || six) && port && reporter(offender) == to.Addr() {
			return to, true
		}
	}
	return netip.AddrPort{}, false
}

// reporter reads the sockaddr of the host an ICMP error came from.
func reporter(sa []byte) netip.Addr {
	if len(sa) < 8 {
		return netip.Addr{}
	}
	switch binary.NativeEndian.Uint16(sa) {
	case unix.AF_INET:
		return netip.AddrFrom4([4]byte(sa[4:8]))
	case unix.AF_INET6:
		if len(sa) >= 24 {
			return netip.AddrFrom16([16]byte(sa[8:24])).Unmap()
		}
	}
	return netip.Addr{}
}

func addrPortOf(sa syscall.Sockaddr) (netip.AddrPort, bool) {
	switch sa := sa.(type) {
	case *syscall.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(sa.Addr), uint16(sa.Port)), true
	case *syscall.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(sa.Addr).Unmap(), uint16(sa.Port)), true
	}
	return netip.AddrPort{}, false
}

// linuxUDP holds the state for reading the error queue. raw is set before the socket
// is used, and only the reader goroutine uses batch.
type linuxUDP struct {
	raw   syscall.RawConn
	batch *ipv4.PacketConn
}
