package membership_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

func TestSim_LongRouteKeepsMembersAlive(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		const rtt = 600 * time.Millisecond
		network, _, nodes := simulated(t, 1, simnet.Path{Delay: 40 * time.Millisecond})
		for i, a := range nodes {
			for _, b := range nodes[:i] {
				network.SetLink(a.name, b.name, simnet.Path{Delay: rtt / 2, Jitter: 20 * time.Millisecond, Loss: 0.01})
			}
		}
		stayAlive := func(nodes []*node) {
			for range 1200 {
				for _, n := range nodes {
					if counts := n.members.Counts(); counts["alive"] != len(nodes) {
						t.Fatalf("of %d running members, %s sees %v", len(nodes), n.name, counts)
					}
				}
				<-time.After(100 * time.Millisecond)
			}
		}
		stayAlive(nodes)
		network.Down("us-east-1")
		allSee(t, 10*time.Second, nodes[:2], "us-east-1", membership.StateDead)
		stayAlive(nodes[:2])
		// Edges rank the voters by this value.
		if m, _ := nodes[0].members.Member(nodes[1].name); m.RTT < rtt {
			t.Errorf("the round trip is still reported as %s", m.RTT)
		}
	})
}
