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

// WANConfig describes simulated wide-area latency, for running a cluster on one
// machine.
type WANConfig struct {
	// OneWay is the delay added to packets sent to each address. The peer delays the
	// opposite direction. Packets to other addresses are not delayed.
	OneWay map[netip.AddrPort]time.Duration
	// MaxBytes limits the data queued for one address. Further packets are dropped, as
	// by a router with a full queue. The default is 32 MiB.
	MaxBytes int
}

// WAN is a socket that delays outgoing packets to selected addresses and preserves
// their order. Reads are unaffected and still use the kernel's batching. A batch of
// segments is delayed or dropped as a whole.
//
// Each delayLine owns its queue. The lost counter belongs to the endpoint.
type WAN struct {
	*tolerantUDP
	lines map[netip.AddrPort]*delayLine
}

// NewWAN takes ownership of a UDP socket and starts one goroutine per delayed address.
// Close stops them and drops the queued packets.
func NewWAN(conn net.PacketConn, cfg WANConfig) (*WAN, error) {
	udp, ok := conn.(*net.UDPConn)
	if !ok {
		return nil, errors.New("delay packets: the socket is not UDP")
	}
	cfg.MaxBytes = cmp.Or(cfg.MaxBytes, 32<<20)
	w := &WAN{tolerantUDP: &tolerantUDP{UDPConn: udp, lost: new(atomic.Uint64)}, lines: map[netip.AddrPort]*delayLine{}}
	for addr, late := range cfg.OneWay {
		if late <= 0 {
			return nil, fmt.Errorf("delay packets to %s: %s is not a positive delay", addr, late)
		}
	}
	for addr, late := range cfg.OneWay {
		w.lines[unmap(addr)] = newDelayLine(late, cfg.MaxBytes, preciseSleep, func(p *delayed) {
			// The sender's call has already returned, so count any error as a lost
			// packet.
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

// takes reports whether a delay is configured for the packet's destination. If so, it
// queues the packet for later sending, or drops it if the queue is full.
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

// Close stops the goroutines that send delayed packets, and then closes the socket.
func (w *WAN) Close() error {
	for _, line := range w.lines {
		line.close()
	}
	return w.UDPConn.Close()
}
