package transport

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// WANConfig describes the network between this node and others, for trials on
// one machine.
type WANConfig struct {
	// OneWay is how much later packets to an address arrive; the way back is
	// the other side's. Packets to other addresses go as they are.
	OneWay map[netip.AddrPort]time.Duration
	// MaxBytes bounds what is on its way to one address; more is lost, as in a
	// router's full queue. 0 is 32 MiB.
	MaxBytes int
}

// WAN is a socket whose packets to chosen addresses arrive later, in their
// order. It changes what is sent, never what is received: reads
// go to the kernel in batches. A batch of segments is late or lost as one.
//
// The lines to the addresses own their queues; lost belongs to the endpoint.
type WAN struct {
	*tolerantUDP
	lines map[netip.AddrPort]*delayLine
}

// NewWAN takes over a UDP socket. Close ends its goroutines, one per delayed
// address; what is on its way then is lost.
func NewWAN(conn net.PacketConn, cfg WANConfig) (*WAN, error) {
	udp, ok := conn.(*net.UDPConn)
	if !ok {
		return nil, errors.New("delay packets: the socket is not UDP")
	}
	cfg.MaxBytes = cmp.Or(cfg.MaxBytes, 32<<20)
	w := &WAN{tolerantUDP: &tolerantUDP{UDPConn: udp, lost: new(atomic.Uint64)}, lines: map[netip.AddrPort]*delayLine{}}
	for addr, late := range cfg.OneWay {
		if late <= 0 {
			return nil, fmt.Errorf("delay packets to %s: %s is no delay", addr, late)
		}
	}
	for addr, late := range cfg.OneWay {
		w.lines[unmap(addr)] = newDelayLine(late, cfg.MaxBytes, preciseSleep, func(p *delayed) {
			// Whoever sent it is told nothing, so every error is a loss.
			if _, _, err := w.tolerantUDP.WriteMsgUDP(p.data, p.oob, p.addr); err != nil {
				w.lost.Add(1)
			}
		})
	}
	return w, nil
}

func unmap(addr netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
}

// takes says whether a packet is dealt with here: late or lost.
func (w *WAN) takes(b, oob []byte, udp *net.UDPAddr) bool {
	line := w.lines[unmap(udp.AddrPort())]
	if line == nil {
		return false
	}
	if !line.put(b, oob, udp) {
		w.lost.Add(1)
	}
	return true
}

// WriteMsgUDP sends a packet or a batch of segments, now or later.
func (w *WAN) WriteMsgUDP(b, oob []byte, addr *net.UDPAddr) (n, oobn int, err error) {
	if w.takes(b, oob, addr) {
		return len(b), len(oob), nil
	}
	return w.tolerantUDP.WriteMsgUDP(b, oob, addr)
}

// WriteTo sends a packet, now or later.
func (w *WAN) WriteTo(b []byte, addr net.Addr) (int, error) {
	if udp, ok := addr.(*net.UDPAddr); ok && w.takes(b, nil, udp) {
		return len(b), nil
	}
	return w.tolerantUDP.WriteTo(b, addr)
}

// Close ends the lines, then the socket.
func (w *WAN) Close() error {
	for _, line := range w.lines {
		line.close()
	}
	return w.UDPConn.Close()
}
