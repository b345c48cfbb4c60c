package play_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/transport/simnet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// Methods of the test's handler.
const (
	methodEcho  = 1 // answers token and body
	methodHang  = 2 // answers when its context ends
	methodPanic = 3
	methodFail  = 4
	methodGate  = 5 // answers when the gate opens
	methodTrace = 6
	methodBig   = 7 // answers as many bytes as the body says
)

// echo is the test's handler. started counts requests that reached it.
type echo struct {
	started, ended atomic.Int64
	gate           chan struct{}
}

func (e *echo) Credential(token string) any { return token }

func (e *echo) Serve(ctx context.Context, r *play.Request) (play.Status, []byte) {
	e.started.Add(1)
	defer e.ended.Add(1)
	switch r.Method {
	case methodEcho:
		return play.StatusOK, fmt.Appendf(r.Out, "%s:%s", r.Credential, r.Body)
	case methodHang:
		<-ctx.Done()
		return play.StatusError, append(r.Out, ctx.Err().Error()...)
	case methodPanic:
		panic("on purpose")
	case methodGate:
		<-e.gate
		return play.StatusOK, append(r.Out, r.Body...)
	case methodTrace:
		return play.StatusOK, fmt.Appendf(r.Out, "%x", r.Trace)
	case methodBig:
		return play.StatusOK, make([]byte, binary.BigEndian.Uint32(r.Body))
	}
	return play.StatusError, append(r.Out, "failed"...)
}

func (e *echo) Refuse(why play.Refusal) []byte { return fmt.Appendf(nil, "refused %d", why) }

// rig is a node with play streams and what dials it.
type rig struct {
	server  *play.Server
	handler *echo
	http    *transport.HTTPClient
	addr    string
}

type rigConfig struct {
	server play.ServerConfig
	accept []string
	// sockets of node and client; nil is loopback.
	node, client net.PacketConn
	lookup       func(context.Context, string) ([]netip.Addr, error)
	idle         time.Duration
}

func newRig(t testing.TB, cfg rigConfig) *rig {
	t.Helper()
	now := time.Now()
	ca, err := transport.NewAuthority(transport.AuthorityConfig{Cluster: "test", NotBefore: now.Add(-time.Hour), NotAfter: now.Add(240 * time.Hour)})
	must(t, err)
	issued, err := ca.Issue(transport.IssueConfig{
		Identity: transport.Identity{Region: "r", Node: "n", Role: transport.RoleNode}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(24 * time.Hour),
		DNSNames: []string{"node"},
	})
	must(t, err)
	credentials, err := issued.Credentials(nil)
	must(t, err)
	socket := cfg.node
	if socket == nil {
		socket, err = loopback.Of(t).ListenUDP("127.0.0.1:0")
		must(t, err)
	}
	if cfg.accept == nil {
		cfg.accept = transport.PublicALPNs()
	}
	endpoint, err := transport.NewEndpoint(transport.EndpointConfig{PacketConn: socket, Credentials: credentials, Accept: cfg.accept})
	must(t, err)
	r := &rig{handler: &echo{gate: make(chan struct{})}, addr: socket.LocalAddr().String()}
	if cfg.lookup != nil {
		r.addr = "node:443"
	}
	cfg.server.Endpoint, cfg.server.Handler = endpoint, r.handler
	r.server, err = play.NewServer(cfg.server)
	must(t, err)
	ran := make(chan error, 1)
	go func() { ran <- endpoint.Run(context.Background()) }()
	if cfg.idle == 0 {
		cfg.idle = 10 * time.Second // a busy machine is no dead node
	}
	r.http, err = transport.NewHTTPClient(transport.HTTPConfig{Roots: credentials.Roots(), IdleTimeout: cfg.idle, LookupHost: cfg.lookup, PacketConn: func() (net.PacketConn, error) {
		if cfg.client != nil {
			return cfg.client, nil
		}
		return loopback.Of(t).ListenUDP("127.0.0.1:0")
	}})
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(r.http.Close(), r.server.Close(), endpoint.Close(), <-ran)) })
	return r
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (r *rig) link(t testing.TB) *transport.Link {
	t.Helper()
	link, err := r.http.DialLink(t.Context(), r.addr, transport.ALPNPlay)
	must(t, err)
	return link
}

func (r *rig) open(t testing.TB, token string) *play.Client {
	t.Helper()
	c, err := play.Open(t.Context(), r.link(t), play.ClientConfig{Token: token})
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

func ask(ctx context.Context, c *play.Client, method uint32, token, body string) (play.Status, string, error) {
	status, answer, err := c.Do(ctx, method, token, play.Trace{}, []byte(body), nil)
	return status, string(answer), err
}

func TestStream_AnswersCarryTheirRequests(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		r := newRig(t, rigConfig{server: play.ServerConfig{MaxCredentials: 3, MaxInFlight: 8}})
		c := r.open(t, "first")
		var callers sync.WaitGroup
		for caller := range 40 {
			callers.Go(func() {
				for turn := range 25 {
					// Five tokens on three numbers: they are bound anew all the time.
					token, body := fmt.Sprintf("token-%d", caller%5), fmt.Sprintf("%d/%d", caller, turn)
					status, answer, err := ask(t.Context(), c, methodEcho, token, body)
					if err != nil || status != play.StatusOK || answer != token+":"+body {
						t.Errorf("status %d, answer %q, %v", status, answer, err)
						return
					}
				}
			})
		}
		callers.Wait()
		if status, answer, err := ask(t.Context(), c, methodFail, "first", ""); err != nil || status != play.StatusError || answer != "failed" {
			t.Errorf("a failed request: %d %q %v", status, answer, err)
		}
		if status, answer, err := ask(t.Context(), c, methodPanic, "first", ""); err != nil || status != play.StatusError || answer != "refused 2" {
			t.Errorf("a panic: %d %q %v", status, answer, err)
		}
		trace := play.Trace{TraceID: [16]byte{1}, SpanID: [8]byte{2}, Flags: 1}
		if _, answer, err := c.Do(t.Context(), methodTrace, "first", trace, nil, nil); err != nil || string(answer) != fmt.Sprintf("%x", trace) {
			t.Errorf("trace %s, %v", answer, err)
		}
		if _, answer, err := c.Do(t.Context(), methodBig, "first", trace, []byte{0, 50, 0, 0}, []byte("kept")); err != nil || len(answer) != 50<<16+4 {
			t.Errorf("%d bytes, %v", len(answer), err)
		}
		if _, _, err := ask(t.Context(), c, methodEcho, "first", strings.Repeat("x", 64<<10+1)); !errors.Is(err, play.ErrTooLarge) {
			t.Errorf("too large a request: %v", err)
		}
	})
}

// TestStream_GivenUpTakesNoPlace: a full stream takes the request that comes right behind
// the word that earlier ones were given up.
func TestStream_GivenUpTakesNoPlace(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		const places = 8
		r := newRig(t, rigConfig{server: play.ServerConfig{MaxInFlight: places}})
		c := r.open(t, "")
		for turn := range 50 {
			ctx, cancel := context.WithCancel(t.Context())
			var hung sync.WaitGroup
			for range places {
				hung.Go(func() { _, _, _ = ask(ctx, c, methodHang, "", "") })
			}
			patience.Until(t, "the handler starts", func() bool { return r.handler.started.Load() == int64((turn+1)*places+turn) })
			cancel()
			if status, answer, err := ask(t.Context(), c, methodEcho, "", "next"); err != nil || status != play.StatusOK {
				t.Fatalf("turn %d: status %d, answer %q, %v", turn, status, answer, err)
			}
			hung.Wait()
		}
	})
}

func TestStream_AnswersInAnyOrderAndCancels(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		r := newRig(t, rigConfig{})
		c := r.open(t, "")
		ctx, cancel := context.WithCancel(t.Context())
		hung := make(chan error, 1)
		go func() {
			_, _, err := ask(ctx, c, methodHang, "", "")
			hung <- err
		}()
		patience.Until(t, "the handler starts", func() bool { return r.handler.started.Load() == 1 })
		if _, answer, err := ask(t.Context(), c, methodEcho, "", "later"); err != nil || answer != ":later" {
			t.Errorf("behind a hanging request: %q, %v", answer, err)
		}
		cancel()
		var failed *play.Error
		if err := <-hung; !errors.As(err, &failed) || !failed.Sent || !errors.Is(err, context.Canceled) {
			t.Errorf("a canceled request: %v", err)
		}
		patience.Until(t, "the handler ends", func() bool { return r.handler.ended.Load() == 2 }) // the handler was told
		// A budget travels with the request.
		short, stop := context.WithTimeout(t.Context(), 30*time.Millisecond)
		defer stop()
		_, _, err := ask(short, c, methodHang, "", "")
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("past its budget: %v", err)
		}
		patience.Until(t, "the handler ends", func() bool { return r.handler.ended.Load() == 3 })
		<-short.Done()
		if _, _, err := ask(short, c, methodHang, "", ""); !errors.As(err, &failed) || failed.Sent {
			t.Errorf("before it was sent: %v", err)
		}
	})
}

// patience is how the tests wait for another goroutine.
var patience = poll.Schedule{Limit: 20 * time.Second, Interval: time.Millisecond}

func TestStream_BoundsInFlight(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		r := newRig(t, rigConfig{server: play.ServerConfig{MaxInFlightTotal: 2}})
		c := r.open(t, "")
		var held sync.WaitGroup
		for range 2 {
			held.Go(func() { _, _, _ = ask(t.Context(), c, methodGate, "", "") })
		}
		patience.Until(t, "the handler starts", func() bool { return r.handler.started.Load() == 2 })
		if status, answer, err := ask(t.Context(), c, methodEcho, "", ""); err != nil || status != play.StatusError || answer != "refused 0" {
			t.Errorf("one too many: %d %q %v", status, answer, err)
		}
		close(r.handler.gate)
		held.Wait()
		if _, answer, err := ask(t.Context(), c, methodEcho, "", "again"); err != nil || answer != ":again" {
			t.Errorf("afterwards: %q %v", answer, err)
		}
	})
}

func TestStream_BoundsConnectionsOfAPeer(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		r := newRig(t, rigConfig{server: play.ServerConfig{MaxConnsPerPeer: 2}})
		first, second := r.open(t, ""), r.open(t, "")
		if link, err := r.http.DialLink(t.Context(), r.addr, transport.ALPNPlay); err == nil {
			if c, err := play.Open(t.Context(), link, play.ClientConfig{}); err == nil {
				c.Close()
				t.Error("a third connection was served")
			}
		}
		first.Close()
		patience.Until(t, "the server counts the connections", func() bool { return r.server.Stats().Conns == 1 })
		r.open(t, "")
		if _, _, err := ask(t.Context(), second, methodEcho, "", ""); err != nil {
			t.Error(err)
		}
	})
}

func TestDial_NodeWithoutStreams(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		r := newRig(t, rigConfig{accept: []string{transport.ALPNH3}})
		_, err := r.http.DialLink(t.Context(), r.addr, transport.ALPNPlay)
		if !errors.Is(err, transport.ErrNotServed) {
			t.Errorf("dial: %v", err)
		}
	})
}

// TestStream_LostConnection kills the connection under a request: what was
// handed to the network is unknown, what comes later was not sent.
func TestStream_LostConnection(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		r := newRig(t, rigConfig{})
		link := r.link(t)
		c, err := play.Open(t.Context(), link, play.ClientConfig{})
		must(t, err)
		defer c.Close()
		hung := make(chan error, 1)
		go func() {
			_, _, err := ask(t.Context(), c, methodHang, "", "")
			hung <- err
		}()
		patience.Until(t, "the handler starts", func() bool { return r.handler.started.Load() == 1 })
		link.Close(0, "pulled")
		var failed *play.Error
		if err := <-hung; !errors.As(err, &failed) || !failed.Sent {
			t.Errorf("the request in flight: %v", err)
		}
		<-c.Away()
		if _, _, err := ask(t.Context(), c, methodEcho, "", ""); !errors.As(err, &failed) || failed.Sent || !errors.Is(err, play.ErrAway) {
			t.Errorf("a later request: %v", err)
		}
		patience.Until(t, "the handler ends", func() bool { return r.handler.ended.Load() == 1 })
	})
}

// simRig runs a test in a bubble, 20 ms and some loss apart.
func simRig(t *testing.T, test func(t *testing.T, r *rig, n *simnet.Network)) {
	t.Helper()
	simRigBehind(t, func(node net.PacketConn) net.PacketConn { return node }, test)
}

// simRigBehind puts something between the node and the network.
func simRigBehind(t *testing.T, between func(node net.PacketConn) net.PacketConn, test func(t *testing.T, r *rig, n *simnet.Network)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := simnet.New(simnet.Config{
			Rand:    rand.New(rand.NewPCG(1, 2)),
			Default: simnet.Path{Delay: 20 * time.Millisecond, Jitter: 2 * time.Millisecond, Loss: 0.01},
		})
		t.Cleanup(func() { must(t, n.Close()) })
		var cfg rigConfig
		node, err := n.ListenPacket("node", 443)
		must(t, err)
		cfg.node = between(node)
		cfg.client, err = n.ListenPacket("client", 0)
		must(t, err)
		cfg.idle, cfg.lookup = time.Second, n.LookupHost
		r := newRig(t, cfg)
		test(t, r, n)
	})
}

// TestDrain_RefusesNothing drains a node under load: every request is answered
// or surely not sent, and the node is done before its time is up.
func TestDrain_RefusesNothing(t *testing.T) {
	simRig(t, func(t *testing.T, r *rig, _ *simnet.Network) {
		c := r.open(t, "token")
		var answered, unsent atomic.Int64
		var callers sync.WaitGroup
		for range 64 {
			callers.Go(func() {
				for {
					_, answer, err := ask(t.Context(), c, methodEcho, "token", "spin")
					var failed *play.Error
					switch {
					case err == nil && answer == "token:spin":
						answered.Add(1)
					case errors.As(err, &failed) && !failed.Sent && errors.Is(err, play.ErrAway):
						unsent.Add(1)
						return
					default:
						t.Errorf("a request that was sent got %q, %v", answer, err)
						return
					}
				}
			})
		}
		pass(500 * time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		must(t, r.server.Shutdown(ctx))
		callers.Wait()
		<-c.Done()
		if !c.Draining() || unsent.Load() != 64 || answered.Load() < 300 || answered.Load() != r.handler.ended.Load() {
			t.Errorf("draining %v, %d answered of %d served, %d not sent", c.Draining(), answered.Load(), r.handler.ended.Load(), unsent.Load())
		}
		// A late comer is told at once.
		var away *play.AwayError
		if _, err := play.Open(t.Context(), r.link(t), play.ClientConfig{}); errors.As(err, &away) && away.Reason != play.ReasonDraining {
			t.Errorf("a late comer: %v", err)
		}
	})
}

func TestDrain_LateComersAreTold(t *testing.T) {
	simRig(t, func(t *testing.T, r *rig, _ *simnet.Network) {
		r.server.Drain()
		_, err := play.Open(t.Context(), r.link(t), play.ClientConfig{})
		var away *play.AwayError
		if !errors.As(err, &away) || away.Reason != play.ReasonDraining {
			t.Errorf("a late comer: %v", err)
		}
	})
}

// TestStream_Silence holds the times of silent peers, in virtual time.
func TestStream_Silence(t *testing.T) {
	simRig(t, func(t *testing.T, r *rig, _ *simnet.Network) {
		began := time.Now()
		mute := r.link(t) // never says hello
		_, err := mute.Read(make([]byte, 1))
		if since := time.Since(began); err == nil || since > 4*time.Second {
			t.Errorf("without a hello: %v after %s", err, since)
		}
		newcomer := r.open(t, "")
		began = time.Now()
		<-newcomer.Away()
		if since := time.Since(began); since < 5*time.Second || since > 15*time.Second {
			t.Errorf("a newcomer went after %s", since)
		}
		<-newcomer.Done()
		guest := r.open(t, "")
		if _, _, err := ask(t.Context(), guest, methodEcho, "", ""); err != nil {
			t.Error(err)
		}
		began = time.Now()
		<-guest.Away()
		if since := time.Since(began); since < time.Minute || since > 3*time.Minute || guest.Draining() {
			t.Errorf("a guest went after %s, draining %v", since, guest.Draining())
		}
		<-guest.Done()
		pass(5 * time.Second)
		if stats := r.server.Stats(); stats != (play.ServerStats{}) {
			t.Errorf("left behind: %+v", stats)
		}
	})
}

// TestStream_BlackHole cuts the line under requests: all of them end, unknown,
// once the connection's idle time is over, and the node forgets the stream. Callers who
// cannot wait for that have a time of their own.
func TestStream_BlackHole(t *testing.T) {
	simRig(t, func(t *testing.T, r *rig, n *simnet.Network) {
		c := r.open(t, "")
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() {
				_, _, err := ask(t.Context(), c, methodHang, "", strings.Repeat("x", 1000))
				var failed *play.Error
				if !errors.As(err, &failed) {
					t.Errorf("an answer out of the hole: %v", err)
				}
			})
		}
		pass(time.Second)
		n.Isolate("client")
		began := time.Now()
		callers.Wait()
		if since := time.Since(began); since > 90*time.Second {
			t.Errorf("noticed after %s", since)
		}
		pass(2 * time.Minute)
		if stats := r.server.Stats(); stats != (play.ServerStats{}) {
			t.Errorf("left behind: %+v", stats)
		}
	})
}

// TestStream_SlowReader asks for more than it reads: the node holds a bounded
// backlog and then gives the stream up.
func TestStream_SlowReader(t *testing.T) {
	simRig(t, func(t *testing.T, r *rig, _ *simnet.Network) {
		link := r.link(t)
		defer link.Close(0, "")
		_, err := link.Write(play.AppendHello(nil, play.Version, ""))
		must(t, err)
		for id := range uint64(200) {
			_, err := link.Write(play.AppendRequest(nil, id+1, methodBig, []byte{0, 1, 0, 0}))
			must(t, err)
		}
		pass(2 * time.Second)
		if stats := r.server.Stats(); stats.Streams != 1 {
			t.Fatalf("the stream is not there: %+v", stats)
		}
		pass(30 * time.Second)
		if stats := r.server.Stats(); stats.Streams != 0 || stats.InFlight != 0 {
			t.Errorf("still there: %+v", stats)
		}
	})
}

// pass lets virtual time go by; it is for bubbles alone.
func pass(d time.Duration) { <-time.After(d) }
