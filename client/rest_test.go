package client_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
)

// seated has a player in virtual time, with a function that plays one step and gives how
// long it took.
func seated(t *testing.T, test func(s *simulated, play func() time.Duration)) {
	synctest.Test(t, func(t *testing.T) {
		cfg, n := overStreams(t, newBank(nil))
		cfg.Stream = client.StreamAuto
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player, number := c.Player("token", "w"), uint64(0)
		test(n.(*simulated), func() time.Duration {
			t.Helper()
			number++
			began := time.Now()
			if _, err := player.Play(t.Context(), step(number)); err != nil {
				t.Fatal(err)
			}
			return time.Since(began)
		})
	})
}

// TestStandby_OnlyWhilePlaying: a player who stops keeps the stream to his node and no other
// one. A single step opens none, playing on does.
func TestStandby_OnlyWhilePlaying(t *testing.T) {
	seated(t, func(s *simulated, play func() time.Duration) {
		expect := func(when string, standby int, handshakes uint64) {
			t.Helper()
			if at := s.nodes["eu"].streams.Stats(); at.Streams != 1 {
				t.Errorf("%s: %+v at his node", when, at)
			}
			at := s.nodes["us"]
			if got, greeted := at.streams.Stats(), at.endpoint.Stats().Accepted; got.Conns != standby || got.Streams != standby || greeted != handshakes {
				t.Errorf("%s: %+v after %d handshakes at the standby, want %d after %d", when, got, greeted, standby, handshakes)
			}
		}
		for range 10 {
			play()
			pass(5 * time.Second)
		}
		expect("playing", 1, 1)
		pass(25 * time.Second)
		expect("resting", 0, 1)
		for range 4 {
			if took := play(); took > 10*time.Millisecond {
				t.Errorf("a step after a rest took %s", took)
			}
			pass(30 * time.Second)
			expect("a step now and then", 0, 1)
		}
		for range 10 {
			play()
			pass(5 * time.Second)
		}
		expect("playing on", 1, 2)
	})
}

// TestStandby_NodeDiesInARest: the node of a player who rests dies. His next step takes one
// handshake more than that of one who plays.
func TestStandby_NodeDiesInARest(t *testing.T) {
	for name, rest := range map[string]time.Duration{"plays": 5 * time.Second, "rests": 30 * time.Second, "rests for long": 5 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			seated(t, func(s *simulated, play func() time.Duration) {
				for range 10 {
					play()
					pass(5 * time.Second)
				}
				pass(rest)
				s.kill("eu:1")
				took := play()
				t.Logf("the step took %s", took)
				if took > 650*time.Millisecond {
					t.Errorf("the step took %s", took)
				}
			})
		})
	}
}

// TestRest_Packets: a player who rests sends a packet each 25 s and lets his standby go, also
// where HTTP carried a step of his while the stream opened.
func TestRest_Packets(t *testing.T) {
	for name, pauses := range map[string][]time.Duration{
		"played at once":      {0, time.Second},
		"looked around first": {5 * time.Second, time.Second},
		"came back":           {0, 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			seated(t, func(s *simulated, play func() time.Duration) {
				for _, pause := range pauses {
					pass(pause)
					play()
				}
				pass(3 * time.Second)
				before := s.sent.Load()
				pass(110 * time.Second)
				sent := s.sent.Load() - before
				if t.Logf("%d packets", sent); sent > 8 {
					t.Errorf("%d packets in a rest of 110 s", sent)
				}
			})
		})
	}
}

// TestRest_HTTPInUseIsKept: calls that no stream carries keep their connection, also one that
// is under way while the stream opens.
func TestRest_HTTPInUseIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, n := overStreams(t, newBank(nil))
		cfg.Stream = client.StreamAuto
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		get := func() *http.Response {
			t.Helper()
			response, err := cfg.HTTP.RoundTrip(httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://eu:1/", nil))
			if err != nil {
				t.Fatal(err)
			}
			return response
		}
		held := get()
		if _, err := c.Player("token", "w").Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		pass(5 * time.Second)
		_ = held.Body.Close()
		for range 3 {
			_ = get().Body.Close()
			pass(20 * time.Second)
		}
		if greeted := n.(*simulated).nodes["eu"].endpoint.Stats().Accepted; greeted != 2 {
			t.Errorf("%d handshakes, want one for the stream and one for HTTP", greeted)
		}
	})
}

// TestRest_SlowPlayerKeepsHisStream: HTTP carries a player's first step while his stream
// opens, and the next one comes later than a node keeps a stream that has carried nothing.
func TestRest_SlowPlayerKeepsHisStream(t *testing.T) {
	for _, pause := range []time.Duration{15 * time.Second, 35 * time.Second} {
		t.Run(pause.String(), func(t *testing.T) {
			seated(t, func(s *simulated, play func() time.Duration) {
				pass(5 * time.Second) // the probe's connection ends
				play()
				pass(pause)
				before := s.nodes["eu"].endpoint.Stats().Accepted
				for range 5 {
					play()
					pass(pause)
				}
				if more := s.nodes["eu"].endpoint.Stats().Accepted - before; more != 0 {
					t.Errorf("five more steps took %d handshakes", more)
				}
			})
		})
	}
}
