package node_test

import (
	"context"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/peers/reach"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

// Nodes that run call a host back on which none does.
func TestNode_CallsBack(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		must(t, c.nodes[2].Close())
		own := c.configs[2]
		creds, err := transport.LoadCredentials(transport.LoadConfig{CAFile: own.Identity.CA, CertFile: own.Identity.Cert, KeyFile: own.Identity.Key})
		must(t, err)
		socket, err := loopback.Of(t).ListenUDP(own.Addresses.Mesh)
		must(t, err)
		peers := map[string]string{}
		for _, p := range own.Peers {
			if p.Node != own.Node {
				peers[p.Node] = p.Mesh
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		found, err := reach.Look(ctx, reach.Config{Conn: socket, Credentials: creds, Peers: peers, Now: time.Now})
		must(t, err)
		if len(found) != 2 {
			t.Errorf("found %d nodes", len(found))
		}
		for _, p := range found {
			if p.To != reach.Open || p.From != reach.Open || p.Err != nil {
				t.Errorf("found %+v", p)
			}
		}
	})
}
