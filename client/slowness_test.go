package client_test

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

// regular is a player who has been playing a step every three seconds.
type regular struct {
	*simulated
	t      *testing.T
	client *client.Client
	reach  *transport.HTTPClient
	player *client.Player
	steps  uint64
	// queue is how long the nodes take to respond over TCP, as a time.Duration.
	queue atomic.Int64
}

// cost is what some steps have caused.
type cost struct {
	attempts, overQUIC, overTCP uint64
	slowSteps                   int
	longest                     time.Duration
}

func withRegular(t *testing.T, test func(*testing.T, *regular)) {
	synctest.Test(t, func(t *testing.T) {
		tcp := &lines{takes: time.Millisecond}
		cfg, n := simulate(t, newBank(nil), tcp)
		r := &regular{simulated: n.(*simulated), t: t}
		if err := cfg.HTTP.Close(); err != nil {
			t.Fatal(err)
		}
		var err error
		r.reach, err = transport.NewHTTPClient(transport.HTTPConfig{
			Roots: issue(t, r.authority, "eu", "eu").Roots(), LookupHost: r.net.LookupHost, PacketConn: r.playerSocket,
			DialTCP: func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := tcp.dial(ctx, network, address)
				return &busyLine{conn, time.Duration(r.queue.Load())}, err
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		cfg.Stream, cfg.HTTP = client.StreamAuto, r.reach
		if r.client, err = client.New(t.Context(), cfg); err != nil {
			t.Fatal(err)
		}
		defer r.client.Close()
		r.player = r.client.Player("token", "w")
		r.play(5)
		test(t, r)
	})
}

func (r *regular) play(steps int) (c cost) {
	r.t.Helper()
	attempts := r.player.Stats().Attempts
	overQUIC, overTCP := r.reach.Handshakes()
	for range steps {
		r.steps++
		began := time.Now()
		if _, err := r.player.Play(r.t.Context(), step(r.steps)); err != nil {
			r.t.Fatal(err)
		}
		took := time.Since(began)
		if c.longest = max(c.longest, took); took > 100*time.Millisecond {
			c.slowSteps++
		}
		pass(3 * time.Second)
	}
	c.overQUIC, c.overTCP = r.reach.Handshakes()
	c.attempts, c.overQUIC, c.overTCP = r.player.Stats().Attempts-attempts, c.overQUIC-overQUIC, c.overTCP-overTCP
	return c
}

// delay makes every packet wait at the nodes, so that even acknowledgements are late.
func (r *regular) delay(by time.Duration) {
	r.queue.Store(int64(by))
	for _, n := range regions {
		r.net.SetPath("player", n.Name, simnet.Path{Delay: rtts()[n.Address]/2 + by})
	}
}

func TestSlowness_ALostRegionCostsOneHedge(t *testing.T) {
	withRegular(t, func(t *testing.T, r *regular) {
		for loss := range 4 { // more than the budget pays for, but these hedges help
			r.kill("eu:1")
			if c := r.play(2); c.attempts != 3 || c.slowSteps != 1 || c.longest > 400*time.Millisecond || c.overQUIC+c.overTCP != 0 {
				t.Errorf("loss %d: %+v", loss, c)
			}
			r.revive("eu:1")
			if c := r.play(3); c.overQUIC+c.overTCP != 0 || r.client.Nearest() != "eu" {
				t.Errorf("return %d: %+v, and the nearest node is %s", loss, c, r.client.Nearest())
			}
		}
	})
}

// During an election, a hedge goes to the lost region, and the first attempt then wins.
func TestSlowness_AHedgeToALostStandbyCostsNoHandshake(t *testing.T) {
	withRegular(t, func(t *testing.T, r *regular) {
		r.play(3) // so that the standby's next keep-alive is far away
		r.kill("us:1")
		r.delay(400 * time.Millisecond)
		if c := r.play(1); c.attempts != 2 {
			t.Fatalf("the slow step was not hedged once: %+v", c)
		}
		r.delay(0)
		if c := r.play(9); c.slowSteps != 0 || c.overQUIC+c.overTCP != 0 {
			t.Errorf("%+v", c)
		}
	})
}

func TestSlowness_LateNodesGetLittleExtraWork(t *testing.T) {
	for _, by := range []time.Duration{500 * time.Millisecond, 1500 * time.Millisecond, 2500 * time.Millisecond} {
		t.Run(by.String(), func(t *testing.T) {
			withRegular(t, func(t *testing.T, r *regular) {
				r.delay(by)
				if c := r.play(10); c.attempts > 10+3 || c.overQUIC != 0 || c.overTCP > 1 || c.longest > by+200*time.Millisecond {
					t.Errorf("while the nodes are slow: %+v", c)
				}
				r.delay(0)
				if c := r.play(10); c.attempts != 10 || c.overQUIC+c.overTCP != 0 || r.client.Nearest() != "eu" {
					t.Errorf("afterwards: %+v, and the nearest node is %s", c, r.client.Nearest())
				}
			})
		})
	}
}

func TestSlowness_ASpentBudgetStillFailsOver(t *testing.T) {
	withRegular(t, func(t *testing.T, r *regular) {
		r.delay(1500 * time.Millisecond)
		r.play(1)
		r.delay(0)
		pass(10 * time.Second) // for the probes to find all nodes healthy
		r.play(1)
		r.queue.Store(int64(4 * time.Second))
		r.kill("eu:1")
		if c := r.play(3); c.slowSteps != 1 || c.longest < 2*time.Second || c.longest > 3500*time.Millisecond {
			t.Errorf("%+v", c)
		}
	})
}

func TestSlowness_IsForgottenSoon(t *testing.T) {
	withRegular(t, func(t *testing.T, r *regular) {
		r.delay(2500 * time.Millisecond)
		r.play(10)
		r.delay(0)
		r.play(5)
		r.kill("eu:1")
		if c := r.play(1); c.attempts != 2 || c.longest > 400*time.Millisecond {
			t.Errorf("%+v", c)
		}
	})
}

func TestRanking_UsesOpenConnections(t *testing.T) {
	withRegular(t, func(t *testing.T, r *regular) {
		r.net.SetLink("player", "eu", simnet.Path{Delay: 45 * time.Millisecond})
		if c := r.play(120); c.overQUIC+c.overTCP != 0 || r.client.Nearest() != "us" {
			t.Errorf("after the path to eu grew longer: %+v, and the nearest node is %s", c, r.client.Nearest())
		}
	})
}

func TestRanking_AnAddedEdgeTakesItsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const players, ms = 150, time.Millisecond
		w := &wire{handlers: map[string]http.Handler{}, down: map[string]bool{"b": true, "c": true}, rtt: map[string]time.Duration{
			"a": 5 * ms, "b": 8 * ms, "c": 11 * ms, "distant": 30 * ms, "abroad": 6 * ms,
		}}
		nodes := []client.Node{{Name: "abroad", Region: "us", Address: "abroad"}}
		for _, name := range []string{"a", "b", "c", "distant"} {
			nodes = append(nodes, client.Node{Name: name, Region: "eu", Address: name})
		}
		var clients []*client.Client
		for range players {
			c, err := client.New(t.Context(), client.Config{Nodes: nodes, HTTP: w, ProbeWait: ms, WarmEvery: -1})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			clients = append(clients, c)
		}
		w.revive("b")
		pass(10 * time.Second)
		var before []string
		for _, c := range clients {
			before = append(before, c.Nearest())
		}
		w.revive("c")
		pass(10 * time.Second)
		at := map[string]int{}
		for i, c := range clients {
			now := c.Nearest()
			if at[now]++; now != "c" && now != before[i] {
				t.Errorf("a client moved from %s to %s", before[i], now)
			}
		}
		// The bound is more than five standard deviations below a third.
		if len(at) != 3 || min(at["a"], at["b"], at["c"]) < players/8 {
			t.Errorf("the clients are at %v", at)
		}
	})
}
