package loopback

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

const (
	// delay is the time that data takes in one direction. Without it, a client that calls
	// in a loop would keep the clock from advancing.
	delay = time.Millisecond
	// firstEphemeralPort is above the ports that provision.FreePorts returns.
	firstEphemeralPort = 32768
)

// network implements sockets.Network.
type network struct {
	// packets has a host for each UDP port, because simnet has no delay within a host.
	packets *simnet.Network
	// listeners maps each TCP port to its *listener.
	listeners sync.Map
	ephemeral atomic.Uint32
	// open is canceled to close all TCP connections.
	open   context.Context
	cancel context.CancelFunc
}

func newNetwork() *network {
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // no secret
	n := &network{packets: simnet.New(simnet.Config{Rand: random, Default: simnet.Path{Delay: delay}})}
	n.open, n.cancel = context.WithCancel(context.Background())
	return n
}

func (n *network) close() {
	n.cancel()
	_ = n.packets.Close() // it cannot fail
}

func onLoopback(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
}

func (n *network) freePort() uint16 { return uint16(firstEphemeralPort + n.ephemeral.Add(1)) }

// portOf returns the port of a loopback address, or a free port if that is 0.
func (n *network) portOf(address string) (uint16, error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || host != "" && host != "127.0.0.1" {
		return 0, fmt.Errorf("%s is not on the simulated loopback network", address)
	}
	if port == 0 {
		return n.freePort(), nil
	}
	return uint16(port), nil
}

func (n *network) ListenUDP(address string) (net.PacketConn, error) {
	port, err := n.portOf(address)
	if err != nil {
		return nil, err
	}
	conn, err := n.packets.ListenPacket(strconv.Itoa(int(port)), port)
	if err != nil {
		return nil, err
	}
	return &packetConn{conn, n.packets, port}, nil
}

// SetPath changes how UDP packets travel from one address to another in a simulated test.
func SetPath(tb testing.TB, from, to string, path simnet.Path) {
	tb.Helper()
	value, _ := networks.Load(tb)
	n, ok := value.(*network)
	if !ok {
		tb.Fatal("the test is not simulated")
	}
	host := func(address string) string { return strconv.Itoa(int(netip.MustParseAddrPort(address).Port())) }
	n.packets.SetPath(host(from), host(to), path)
}

// packetConn translates between loopback addresses and those of simnet's hosts.
type packetConn struct {
	net.PacketConn

	packets *simnet.Network
	port    uint16
}

func (c *packetConn) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(onLoopback(c.port)) }

func (c *packetConn) ReadFrom(p []byte) (int, net.Addr, error) {
	size, from, err := c.PacketConn.ReadFrom(p)
	if udp, ok := from.(*net.UDPAddr); ok {
		from = net.UDPAddrFromAddrPort(onLoopback(uint16(udp.Port)))
	}
	return size, from, err
}

func (c *packetConn) WriteTo(p []byte, to net.Addr) (int, error) {
	if udp, ok := to.(*net.UDPAddr); ok && udp.IP.IsLoopback() {
		to = &net.UDPAddr{IP: c.packets.AddHost(strconv.Itoa(udp.Port)).AsSlice(), Port: udp.Port}
	}
	return c.PacketConn.WriteTo(p, to)
}

// OnRefused implements transport.Refuser.
func (c *packetConn) OnRefused(refused func(netip.AddrPort)) {
	c.PacketConn.(transport.Refuser).OnRefused(func(to netip.AddrPort) { refused(onLoopback(to.Port())) })
}
