package e2e

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// dayForwarder relays UDP and TCP from a node's public address to its listen address,
// like a layer 4 load balancer. The node's outgoing connections bypass it.
type dayForwarder struct {
	backend string
	network *dayNetwork
	// muted makes the forwarder discard all traffic while its ports stay open.
	muted   atomic.Bool
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

func startDayForwarder(t *testing.T, network *dayNetwork, address, backend string) *dayForwarder {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	f := &dayForwarder{backend: backend, network: network, cancel: cancel}
	t.Cleanup(f.Close)
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	f.workers.Go(func() { f.serveUDP(ctx, udp) })
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	f.workers.Go(func() { f.serveTCP(ctx, tcp) })
	return f
}

// Close closes all sockets and waits for the forwarder's goroutines.
func (f *dayForwarder) Close() {
	f.cancel()
	f.workers.Wait()
}

func (f *dayForwarder) serveUDP(ctx context.Context, front net.PacketConn) {
	context.AfterFunc(ctx, func() { front.Close() })
	flows := map[string]func([]byte){}
	packet := make([]byte, 64<<10)
	for {
		n, caller, err := front.ReadFrom(packet)
		if err != nil {
			return
		}
		from := caller.String()
		if flows[from] == nil {
			back, err := new(net.Dialer).DialContext(ctx, "udp", f.backend)
			if err != nil {
				continue
			}
			// A failed write is a lost packet.
			flows[from] = f.network.link(ctx, &f.workers, from, f.backend, func(p []byte) { _, _ = back.Write(p) })
			reply := f.network.link(ctx, &f.workers, f.backend, from, func(p []byte) { _, _ = front.WriteTo(p, caller) })
			context.AfterFunc(ctx, func() { back.Close() })
			f.workers.Go(func() { f.relayReplies(back, reply) })
		}
		if !f.muted.Load() {
			flows[from](packet[:n])
		}
	}
}

// relayReplies ignores "connection refused", so a flow survives a restart of the node.
func (f *dayForwarder) relayReplies(back net.Conn, reply func([]byte)) {
	packet := make([]byte, 64<<10)
	for {
		n, err := back.Read(packet)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil && !f.muted.Load() {
			reply(packet[:n])
		}
	}
}

func (f *dayForwarder) serveTCP(ctx context.Context, listener net.Listener) {
	context.AfterFunc(ctx, func() { listener.Close() })
	for {
		front, err := listener.Accept()
		if err != nil {
			return
		}
		back, err := new(net.Dialer).DialContext(ctx, "tcp", f.backend)
		if err != nil {
			front.Close()
			continue
		}
		f.workers.Go(func() { f.relayStream(ctx, front, back) })
		f.workers.Go(func() { f.relayStream(ctx, back, front) })
	}
}

func (f *dayForwarder) relayStream(ctx context.Context, from, to net.Conn) {
	defer context.AfterFunc(ctx, func() { to.Close() })()
	defer to.Close()
	buf := make([]byte, 32<<10)
	for {
		n, err := from.Read(buf)
		if err == nil && !f.muted.Load() {
			_, err = to.Write(buf[:n])
		}
		if err != nil {
			return
		}
	}
}
