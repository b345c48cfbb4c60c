package client_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
)

// slowHandover delays a dial after it has taken the probe's connection, for so long that
// the waiting request checks on the dial in between.
type slowHandover struct{ *transport.HTTPClient }

func (s slowHandover) DialLink(ctx context.Context, address, alpn string) (*transport.Link, error) {
	pass(99 * time.Millisecond)
	defer pass(2 * time.Millisecond)
	return s.HTTPClient.DialLink(ctx, address, alpn)
}

func TestLane_RequestDuringHandoverUsesTheProbeConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, n := overStreams(t, newBank(nil))
		cfg.Stream, cfg.HTTP = client.StreamAuto, slowHandover{cfg.HTTP.(*transport.HTTPClient)}
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Player("token", "w").Play(t.Context(), step(1)); err != nil {
			t.Fatal(err)
		}
		if got := n.(*simulated).nodes["eu"].endpoint.Stats().Accepted; got != 1 {
			t.Errorf("%d handshakes, want 1", got)
		}
	})
}
