package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// occupy makes an endpoint's public handshakes wait, as a crowd would, until release is called.
func occupy(t *testing.T, e *Endpoint) (release func()) {
	t.Helper()
	for range cap(e.handshakes) {
		e.handshakes <- struct{}{}
	}
	release = sync.OnceFunc(func() {
		for range cap(e.handshakes) {
			<-e.handshakes
		}
	})
	t.Cleanup(release)
	return release
}

func TestHandshakeQueue_NodesDoNotWaitForPlayers(t *testing.T) {
	ca, addrs := newTestCA(t, "test"), &book{}
	a, b := meshNode(t, ca, "a", loopback(t), addrs.resolve), meshNode(t, ca, "b", loopback(t), addrs.resolve)
	addrs.set("b", b.endpoint.Addr().String())
	b.mesh.RaftLayer(1)
	run(t, b.endpoint)
	occupy(t, b.endpoint)
	if _, err := a.mesh.Conn(testContext(t), "b", ALPNRaft); err != nil {
		t.Error(err)
	}
}

func TestHandshakeQueue_SkipsAClientThatLeft(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports a closed connection without a read")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	q, hello := newHandshakeQueue(), &tls.ClientHelloInfo{Conn: &limitedConn{Conn: server}}
	if _, err := client.Write([]byte("unread")); err != nil {
		t.Fatal(err)
	}
	if err := q.admit(hello, time.Minute); err != nil {
		t.Errorf("a client that waits: %v", err)
	}
	client.Close()
	if rest, _ := io.ReadAll(server); string(rest) != "unread" {
		t.Errorf("the handshake would read %q", rest)
	}
	if err := q.admit(hello, time.Minute); !errors.Is(err, errClientLeft) {
		t.Errorf("a client that left: %v", err)
	}
}

// However often a client probes a busy node, it costs that node one handshake of each kind.
func TestHandshakeQueue_ProbesOfABusyNodeShareTheirHandshakes(t *testing.T) {
	ca := newTestCA(t, "test")
	udp, tcp := publicPair(t)
	e, _ := servePublic(t, ca, udp, tcp, echo)
	e.Handle(ALPNPlay, func(ctx context.Context, _ *Conn) { <-ctx.Done() })
	release := occupy(t, e)
	var dials atomic.Int32
	c := httpClient(t, ca, HTTPConfig{QUICWait: time.Millisecond, DialTCP: func(ctx context.Context, network, addr string) (net.Conn, error) {
		dials.Add(1)
		return (&net.Dialer{}).DialContext(ctx, network, addr)
	}})
	c.ProbeFor(ALPNPlay)
	host := tcp.Addr().String()
	for waited := 0; waited < 5; waited += int(min(dials.Load(), 1)) {
		ctx, cancel := context.WithTimeout(testContext(t), 50*time.Millisecond)
		_, err := c.Probe(ctx, host)
		if cancel(); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("a probe of a node whose queue is full: %v", err)
		}
	}
	if n := dials.Load(); n != 1 {
		t.Errorf("the probes dialed TCP %d times", n)
	}
	release()
	link, err := c.DialLink(testContext(t), host, ALPNPlay)
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close(codeDone, "")
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hosts[host].spare != nil {
		t.Error("the link did not take the probes' connection")
	}
}

// The queue outlasts a request's QUIC dial, but not its TCP dial, which starts later.
func TestHandshakeQueue_IsNotTakenForBlockedUDP(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: 5 * time.Millisecond}})
		t.Cleanup(func() { network.Close() })
		udp, err := network.ListenPacket("localhost", 1)
		if err != nil {
			t.Fatal(err)
		}
		ca, tcp := newTestCA(t, "test"), pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
		e, _ := servePublic(t, ca, udp, tcp, echo)
		c := httpClient(t, ca, HTTPConfig{
			IdleTimeout: time.Second, LookupHost: network.LookupHost, DialTCP: tcp.dial,
			PacketConn: func() (net.PacketConn, error) { return network.ListenPacket("player", 1) },
		})
		time.AfterFunc(1200*time.Millisecond, occupy(t, e))
		for _, want := range []int{2, 3} {
			request, _ := http.NewRequestWithContext(testContext(t), http.MethodGet, "https://localhost:1/", nil)
			response, err := c.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			if response.Body.Close(); response.ProtoMajor != want {
				t.Errorf("got %s, want HTTP/%d", response.Proto, want)
			}
			<-time.After(10 * time.Second)
		}
	})
}
