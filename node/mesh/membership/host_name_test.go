package membership_test

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport/simnet"
)

// A node starts on a new host while its name still leads to the old one, so it announces an IP
// address at which nothing responds.
func TestSim_DNSRecordFollowsLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name = "us-east-1"
		network, c := simulatedNetwork(t, 7, simnet.Path{Delay: 5 * time.Millisecond})
		addressOf := func(host string) string { return network.AddHost(host).String() + ":7400" }
		var followed atomic.Bool
		c.byName = true
		c.lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			if host == name && followed.Load() {
				host = "new"
			}
			return network.LookupHost(ctx, host)
		}
		peers := []*node{c.open("ap-south-1", addressOf("ap-south-1")), c.open("eu-west-1", addressOf("eu-west-1"))}
		listen := c.listen
		c.listen = func(string) net.PacketConn { return listen("new") }
		moved := c.open(name, addressOf(name))
		<-time.After(15 * time.Second)
		followed.Store(true)
		<-time.After(15 * time.Second)
		for began := time.Now(); time.Since(began) < 30*time.Second; <-time.After(100 * time.Millisecond) {
			for _, n := range peers {
				if n.sees(name) != membership.StateAlive || moved.sees(n.name) != membership.StateAlive {
					t.Fatalf("%s sees the moved node as %s, and is seen as %s", n.name, n.sees(name), moved.sees(n.name))
				}
			}
		}

		// The next process announces the right address, which conflicts with the one that the peers know.
		moved.stop()
		if err := c.open(name, addressOf("new")).members.UpdateMeta(func(s *membership.Status) { s.LoadPercent = 42 }); err != nil {
			t.Fatal(err)
		}
		for _, n := range peers {
			poll.Until(t, n.name+" has the restarted node's metadata", 15*time.Second, func() bool {
				m, _ := n.members.Member(name)
				return m.State == membership.StateAlive && m.LoadPercent == 42
			})
		}
	})
}
