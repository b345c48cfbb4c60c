package client_test

import (
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
)

// lateReader is the socket of a node that reads nothing before a certain time.
type lateReader struct {
	net.PacketConn
	from time.Time
}

func (r lateReader) ReadFrom(p []byte) (int, net.Addr, error) {
	pass(time.Until(r.from))
	return r.PacketConn.ReadFrom(p)
}

// arriveInACrowd opens a client while all nodes are too busy for its probes, and plays one step.
func arriveInACrowd(t *testing.T) (*client.Client, *client.Player, *simulated) {
	t.Helper()
	b := newBank(nil)
	cfg, n := overStreams(t, b)
	cfg.Stream = client.StreamAuto
	s := n.(*simulated)
	for name, node := range s.nodes {
		if err := node.stop(); err != nil {
			t.Fatal(err)
		}
		socket, err := s.net.ListenPacket(name, 1)
		if err != nil {
			t.Fatal(err)
		}
		busy := lateReader{socket, time.Now().Add(1200 * time.Millisecond)}
		*node = *listen(t, &branch{bank: b, node: name}, issue(t, s.authority, name, name), busy, nil)
	}
	c, err := client.New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	player := c.Player("token", "w")
	if _, err := player.Play(t.Context(), step(1)); err != nil {
		t.Fatal(err)
	}
	return c, player, s
}

// The time that a handshake spent in a queue says nothing about the distance to the node.
func TestRanking_NearestNodeAfterACrowd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, player, _ := arriveInACrowd(t)
		start, away := time.Now(), time.Duration(0)
		for number := range uint64(150) {
			pass(3 * time.Second)
			if _, err := player.Play(t.Context(), step(number+2)); err != nil {
				t.Fatal(err)
			}
			if c.Nearest() != "eu" {
				away = time.Since(start)
			}
		}
		if away > 15*time.Second {
			t.Errorf("%s after the crowd, the client still preferred a distant node", away)
		}
	})
}

// A stream that has ended must not count as a successful probe.
func TestRanking_AnEndedStreamIsNoProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, player, s := arriveInACrowd(t)
		for number := range uint64(100) {
			if _, err := player.Play(t.Context(), step(number+2)); err != nil {
				t.Fatal(err)
			}
		}
		s.nodes["eu"].streams.Close()
		pass(50 * time.Millisecond) // the client learns that the stream has ended
		s.kill("eu:1")
		pass(30 * time.Second)
		if nearest := c.Nearest(); nearest != "us" {
			t.Errorf("the nearest node is %q, although eu stopped before it was ranked", nearest)
		}
	})
}

// distantLine delays a TLS handshake by one round trip.
type distantLine struct {
	net.Conn
	once sync.Once
	rtt  time.Duration
}

func (l *distantLine) Write(b []byte) (int, error) {
	l.once.Do(func() { pass(l.rtt) })
	return l.Conn.Write(b)
}

// A slow name lookup does not mean that the node is busy.
func TestNew_RanksNodesWithoutUDPAndWithSlowDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lookup = 400 * time.Millisecond
		tcp := &lines{}
		cfg, n := simulate(t, newBank(nil), tcp)
		s := n.(*simulated)
		if err := cfg.HTTP.Close(); err != nil {
			t.Fatal(err)
		}
		var err error
		cfg.HTTP, err = transport.NewHTTPClient(transport.HTTPConfig{
			Roots: issue(t, s.authority, "eu", "eu").Roots(), LookupHost: s.net.LookupHost, PacketConn: s.playerSocket,
			DialTCP: func(ctx context.Context, network, address string) (net.Conn, error) {
				select {
				case <-time.After(lookup + rtts()[address]):
				case <-ctx.Done():
					return nil, ctx.Err()
				}
				conn, err := tcp.dial(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return &distantLine{Conn: conn, rtt: rtts()[address]}, nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		var served string
		cfg.Stream, cfg.Nodes, cfg.Observe = client.StreamAuto, slices.Clone(cfg.Nodes), func(call client.Call) { served = call.Node }
		slices.Reverse(cfg.Nodes)
		n.kill("player:1")
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		pass(time.Millisecond) // the first ranking ends at the same moment as the wait for it
		nearest, began := c.Nearest(), time.Now()
		if _, err := c.Player("token", "w").Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		t.Logf("the first step took %s at %s", time.Since(began), served)
		if nearest != "eu" {
			t.Errorf("the nearest node is %q, although all nodes responded over TCP in time", nearest)
		}
		pass(time.Second)
	})
}
