package membership_test

import (
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

const simPort = 7400

// simulated starts three nodes with one path between any two of them, and waits until
// all see each other. The cluster's listen takes a host's name, which is a node's.
func simulated(t *testing.T, seed uint64, path simnet.Path) (*simnet.Network, *cluster, []*node) {
	t.Helper()
	network, c := simulatedNetwork(t, seed, path)
	var nodes []*node
	for _, peer := range c.book {
		nodes = append(nodes, c.open(peer.Node, network.AddHost(peer.Node).String()+":7400"))
	}
	for _, peer := range c.book {
		allSee(t, 5*time.Second, nodes, peer.Node, membership.StateAlive)
	}
	return network, c, nodes
}

// simulatedNetwork is the network of three nodes that have not started.
func simulatedNetwork(t *testing.T, seed uint64, path simnet.Path) (*simnet.Network, *cluster) {
	t.Helper()
	network := simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(seed, 2)), Default: path})
	t.Cleanup(func() { _ = network.Close() })
	c := newCluster(t)
	c.lookup = network.LookupHost
	c.listen = func(host string) net.PacketConn {
		conn, err := network.ListenPacket(host, simPort)
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	for _, name := range []string{"ap-south-1", "eu-west-1", "us-east-1"} {
		c.book = append(c.book, membership.Peer{Node: name, Mesh: name + ":7400"})
	}
	return network, c
}

// In virtual time the promise can be tested to the millisecond: on a LAN a
// dead node is known everywhere within 5 s.
func TestSim_DeathWithinFiveSeconds(t *testing.T) {
	for seed := range tier.Small[uint64](1, 10) {
		synctest.Test(t, func(t *testing.T) {
			network, _, nodes := simulated(t, seed, simnet.Path{Delay: 500 * time.Microsecond, Jitter: 200 * time.Microsecond, Loss: 0.001})
			// Let the cluster settle, so that the death falls anywhere in a turn.
			<-time.After(5*time.Second + time.Duration(seed)*97*time.Millisecond)

			network.Down("us-east-1")
			died := time.Now()
			suspected := false
			poll.Until(t, "both others see us-east-1 dead", 5*time.Second, func() bool {
				suspected = suspected || slices.Contains([]membership.State{nodes[0].sees("us-east-1"), nodes[1].sees("us-east-1")}, membership.StateSuspect)
				return nodes[0].sees("us-east-1") == membership.StateDead && nodes[1].sees("us-east-1") == membership.StateDead
			})
			t.Logf("seed %d: known everywhere after %s", seed, time.Since(died))
			if !suspected {
				t.Error("nobody suspected the node before it was dead")
			}

			// Longer than the library remembers the dead: the address book
			// brings both sides together again.
			<-time.After(2 * time.Minute)
			if state := nodes[0].sees("us-east-1"); state != membership.StateDead {
				t.Errorf("after two minutes the dead node is %q, want it still listed as dead", state)
			}
			network.Up("us-east-1")
			for _, n := range nodes {
				allSee(t, 15*time.Second, nodes, n.name, membership.StateAlive)
			}
		})
	}
}

// Members on other continents are as alive as near ones, and as surely dead.
func TestSim_FarMembers(t *testing.T) {
	tier.CI(t)
	for _, trip := range []time.Duration{200 * time.Millisecond, 300 * time.Millisecond, 400 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			network, _, nodes := simulated(t, 1, simnet.Path{Delay: trip / 2, Jitter: 5 * time.Millisecond})
			for range 1200 {
				for _, n := range nodes {
					for _, other := range nodes {
						if state := n.sees(other.name); state != membership.StateAlive {
							t.Fatalf("round trip %s: %s sees %s %s", trip, n.name, other.name, state)
						}
					}
				}
				<-time.After(100 * time.Millisecond)
			}
			network.Down("us-east-1")
			allSee(t, 6*time.Second, nodes[:2], "us-east-1", membership.StateDead)
		})
	}
}

// The first probe of a far member may have to wait for the first connection, which takes
// longer than a probe may. The member is alive all the same.
func TestSim_FirstProbeOfFarMember(t *testing.T) {
	for later := time.Duration(0); later < time.Second; later += tier.Small[time.Duration](250, 50) * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			network, c := simulatedNetwork(t, 1, simnet.Path{Delay: 200 * time.Millisecond})
			var nodes []*node
			for _, peer := range c.book {
				nodes = append(nodes, c.open(peer.Node, network.AddHost(peer.Node).String()+":7400"))
				<-time.After(later)
			}
			for _, peer := range c.book {
				allSee(t, 5*time.Second, nodes, peer.Node, membership.StateAlive)
			}
			for range 200 {
				for _, n := range nodes {
					for _, other := range nodes {
						if state := n.sees(other.name); state != membership.StateAlive {
							t.Fatalf("started %s apart: %s sees %s %s", later, n.name, other.name, state)
						}
					}
				}
				<-time.After(50 * time.Millisecond)
			}
		})
	}
}

// A node may be killed and come back at another address, before or after the others
// notice its death. They learn the address once they know the old one to be dead.
func TestSim_BackAtAnotherAddress(t *testing.T) {
	for _, after := range []time.Duration{200 * time.Millisecond, 2 * time.Second, 3500 * time.Millisecond, 20 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			network, c, nodes := simulated(t, 7, simnet.Path{Delay: 500 * time.Microsecond})
			<-time.After(5 * time.Second)
			network.Down("us-east-1")
			<-time.After(after)
			moved := network.AddHost("new").String() + ":7400"
			listen := c.listen
			c.listen = func(string) net.PacketConn { return listen("new") }
			c.open("us-east-1", moved)
			for _, n := range nodes[:2] {
				poll.Until(t, fmt.Sprintf("back after %s, us-east-1 is alive at its new address to %s", after, n.name), 5*time.Second, func() bool {
					m, _ := n.members.Member("us-east-1")
					return m.State == membership.StateAlive && m.Mesh == moved
				})
			}
		})
	}
}
