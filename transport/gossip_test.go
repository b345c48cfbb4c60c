package transport

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/edgereel/edgereel/testkit/poll"
)

// These endpoints also serve the public, so QUIC keeps their silent connections for five seconds.
func TestGossip_InboundEndsWithSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		from, to := regions[0], regions[1]
		gossip := map[string]*Gossip{}
		for _, name := range []string{from, to} {
			g, err := NewGossip(GossipConfig{Endpoint: c.nodes[name].endpoint, Advertise: must(c.resolve(name))})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = g.Shutdown() }()
			gossip[name] = g
		}
		c.run(t)
		idle := c.nodes[to].endpoint.cfg.MeshIdleTimeout
		isOpen := func() bool {
			open, _ := gossip[to].Inbound(from)
			return open
		}
		connect := func() bool {
			_, err := gossip[from].WriteToAddress([]byte("ping"), memberlist.Address{Addr: must(c.resolve(to)), Name: to})
			return err == nil && isOpen()
		}
		poll.Until(t, "the node connects", 5*time.Second, connect)
		<-time.After(10 * idle)
		if open, closed := gossip[to].Inbound(from); !open || !closed.IsZero() {
			t.Fatalf("a connection with only keep-alives is open: %v, and ended at %v", open, closed)
		}

		c.net.Isolate(from)
		poll.Until(t, "the silent connection ends", 2*idle, func() bool { return !isOpen() })
		_, first := gossip[to].Inbound(from)
		<-time.After(time.Minute)
		if open, closed := gossip[to].Inbound(from); open || !closed.Equal(first) {
			t.Errorf("the connection is open: %v, and ended again after %v", open, closed.Sub(first))
		}

		c.net.Rejoin(from)
		poll.Until(t, "the node connects again", 5*time.Second, connect)
	})
}
