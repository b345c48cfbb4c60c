package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport/simnet"
)

// A crowd delays a node's handshakes past the probe's timeout. The client must not add to them.
func TestPlay_ASlowHandshakeIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tcp := &lines{takes: time.Millisecond, busy: 900 * time.Millisecond}
		cfg, n := simulate(t, newBank(nil), tcp)
		s := n.(*simulated)
		cfg.Stream, cfg.Nodes = client.StreamAuto, cfg.Nodes[:1]
		s.net.SetLink("player", "eu", simnet.Path{Delay: 700 * time.Millisecond})
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		s.net.SetLink("player", "eu", simnet.Path{Delay: time.Millisecond})
		player := c.Player("token", "w")
		if _, err := player.Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		pass(10 * time.Second)
		if quic, probes := s.nodes["eu"].endpoint.Stats().Accepted, tcp.dials.Load(); quic != 1 || probes != 1 || player.Stats().Streamed != 1 {
			t.Errorf("%d handshakes over QUIC and %d over TCP; %+v", quic, probes, player.Stats())
		}
	})
}
