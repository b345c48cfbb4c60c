package membership_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport/simnet"
)

// A member that lies, which takes a node's certificate, can have a living one taken for
// dead: the library has no answer to a suspicion with the highest number there is. That
// passes by itself.
func TestSim_FalseSuspicion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, _, nodes := simulated(t, 3, simnet.Path{Delay: 500 * time.Microsecond})
		// Suspicion (type 3) of us-east-1 by nobody, number 2^32-1, in msgpack.
		lie := []byte("\x03\x83\xabIncarnation\xce\xff\xff\xff\xff\xa4Node\xa9us-east-1\xa4From\xa1x")
		for _, name := range []string{"eu-west-1", "us-east-1"} {
			to := memberlist.Address{Addr: network.AddHost(name).String() + ":7400", Name: name}
			if _, err := nodes[0].gossip.WriteToAddress(lie, to); err != nil {
				t.Fatal(err)
			}
		}
		poll.Until(t, "the lie is believed", 10*time.Second, func() bool { return nodes[1].sees("us-east-1") == membership.StateDead })
		began := time.Now()
		allSee(t, time.Minute, nodes, "us-east-1", membership.StateAlive)
		t.Logf("alive again after %s", time.Since(began))
		<-time.After(time.Minute)
		allSee(t, time.Millisecond, nodes, "us-east-1", membership.StateAlive)
	})
}
