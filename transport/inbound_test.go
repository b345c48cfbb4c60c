package transport

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/transport/simnet"
)

func TestMesh_ReturnPath(t *testing.T) {
	for name, state := range map[string]simnet.ForwarderState{"refusing": simnet.Refusing, "dropping": simnet.Dropping} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSimCluster(t)
				hidden, caller, plain := c.nodes[regions[0]], c.nodes[regions[1]], c.nodes[regions[2]]
				caller.mesh.cfg.UseReturnPath = true
				for _, n := range c.nodes {
					c.net.SetForwarder(n.name, simnet.Forwarding)
					n.endpoint.Handle(ALPNRPC, func(ctx context.Context, _ *Conn) { <-ctx.Done() })
				}
				c.net.SetForwarder(hidden.name, state)
				c.run(t)
				connects := func(from, to *testNode, want bool) {
					t.Helper()
					if _, err := from.mesh.Conn(t.Context(), to.name, ALPNRPC); (err == nil) != want {
						t.Fatalf("%s connects to %s: want %v, got error %v", from.name, to.name, want, err)
					}
				}
				connects(caller, hidden, false)
				connects(hidden, caller, true)
				connects(hidden, plain, true)
				connects(caller, hidden, true)
				connects(plain, hidden, false)
				if caller.mesh.CheckAddress(t.Context(), hidden.name) == nil {
					t.Error("the return path hides the dead address from CheckAddress")
				}
				c.net.SetForwarder(hidden.name, simnet.Forwarding)
				if err := caller.mesh.CheckAddress(t.Context(), hidden.name); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
