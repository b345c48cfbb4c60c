package client_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport/simnet"
)

// TestStandby_IsNotTheOneInUse: a player's node dies, and what he asks for last is answered
// by another one, though it decides nothing. In his rest he keeps the stream to that one.
func TestStandby_IsNotTheOneInUse(t *testing.T) {
	poor := func(s *seen) action {
		if s.node == "us" && s.kind == "play" {
			return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "insufficient_funds")}
		}
		return action{applied: true}
	}
	for name, ask := range map[string]func(context.Context, *client.Player) error{
		"refused": func(ctx context.Context, p *client.Player) error {
			if _, err := p.Play(ctx, step(100)); client.EffectOf(err) != client.NotApplied {
				return err
			}
			return nil
		},
		"read": func(ctx context.Context, p *client.Player) error {
			_, err := p.GetWallet(ctx, true)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg, n := overStreams(t, newBank(poor))
				cfg.Stream = client.StreamAuto
				c, err := client.New(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				player := c.Player("token", "w")
				for number := range uint64(5) {
					if _, err := player.Play(t.Context(), step(number+1)); err != nil {
						t.Fatal(err)
					}
					pass(5 * time.Second)
				}
				n.kill("eu:1")
				for range 5 {
					if err := ask(t.Context(), player); err != nil {
						t.Fatal(err)
					}
					pass(5 * time.Second)
				}
				pass(25 * time.Second)
				if at := n.(*simulated).nodes["us"].streams.Stats(); at.Streams != 1 {
					t.Errorf("the player who rests has %+v at the node that answered him", at)
				}
			})
		})
	}
}

// TestStandby_LongCall: the cluster decides nothing for longer than a standby outlives the
// last call. Who still waits for an answer keeps it.
func TestStandby_LongCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		cfg, n := overStreams(t, newBank(func(*seen) action {
			if since := time.Since(began); since > 30*time.Second && since < 80*time.Second {
				return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE, "no_leader")}
			}
			return action{applied: true}
		}))
		cfg.Stream, cfg.Budget = client.StreamAuto, time.Minute
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		for number := range uint64(7) {
			if _, err := player.Play(t.Context(), step(number+1)); err != nil {
				t.Fatal(err)
			}
			pass(5 * time.Second)
		}
		standby := n.(*simulated).nodes["us"]
		if greeted, open := standby.endpoint.Stats().Accepted, standby.streams.Stats(); greeted != 1 || open.Streams != 1 {
			t.Errorf("%d handshakes with the standby, %+v", greeted, open)
		}
	})
}

// TestStandby_OfWhoPlaysAtTheLeader: a player goes straight to his shard's leader, which is
// nearly as near as the nearest node. When it dies, his next step needs no handshake.
func TestStandby_OfWhoPlaysAtTheLeader(t *testing.T) {
	for _, leader := range []string{"eu", "us", "ap"} {
		t.Run(leader, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBank(nil)
				b.leader = leader
				cfg, n := overStreams(t, b)
				cfg.Stream = client.StreamAuto
				s := n.(*simulated)
				s.net.SetLink("player", "us", simnet.Path{Delay: 4 * time.Millisecond})
				s.net.SetLink("player", "ap", simnet.Path{Delay: 6 * time.Millisecond})
				c, err := client.New(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				player := c.Player("token", "w")
				for number := range uint64(36) { // until the nodes have ended unused streams
					if _, err := player.Play(t.Context(), step(number+1)); err != nil {
						t.Fatal(err)
					}
					pass(5 * time.Second)
				}
				handshakes := func() (sum uint64) {
					for _, at := range s.nodes {
						sum += at.endpoint.Stats().Accepted
					}
					return sum
				}
				before := handshakes()
				s.kill(leader + ":1")
				if _, err := player.Play(t.Context(), step(37)); err != nil {
					t.Fatal(err)
				}
				if more := handshakes() - before; more != 0 {
					t.Errorf("the step took %d handshakes", more)
				}
			})
		})
	}
}

func TestStandby_StaysInThePlayersArea(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBank(nil)
		cfg, n := overStreams(t, b)
		s := n.(*simulated)
		for name, delay := range map[string]time.Duration{"eu-central": 8 * time.Millisecond, "eu-north": 13 * time.Millisecond} {
			socket, err := s.net.ListenPacket(name, 1)
			if err != nil {
				t.Fatal(err)
			}
			s.net.SetLink("player", name, simnet.Path{Delay: delay})
			l := listen(t, &branch{bank: b, node: name}, issue(t, s.authority, name, name), socket, nil)
			t.Cleanup(func() { _ = l.stop() })
			s.nodes[name], cfg.Nodes = l, slices.Concat(cfg.Nodes, []client.Node{{Name: name, Region: name, Address: name + ":1"}})
		}
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		for number := range uint64(12) {
			if _, err := player.Play(t.Context(), step(number+1)); err != nil {
				t.Fatal(err)
			}
			pass(5 * time.Second)
		}
		for name, at := range s.nodes {
			if open := at.streams.Stats().Streams; (open == 1) != strings.HasPrefix(name, "eu") {
				t.Errorf("%s has %d streams", name, open)
			}
		}
	})
}
