package transport

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

func TestMesh_CallRTTFollowsALongerRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: 5 * time.Millisecond}})
		t.Cleanup(func() { network.Close() })
		ca, addrs, nodes := newTestCA(t, "test"), &book{}, map[string]*caller{}
		for _, name := range []string{"a", "b"} {
			conn, err := network.ListenPacket(name, 1)
			if err != nil {
				t.Fatal(err)
			}
			nodes[name] = newCaller(t, ca, addrs, name, conn)
		}
		a := nodes["a"]
		serveUntilClosed(nodes["b"].endpoint, ALPNBulk)
		_, err := a.mesh.Conn(testContext(t), "b", ALPNBulk) // it stays idle
		if err != nil || a.call(t, "b") != nil {
			t.Fatalf("the nodes did not connect: %v", err)
		}
		network.SetLink("a", "b", simnet.Path{Delay: 150 * time.Millisecond})
		for range 20 {
			if err := a.call(t, "b"); err != nil {
				t.Fatal(err)
			}
		}
		lowest, _ := a.mesh.RTT("b")
		if rtt, ok := a.mesh.CallRTT("b"); !ok || rtt < 250*time.Millisecond {
			t.Errorf("calls take %s, and the lowest round trip is %s", rtt, lowest)
		}
	})
}
