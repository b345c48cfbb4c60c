package trunk_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.uber.org/goleak"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/trunk"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster issues certificates and knows where its nodes are.
type cluster struct {
	ca    *transport.Authority
	mu    sync.Mutex
	addrs map[string]string
	// network replaces the loopback network.
	network *simnet.Network
}

func newCluster(t testing.TB) *cluster {
	now := time.Now()
	ca, err := transport.NewAuthority(transport.AuthorityConfig{Cluster: "test", NotBefore: now.Add(-time.Hour), NotAfter: now.Add(240 * time.Hour)})
	must(t, err)
	return &cluster{ca: ca, addrs: map[string]string{}}
}

func (c *cluster) resolve(node string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if addr := c.addrs[node]; addr != "" {
		return addr, nil
	}
	return "", fmt.Errorf("node %q is not known", node)
}

// way marks the answers of a handler, to tell which way a call took.
func way(name string, handler transport.Handler) transport.Handler {
	return func(ctx context.Context, peer transport.Identity, method string, body []byte) ([]byte, error) {
		answer, err := handler(ctx, peer, method, body)
		return append([]byte(name+" "), answer...), err
	}
}

// node is one with calls, and with trunks unless it is of an older build.
type node struct {
	endpoint *transport.Endpoint
	mesh     *transport.Mesh
	calls    *transport.RPC
	trunk    *trunk.Trunk
	stop     func()
}

func (c *cluster) start(t testing.TB, name string, handler transport.Handler, older bool) *node {
	t.Helper()
	now := time.Now()
	issued, err := c.ca.Issue(transport.IssueConfig{
		Identity: transport.Identity{Region: "r", Node: name, Role: transport.RoleNode}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(24 * time.Hour),
	})
	must(t, err)
	credentials, err := issued.Credentials(nil)
	must(t, err)
	var socket net.PacketConn
	if c.network != nil {
		socket, err = c.network.ListenPacket(name, 0)
	} else {
		socket, err = loopback.Of(t).ListenUDP("127.0.0.1:0")
	}
	must(t, err)
	cfg := transport.EndpointConfig{PacketConn: socket, Credentials: credentials}
	if older {
		cfg.Accept = []string{transport.ALPNRaft, transport.ALPNGossip, transport.ALPNRPC}
	}
	n := &node{}
	n.endpoint, err = transport.NewEndpoint(cfg)
	must(t, err)
	n.mesh, err = transport.NewMesh(transport.MeshConfig{Endpoint: n.endpoint, Resolve: c.resolve})
	must(t, err)
	n.calls, err = transport.NewRPC(transport.RPCConfig{Mesh: n.mesh, Handler: way("call", handler)})
	must(t, err)
	if !older {
		n.trunk, err = trunk.New(trunk.Config{
			Endpoint: n.endpoint, Mesh: n.mesh, Calls: n.calls, Handler: way("trunk", handler), Methods: []string{"echo", "fail"},
		})
		must(t, err)
	}
	ran := make(chan error, 1)
	go func() { ran <- n.endpoint.Run(context.Background()) }()
	n.stop = sync.OnceFunc(func() {
		if n.trunk != nil {
			must(t, n.trunk.Close())
		}
		must(t, errors.Join(n.mesh.Close(), n.endpoint.Close(), <-ran))
	})
	t.Cleanup(n.stop)
	c.mu.Lock()
	c.addrs[name] = socket.LocalAddr().String()
	c.mu.Unlock()
	return n
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// laid calls node b until the answer comes by trunk, and gives it.
func laid(t testing.TB, ctx context.Context, n *node) string {
	t.Helper()
	for {
		answer, err := n.trunk.Call(ctx, "b", "echo", []byte("hello"))
		if err == nil && strings.HasPrefix(string(answer), "trunk ") {
			return string(answer)
		}
		if ctx.Err() != nil {
			t.Fatalf("no call took the trunk; the last one: %q, %v", answer, err)
		}
	}
}

func echo(ctx context.Context, peer transport.Identity, method string, body []byte) ([]byte, error) {
	if method == "fail" {
		switch {
		case string(body) == "coded":
			return nil, &transport.CodeError{Code: "strange", Err: errors.New("as asked")}
		case string(body) == "late":
			return nil, fmt.Errorf("wait: %w", context.DeadlineExceeded)
		}
		return nil, errors.New("failed")
	}
	return fmt.Appendf(nil, "%s %s %s", peer.Node, trace.SpanContextFromContext(ctx).TraceID(), body), nil
}

// One connection would carry about 150 of these calls a second on the distant link.
func TestTrunk_SpreadsCallsOnlyOnALongLink(t *testing.T) {
	for _, delay := range []time.Duration{time.Millisecond, 105 * time.Millisecond} {
		loopback.Simulate(t, func(t *testing.T) {
			c := newCluster(t)
			c.network = simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: delay, Loss: 0.01}})
			t.Cleanup(func() { must(t, c.network.Close()) })
			a := c.start(t, "a", echo, false)
			c.start(t, "b", echo, false)
			ctx := testContext(t)
			laid(t, ctx, a)
			var calls sync.WaitGroup
			for range 300 {
				calls.Go(func() {
					for range 20 {
						if _, err := a.trunk.Call(ctx, "b", "echo", make([]byte, 600)); err != nil {
							t.Error(err)
							return
						}
					}
				})
			}
			calls.Wait()
			if dialed := a.endpoint.Stats().Dialed; (dialed > 2) != (delay > time.Millisecond) {
				t.Errorf("%d connections at a delay of %s", dialed, delay)
			}
		})
	}
}

func TestTrunk_CarriesWhatItMay(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		a := c.start(t, "a", echo, false)
		c.start(t, "b", echo, false)
		span := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1, 2}, SpanID: trace.SpanID{3}})
		ctx := trace.ContextWithSpanContext(testContext(t), span)
		want := "a " + span.TraceID().String() + " "
		if got, err := a.trunk.Call(ctx, "b", "echo", []byte("first")); err != nil || string(got) != "call "+want+"first" {
			t.Errorf("the first call waited for a trunk, or got lost: %q, %v", got, err)
		}
		if got := laid(t, ctx, a); got != "trunk "+want+"hello" {
			t.Errorf("by trunk: %q", got)
		}
		large := bytes.Repeat([]byte{'x'}, 100<<10)
		if got, err := a.trunk.Call(ctx, "b", "echo", large); err != nil || string(got) != "call "+want+string(large) {
			t.Errorf("a large call: %d bytes, %v", len(got), err)
		}
		if got, err := a.trunk.Call(ctx, "b", "another", nil); err != nil || string(got) != "call "+want {
			t.Errorf("a method that trunks do not carry: %q, %v", got, err)
		}
	})
}

// An error says the same whichever way the call took.
func TestTrunk_ErrorsAreThoseOfCalls(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		a := c.start(t, "a", echo, false)
		c.start(t, "b", echo, false)
		ctx := testContext(t)
		laid(t, ctx, a)
		for _, body := range []string{"plain", "coded", "late"} {
			_, want := a.calls.Call(ctx, "b", "fail", []byte(body))
			_, got := a.trunk.Call(ctx, "b", "fail", []byte(body))
			if want == nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %#v, by a call of its own %#v", body, got, want)
			}
		}
	})
}

func TestTrunk_APeerWithoutTrunksGetsCalls(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		a := c.start(t, "a", echo, false)
		c.start(t, "b", echo, true)
		ctx := testContext(t)
		for range 50 {
			if got, err := a.trunk.Call(ctx, "b", "echo", nil); err != nil || !strings.HasPrefix(string(got), "call ") {
				t.Fatalf("%q, %v", got, err)
			}
		}
	})
}

// A call that was sent when its line broke has an unknown outcome. The next one
// reaches the node that is back, and a line is laid again.
func TestTrunk_NodeEndsAndReturns(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		started := make(chan struct{})
		hang := func(ctx context.Context, peer transport.Identity, method string, body []byte) ([]byte, error) {
			if method == "fail" {
				close(started)
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return echo(ctx, peer, method, body)
		}
		a := c.start(t, "a", echo, false)
		b := c.start(t, "b", hang, false)
		ctx := testContext(t)
		laid(t, ctx, a)
		failed := make(chan error)
		go func() {
			_, err := a.trunk.Call(ctx, "b", "fail", nil)
			failed <- err
		}()
		<-started
		b.stop()
		var lost *transport.CallError
		if err := <-failed; !errors.As(err, &lost) || lost.NotExecuted() {
			t.Errorf("a call that was under way: %v", err)
		}
		c.start(t, "b", echo, false)
		laid(t, ctx, a)
	})
}

// Who gives up a call ends its handler.
func TestTrunk_GivenUp(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		ended := make(chan struct{}, 1)
		started := make(chan struct{}, 1)
		hang := func(ctx context.Context, peer transport.Identity, method string, body []byte) ([]byte, error) {
			if method == "fail" {
				started <- struct{}{}
				<-ctx.Done()
				ended <- struct{}{}
				return nil, ctx.Err()
			}
			return echo(ctx, peer, method, body)
		}
		a := c.start(t, "a", echo, false)
		c.start(t, "b", hang, false)
		laid(t, testContext(t), a)
		ctx, cancel := context.WithCancel(testContext(t))
		go func() {
			<-started
			cancel()
		}()
		_, err := a.trunk.Call(ctx, "b", "fail", nil)
		var lost *transport.CallError
		if !errors.As(err, &lost) || lost.NotExecuted() || !errors.Is(err, context.Canceled) {
			t.Errorf("a call that was given up: %v", err)
		}
		<-ended
	})
}
