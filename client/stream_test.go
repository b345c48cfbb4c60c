package client_test

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport/play"
)

// TestStream_DrainRefusesNothing drains the node of many players under load:
// every step is applied once, none is refused, and the drained node is done
// before its time is up.
func TestStream_DrainRefusesNothing(t *testing.T) {
	for name, way := range map[string]client.Stream{"auto": client.StreamAuto, "stream": client.StreamOnly} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { drainUnderLoad(t, way) })
		})
	}
}

func drainUnderLoad(t *testing.T, way client.Stream) {
	const players, steps = 20, 60
	b := newBank(nil)
	cfg, n := overStreams(t, b)
	cfg.Stream = way
	var refused, attempts atomic.Int64
	cfg.Observe = func(call client.Call) {
		if call.Err != nil {
			refused.Add(1)
			t.Errorf("refused: %v", call.Err)
		}
		attempts.Add(int64(call.Attempts))
	}
	c, err := client.New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var load sync.WaitGroup
	for i := range players {
		load.Go(func() {
			player := c.Player("token", "w")
			for number := range uint64(steps) {
				request := step(number + 1)
				request.Session = "w-" + string(rune('a'+i))
				if _, err := player.Play(t.Context(), request); err != nil {
					return
				}
			}
		})
	}
	pass(150 * time.Millisecond)
	eu := n.(*simulated).nodes["eu"]
	began := time.Now()
	if err := eu.streams.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if took := time.Since(began); took > time.Second {
		t.Errorf("the node was done after %s", took)
	}
	load.Wait()
	if balance, _ := b.money(); balance != 100_000-players*steps*100 {
		t.Errorf("balance %d: a step counted twice or not at all", balance)
	}
	asked := map[string]int{}
	for _, attempt := range b.attempts("play") {
		asked[attempt.node]++
	}
	// A step is asked for once: nothing that was sent to the drained node was
	// left without its answer.
	if asked["eu"] == 0 || asked["us"] == 0 || asked["eu"]+asked["us"] != players*steps || eu.streams.Stats() != (play.ServerStats{}) {
		t.Errorf("asked %v, %d refused, %d attempts, left %+v", asked, refused.Load(), attempts.Load(), eu.streams.Stats())
	}
}

// In a rolling restart, a call can need a node whose goaway the client has not looked at yet.
func TestStream_OldGoawayDelaysNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBank(nil)
		cfg, n := overStreams(t, b)
		cfg.Nodes, cfg.WarmEvery = cfg.Nodes[:1], -1
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player, s := c.Player("token", "w"), n.(*simulated)
		_, err = player.Play(t.Context(), step(1))
		if err = errors.Join(err, s.nodes["eu"].streams.Shutdown(t.Context()), s.nodes["eu"].stop()); err != nil {
			t.Fatal(err)
		}
		socket, err := s.net.ListenPacket("eu", 1)
		if err != nil {
			t.Fatal(err)
		}
		*s.nodes["eu"] = *listen(t, &branch{bank: b, node: "eu"}, issue(t, s.authority, "eu", cfg.Nodes[0].Region), socket, nil)
		pass(5 * time.Second)
		if _, err := player.Play(t.Context(), step(2)); err != nil || player.Stats().Attempts != 2 {
			t.Errorf("two steps took %d attempts: %v", player.Stats().Attempts, err)
		}
	})
}

// TestStream_ManyPlayersShareOne: all players of a client use one stream to a
// node, each with its own token, and a renewed token takes effect at once.
func TestStream_ManyPlayersShareOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBank(nil)
		cfg, n := overStreams(t, b)
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		var players sync.WaitGroup
		for i := range 30 {
			players.Go(func() {
				session := "w-" + string(rune('A'+i))
				player := c.Player("token-"+session, "w")
				for number := range uint64(4) {
					if number == 2 {
						player.Renew("renewed-" + session)
					}
					request := step(number + 1)
					request.Session = session
					if _, err := player.Play(t.Context(), request); err != nil {
						t.Error(err)
					}
				}
			})
		}
		players.Wait()
		for _, attempt := range b.attempts("play") {
			session, number := attempt.key[:3], attempt.key[4:]
			want := "token-" + session
			if number > "2" {
				want = "renewed-" + session
			}
			if attempt.token != want {
				t.Errorf("%s came with %s", attempt.key, attempt.token)
			}
		}
		if stats := n.(*simulated).nodes["eu"].streams.Stats(); stats.Conns != 1 || stats.Streams != 1 {
			t.Errorf("at the nearest node: %+v", stats)
		}
	})
}

// TestStream_StandbyIsOpen: a player whose node dies finds a stream to the next one, and
// needs no handshake there.
func TestStream_StandbyIsOpen(t *testing.T) {
	for name, way := range map[string]client.Stream{"auto": client.StreamAuto, "stream": client.StreamOnly} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg, n := overStreams(t, newBank(nil))
				cfg.Stream = way
				c, err := client.New(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				player := c.Player("token", "w")
				for number := range uint64(20) {
					if _, err := player.Play(t.Context(), step(number+1)); err != nil {
						t.Fatal(err)
					}
					pass(time.Second)
				}
				us := n.(*simulated).nodes["us"]
				streamed, accepted := player.Stats().Streamed, us.endpoint.Stats().Accepted
				n.kill("eu:1")
				began := time.Now()
				if _, err := player.Play(t.Context(), step(21)); err != nil {
					t.Fatal(err)
				}
				if after := us.endpoint.Stats().Accepted; player.Stats().Streamed != streamed+1 || after != accepted {
					t.Errorf("%d steps over streams after %d, %d connections after %d", player.Stats().Streamed, streamed, after, accepted)
				}
				t.Logf("the step took %s", time.Since(began))
			})
		})
	}
}

// TestStream_Reconnects after idle times and cut lines, as often as it takes.
func TestStream_Reconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, n := overStreams(t, newBank(nil))
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		for number := range uint64(10) {
			// A minute of silence between the steps; the line is cut in some of
			// them, and streams end for being idle.
			if _, err := player.Play(t.Context(), step(number+1)); err != nil {
				t.Fatal(err)
			}
			if number%3 == 1 {
				n.kill("eu:1")
				pass(20 * time.Second)
				n.revive("eu:1")
			}
			pass(time.Duration(number) * time.Minute)
		}
		if stats := player.Stats(); stats.Streamed != 10 {
			t.Errorf("%+v", stats)
		}
	})
}

// TestStream_NodeReplaced: another process takes a dead node's address, without the key
// that would let it reset old connections. Its players do not wait for the idle time.
func TestStream_NodeReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBank(nil)
		cfg, n := overStreams(t, b)
		cfg.Nodes = cfg.Nodes[:1]
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		if _, err := player.Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		s := n.(*simulated)
		n.kill("eu:1") // its last words are lost
		if err := s.nodes["eu"].stop(); err != nil {
			t.Fatal(err)
		}
		socket, err := s.net.ListenPacket("eu", 1)
		if err != nil {
			t.Fatal(err)
		}
		*s.nodes["eu"] = *listen(t, &branch{bank: b, node: "eu"}, issue(t, s.authority, "eu", "eu"), socket, nil)
		n.revive("eu:1")
		began := time.Now()
		if _, err := player.Play(t.Context(), step(2)); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("answered after %s", took)
		}
	})
}

// TestStream_SleeperCostsNothing: a player who has left the table open holds no connection
// and asks no node, and plays on when he comes back.
func TestStream_SleeperCostsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, n := overStreams(t, newBank(nil))
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		if _, err := player.Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		pass(4 * time.Minute)
		accepted := map[string]uint64{}
		for name, node := range n.(*simulated).nodes {
			if open := node.endpoint.Stats().Open; open != 0 {
				t.Errorf("%d connections to %s", open, name)
			}
			accepted[name] = node.endpoint.Stats().Accepted
		}
		pass(40 * time.Minute)
		for name, node := range n.(*simulated).nodes {
			if more := node.endpoint.Stats().Accepted - accepted[name]; more != 0 {
				t.Errorf("%d handshakes with %s", more, name)
			}
		}
		if _, err := player.Play(t.Context(), step(2)); err != nil {
			t.Fatal(err)
		}
	})
}

// TestNew_GreetsEachNodeOnce: a handshake is what a player who comes costs a node most.
// One with each node tells how far it is, and carries the play stream, the standby's too.
func TestNew_GreetsEachNodeOnce(t *testing.T) {
	for name, way := range map[string]client.Stream{"auto": client.StreamAuto, "stream": client.StreamOnly} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { greetOnce(t, way) })
		})
	}
}

func greetOnce(t *testing.T, way client.Stream) {
	cfg, n := overStreams(t, newBank(nil))
	cfg.Stream = way
	c, err := client.New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Player("token", "w").Play(t.Context(), step(1)); err != nil {
		t.Fatal(err)
	}
	pass(2 * time.Second)
	for name, streams := range map[string]int{"eu": 1, "us": 1, "ap": 1} {
		node := n.(*simulated).nodes[name]
		if got := node.endpoint.Stats().Accepted; got != 1 || node.streams.Stats().Streams != streams {
			t.Errorf("%d handshakes with %s, %+v", got, name, node.streams.Stats())
		}
	}
	if c.Nearest() != "eu" {
		t.Errorf("nearest is %q", c.Nearest())
	}
}
