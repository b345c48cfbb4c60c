package sim

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

func TestBackground_ReturnsAfterAFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		c := &Cluster{cfg: ClusterConfig{Continents: true}, network: simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 1))})}
		defer c.Close()
		c.cfg.setDefaults()
		for _, region := range c.cfg.Regions {
			c.members = append(c.members, &Member{Name: region})
			c.addHost(region, region)
		}
		from, err := c.network.ListenPacket("us-east", 1)
		must(from, err)
		to, err := c.network.ListenPacket("ap-south", 1)
		must(to, err)
		takes := func(leastMS, mostMS int64) {
			t.Helper()
			began := time.Now()
			must(from.WriteTo([]byte{1}, to.LocalAddr()))
			_, _, err := to.ReadFrom([]byte{0})
			if ms := time.Since(began).Milliseconds(); err != nil || ms < leastMS || ms > mostMS {
				t.Errorf("a packet took %d ms, want %d to %d: %v", ms, leastMS, mostMS, err)
			}
		}
		takes(105, 107)
		heal, err := c.beginFault(Fault{Kind: Slow}, 2)
		must(heal, err)
		takes(1050, 1090)
		heal()
		takes(105, 107)
	})
}
