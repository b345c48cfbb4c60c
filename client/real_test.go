package client_test

import (
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport"
)

// realNode serves a branch of the bank over play streams, HTTP/3 and HTTP/2 on
// loopback.
type realNode struct {
	*listener
	address string
	stop    func()
}

// listenOnBoth opens one port on UDP and TCP. A port may be free on one of them alone.
func listenOnBoth(t testing.TB) (net.PacketConn, net.Listener) {
	t.Helper()
	for tries := 0; ; tries++ {
		socket, err := loopback.Of(t).ListenUDP("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		tcp, err := loopback.Of(t).ListenTCP(socket.LocalAddr().String())
		if err == nil {
			return socket, tcp
		}
		if _ = socket.Close(); tries == 50 {
			t.Fatal(err)
		}
	}
}

func startNode(t *testing.T, authority *transport.Authority, b *bank, name, region string) *realNode {
	t.Helper()
	socket, tcp := listenOnBoth(t)
	l := listen(t, &branch{bank: b, node: name}, issue(t, authority, name, region), socket, tcp)
	stop := sync.OnceFunc(func() {
		if err := l.stop(); err != nil {
			t.Errorf("stop %s: %v", name, err)
		}
	})
	t.Cleanup(stop)
	return &realNode{listener: l, address: tcp.Addr().String(), stop: stop}
}

// realCluster starts three nodes and a client of them.
func realCluster(t *testing.T, b *bank, configure func(*client.Config)) (*client.Client, map[string]*realNode) {
	t.Helper()
	authority := newAuthority(t)
	nodes := map[string]*realNode{}
	cfg := client.Config{CA: issue(t, authority, "n", "r").Roots(), AttemptTimeout: 300 * time.Millisecond}
	for _, at := range regions {
		nodes[at.Name] = startNode(t, authority, b, at.Name, at.Region)
		at.Address = nodes[at.Name].address
		cfg.Nodes = append(cfg.Nodes, at)
	}
	if configure != nil {
		configure(&cfg)
	}
	c, err := client.New(loopback.Context(t), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c, nodes
}

// ways are all settings of Config.Stream.
func ways() map[string]client.Stream {
	return map[string]client.Stream{"auto": client.StreamAuto, "http": client.StreamOff, "stream": client.StreamOnly}
}

func TestPlay_OnLoopback(t *testing.T) {
	for name, way := range ways() {
		t.Run(name, func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) {
				b := newBank(nil)
				c, _ := realCluster(t, b, func(cfg *client.Config) { cfg.Stream = way })
				player := c.Player("token", "w")
				for number := range uint64(5) {
					if _, err := player.Play(t.Context(), step(number+1)); err != nil {
						t.Fatal(err)
					}
				}
				if balance, _ := b.money(); balance != 99_500 {
					t.Errorf("balance %d", balance)
				}
				attempts := b.attempts("play")
				if got := slices.Compact(nodesOf(attempts)); len(got) != 1 || got[0] != c.Nearest() {
					t.Errorf("asked %v, nearest is %q", got, c.Nearest())
				}
				sameToken(t, attempts)
				switch streamed := player.Stats().Streamed; {
				case way == client.StreamOff && streamed != 0, way == client.StreamOnly && streamed != 5:
					t.Errorf("%d of 5 steps over the stream", streamed)
				}
			})
		})
	}
}

func sameToken(t *testing.T, attempts []seen) {
	t.Helper()
	for _, attempt := range attempts {
		if attempt.token != "token" {
			t.Errorf("attempt %d came with token %q", attempt.number, attempt.token)
		}
	}
}

// TestPlay_AutoTakesToTheStream: the first calls go over HTTP, and the stream
// takes over once it is open.
func TestPlay_AutoTakesToTheStream(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c, _ := realCluster(t, newBank(nil), nil)
		player := c.Player("token", "w")
		for number := uint64(1); player.Stats().Streamed == 0; number++ {
			if number > 10_000 {
				t.Fatal("the stream was never used")
			}
			if _, err := player.Play(t.Context(), step(number)); err != nil {
				t.Fatal(err)
			}
		}
		// The same key answers the same, whichever way it comes.
		first, err := player.Play(t.Context(), step(1))
		if err != nil || first.GetBalanceMinor() != 99_900 {
			t.Errorf("step 1 again: %v, %v", first, err)
		}
	})
}

// TestPlay_NodeDiesAfterApplying kills the node that applied the step before it
// could answer, with its connections: the same key must give the first result at
// another node.
func TestPlay_NodeDiesAfterApplying(t *testing.T) {
	for name, way := range ways() {
		t.Run(name, func(t *testing.T) { nodeDiesAfterApplying(t, way) })
	}
}

func nodeDiesAfterApplying(t *testing.T, way client.Stream) {
	loopback.Simulate(t, func(t *testing.T) {
		var victim string
		applied := make(chan struct{})
		script := func(s *seen) action {
			if s.key == "w-1/2" && victim == "" {
				victim = s.node
				close(applied)
				return action{applied: true, silent: true}
			}
			return action{applied: true}
		}
		b := newBank(script)
		c, nodes := realCluster(t, b, func(cfg *client.Config) { cfg.Stream = way })
		player := c.Player("token", "w")
		if _, err := player.Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		died := make(chan struct{})
		go func() {
			defer close(died)
			<-applied
			nodes[c.Nearest()].stop()
		}()
		played, err := player.Play(t.Context(), step(2))
		<-died
		if err != nil {
			t.Fatal(err)
		}
		attempts := b.attempts("play")[1:]
		sameAttempts(t, attempts, len(attempts))
		if balance, seq := b.money(); balance != 99_800 || seq != 3 || played.GetBalanceMinor() != 99_800 {
			t.Errorf("balance %d at %d, answer %v", balance, seq, played)
		}
		if last := attempts[len(attempts)-1].node; last == victim || player.Stats().Failovers == 0 {
			t.Errorf("answered by %s with %d failovers, %s died", last, player.Stats().Failovers, victim)
		}
	})
}

// TestPlay_OverHTTP2 has no UDP at all.
func TestPlay_OverHTTP2(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		b := newBank(nil)
		c, _ := realCluster(t, b, func(cfg *client.Config) {
			reach, err := transport.NewHTTPClient(transport.HTTPConfig{
				Roots: cfg.CA, QUICWait: time.Millisecond, DialTCP: loopback.Of(t).DialContext,
				PacketConn: func() (net.PacketConn, error) {
					socket, err := loopback.Of(t).ListenUDP("127.0.0.1:0")
					return deafSocket{socket}, err
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			cfg.HTTP = reach
		})
		if c.Nearest() == "" {
			t.Error("nobody measured the nodes over TCP")
		}
		if _, err := c.Player("token", "w").Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		if balance, _ := b.money(); balance != 99_900 {
			t.Errorf("balance %d", balance)
		}
	})
}

// deafSocket loses every packet it should send.
type deafSocket struct{ net.PacketConn }

func (deafSocket) WriteTo(packet []byte, _ net.Addr) (int, error) { return len(packet), nil }

// TestPlay_NotSentIsNotUnknown asks for nodes that surely got nothing.
func TestPlay_NotSentIsNotUnknown(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		listener, err := loopback.Of(t).ListenTCP("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		closed := listener.Addr().String()
		listener.Close()
		c, err := client.New(loopback.Context(t), client.Config{
			Nodes: []client.Node{{Name: "n", Address: closed}}, ProbeWait: 10 * time.Millisecond,
			AttemptTimeout: time.Second, Budget: 1500 * time.Millisecond,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.Player("token", "w").Play(t.Context(), step(1))
		if client.EffectOf(err) != client.NotAppliedRetryable {
			t.Errorf("nobody listens, so nothing was sent: %v", err)
		}
	})
}

// trickster serves garbage: an answer nobody can read is no answer.
type trickster struct{ wire }

func (*trickster) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body != nil {
		_, _ = io.Copy(io.Discard, request.Body)
	}
	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/proto"}},
		Body: io.NopCloser(&garbage{}), Request: request,
	}, nil
}

type garbage struct{ done bool }

func (g *garbage) Read(p []byte) (int, error) {
	if g.done {
		return 0, io.ErrUnexpectedEOF
	}
	g.done = true
	return copy(p, "\xff\xff\xff"), nil
}

func TestPlay_GarbageIsUnknown(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c, err := client.New(loopback.Context(t), client.Config{Nodes: regions, HTTP: &trickster{}, Budget: 100 * time.Millisecond})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.Player("token", "w").Play(t.Context(), step(1))
		if client.EffectOf(err) != client.Unknown {
			t.Errorf("garbage must not be taken for an answer: %v", err)
		}
	})
}
