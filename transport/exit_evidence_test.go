package transport

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// caller is a node with calls and news of ended processes.
type caller struct {
	*testNode
	rpc  *RPC
	gone chan string
}

func newCaller(t *testing.T, ca *testCA, addrs *book, name string, conn net.PacketConn) *caller {
	t.Helper()
	c := &caller{gone: make(chan string, 64)}
	e := endpoint(t, EndpointConfig{PacketConn: conn, Credentials: ca.credentials(name, RoleNode)})
	mesh, err := NewMesh(MeshConfig{Endpoint: e, Resolve: addrs.resolve, OnGone: func(node string) {
		select {
		case c.gone <- node:
		default:
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { mesh.Close() })
	c.testNode = &testNode{name: name, endpoint: e, mesh: mesh}
	c.rpc, err = NewRPC(RPCConfig{Mesh: mesh, Handler: func(_ context.Context, _ Identity, _ string, body []byte) ([]byte, error) { return body, nil }})
	if err != nil {
		t.Fatal(err)
	}
	addrs.set(name, e.Addr().String())
	runMortal(t, e)
	return c
}

// runMortal is run for an endpoint whose socket may be taken from it, as by the
// end of its process.
func runMortal(t *testing.T, e *Endpoint) {
	done := make(chan struct{})
	go func() { defer close(done); _ = e.Run(context.Background()) }()
	t.Cleanup(func() { e.Close(); <-done })
}

func (c *caller) call(t *testing.T, node string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_, err := c.rpc.Call(ctx, node, "echo", []byte("are you there, or is nobody listening at your port any more?"))
	return err
}

// A process that ends without a word is noticed by the next packet to it, and
// the connections to others live on.
func TestMesh_GoneByRefusal(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells")
	}
	for name, listen := range map[string]struct{ from, to string }{
		"IPv4":               {"127.0.0.1:0", "127.0.0.1:0"},
		"IPv6":               {"[::1]:0", "[::1]:0"},
		"IPv4 from any":      {":0", "127.0.0.1:0"},
		"IPv6 from any":      {":0", "[::1]:0"},
		"IPv4 from any IPv4": {"0.0.0.0:0", "127.0.0.1:0"},
		"delayed":            {"127.0.0.1:0", "127.0.0.1:0"},
	} {
		t.Run(name, func(t *testing.T) {
			open := func(addr string) net.PacketConn {
				conn, err := ListenUDP(addr)
				if errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EADDRNOTAVAIL) {
					t.Skip("no such addresses here")
				}
				if err != nil {
					t.Fatal(err)
				}
				return conn
			}
			ca, addrs := newTestCA(t, "test"), &book{}
			from := open(listen.from)
			if name == "delayed" {
				wan, err := NewWAN(from, WANConfig{})
				if err != nil {
					t.Fatal(err)
				}
				from = wan
			}
			a := newCaller(t, ca, addrs, "a", from)
			dying := open(listen.to)
			newCaller(t, ca, addrs, "b", dying)
			newCaller(t, ca, addrs, "c", open(listen.to))
			for _, node := range []string{"b", "c"} {
				if err := a.call(t, node); err != nil {
					t.Fatal(err)
				}
			}
			before, err := a.mesh.Conn(testContext(t), "c", ALPNRPC)
			if err != nil {
				t.Fatal(err)
			}
			if at := a.mesh.Gone("b"); !at.IsZero() {
				t.Fatalf("b is gone at %s while it answers", at)
			}
			start := time.Now() // a late acknowledgement is refused as soon as the socket is closed
			if err := dying.Close(); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(context.Background())
			ended := make(chan struct{})
			go func() { defer close(ended); _, _ = a.rpc.Call(ctx, "b", "echo", nil) }()
			if node := <-a.gone; node != "b" {
				t.Errorf("%s is said to be gone", node)
			}
			t.Logf("noticed after %s", time.Since(start))
			cancel()
			<-ended
			if a.mesh.Gone("b").Before(start) {
				t.Error("the evidence is older than the end of the process")
			}
			for range 20 {
				if err := a.call(t, "c"); err != nil {
					t.Fatalf("a healthy node after the end of another: %v", err)
				}
			}
			if before.Err() != nil || !a.mesh.Gone("c").IsZero() {
				t.Errorf("the end of b harmed the connection to c: %v", before.Err())
			}
		})
	}
}

// An orderly close says that a process ends; nothing else does.
func TestMesh_GoneByClose(t *testing.T) {
	ca, addrs := newTestCA(t, "test"), &book{}
	a := newCaller(t, ca, addrs, "a", loopback(t))
	b := newCaller(t, ca, addrs, "b", loopback(t))
	if err := a.call(t, "b"); err != nil {
		t.Fatal(err)
	}
	conn, err := a.mesh.Conn(testContext(t), "b", ALPNRPC)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close(codeDone, "this side has enough")
	if err := a.call(t, "b"); err != nil {
		t.Fatal(err)
	}
	if at := a.mesh.Gone("b"); !at.IsZero() {
		t.Errorf("a connection that this node closed is evidence of b's end at %s", at)
	}
	if err := b.endpoint.Close(); err != nil {
		t.Fatal(err)
	}
	if node := <-a.gone; node != "b" {
		t.Errorf("%s is said to be gone", node)
	}
}

// A process that is back at once on the same port gives its predecessor's end
// away by a stateless reset, and answers itself.
func TestMesh_GoneByReset(t *testing.T) {
	ca, addrs := newTestCA(t, "test"), &book{}
	a := newCaller(t, ca, addrs, "a", loopback(t))
	issued := ca.issue(Identity{Region: "r", Node: "b", Role: RoleNode})
	creds, err := issued.Credentials(nil)
	if err != nil {
		t.Fatal(err)
	}
	open := func(conn net.PacketConn) {
		e := endpoint(t, EndpointConfig{PacketConn: conn, Credentials: creds})
		mesh, err := NewMesh(MeshConfig{Endpoint: e, Resolve: addrs.resolve})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { mesh.Close() })
		if _, err := NewRPC(RPCConfig{Mesh: mesh, Handler: func(context.Context, Identity, string, []byte) ([]byte, error) { return nil, nil }}); err != nil {
			t.Fatal(err)
		}
		addrs.set("b", e.Addr().String())
		runMortal(t, e)
	}
	dying := loopback(t)
	addr := dying.LocalAddr().String()
	open(dying)
	if err := a.call(t, "b"); err != nil {
		t.Fatal(err)
	}
	if err := dying.Close(); err != nil {
		t.Fatal(err)
	}
	socket, err := ListenUDP(addr)
	if err != nil {
		t.Fatal(err)
	}
	open(socket)
	_ = a.call(t, "b")
	if node := <-a.gone; node != "b" {
		t.Errorf("%s is said to be gone", node)
	}
	if err := a.call(t, "b"); err != nil {
		t.Errorf("the new process: %v", err)
	}
}

// In the simulated network a host that is up refuses for an ended process; one
// that is down, cut off or frozen says nothing.
func TestMesh_GoneInSimulation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: 20 * time.Millisecond}})
		defer network.Close()
		ca, addrs := newTestCA(t, "test"), &book{}
		open := func(host string) net.PacketConn {
			conn, err := network.ListenPacket(host, 7400)
			if err != nil {
				t.Fatal(err)
			}
			return conn
		}
		a := newCaller(t, ca, addrs, "a", open("a"))
		dying := open("b")
		newCaller(t, ca, addrs, "b", dying)
		if err := a.call(t, "b"); err != nil {
			t.Fatal(err)
		}
		ask := func() {
			ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
			defer cancel()
			_, _ = a.rpc.Call(ctx, "b", "echo", nil)
		}
		network.Down("b")
		_ = dying.Close()
		ask()
		if !a.mesh.Gone("b").IsZero() {
			t.Fatal("a host that is down refused a packet")
		}
		network.Up("b")
		network.Cut("b", "a")
		ask()
		if !a.mesh.Gone("b").IsZero() {
			t.Fatal("a refusal came through a cut")
		}
		network.Heal("b", "a")
		start := time.Now()
		ask()
		if took := a.mesh.Gone("b").Sub(start); took != 40*time.Millisecond {
			t.Errorf("refused after %s, one round trip is 40ms", took)
		}
	})
}

// A send that the kernel fails for an earlier packet's sake is repeated.
func TestTolerant_PendingErrorsAreNobodys(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has them")
	}
	from, to := loopback(t), loopback(t)
	defer from.Close()
	defer to.Close()
	var lost, told atomic.Uint64
	c := tolerant(from, &lost)
	if err := reportRefusals(c, func(netip.AddrPort) { told.Add(1) }); err != nil {
		t.Fatal(err)
	}
	nobody := loopback(t)
	_ = nobody.Close()
	if _, err := c.WriteTo([]byte("to nobody"), nobody.LocalAddr()); err != nil {
		t.Fatal(err)
	}
	// The kernel fails this send for the one before, and must not lose it.
	if _, err := c.WriteTo([]byte("to somebody"), to.LocalAddr()); err != nil {
		t.Fatal(err)
	}
	if err := to.SetReadDeadline(time.Now().Add(5 * time.Second)); err != nil {
		t.Fatal(err)
	}
	buf := make([]byte, 64)
	if n, _, err := to.ReadFrom(buf); errors.Is(err, os.ErrDeadlineExceeded) || string(buf[:n]) != "to somebody" {
		t.Errorf("the packet after a refused one brought %q, %v", buf[:n], err)
	}
	if lost.Load() != 0 || told.Load() != 1 {
		t.Errorf("%d packets lost, %d refusals told, want none and one", lost.Load(), told.Load())
	}
}
