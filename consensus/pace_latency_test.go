package consensus

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

// pacedCluster returns the leader of a cluster whose links have no jitter.
func pacedCluster(t *testing.T, rtt time.Duration) (*cluster, *simNode) {
	c := newCluster(t, 70)
	c.segment = 4096
	for i, a := range c.names {
		timers := LAN()
		timers.Heartbeat, timers.Election, timers.Lease = time.Second, time.Second, time.Second
		c.timers[a] = timers
		for _, b := range c.names[:i] {
			c.net.SetLink(a, b, simnet.Path{Delay: rtt / 2})
		}
	}
	return c, c.start()
}

// medianCommit opens count wallets at random times, and returns the median latency in virtual time.
func medianCommit(leader *simNode, first, count int, perSecond float64) time.Duration {
	r := rand.New(rand.NewPCG(1, 2))
	took := make([]time.Duration, count)
	var clients sync.WaitGroup
	for i := range took {
		settle(time.Duration(r.ExpFloat64() / perSecond * float64(time.Second)))
		clients.Go(func() {
			start := time.Now()
			if _, err := leader.submit(openWallet(testWallet(first + i))); err != nil {
				leader.c.t.Error(err)
			}
			took[i] = time.Since(start)
		})
	}
	clients.Wait()
	slices.Sort(took)
	return took[count/2]
}

// The medians without slots were measured with slot returning 0. They exceed the round trip under
// load, because only four requests to a follower are in flight.
func TestPaceLatency_SlotsAddAtMostFivePercent(t *testing.T) {
	tier.CI(t)
	const ms = time.Millisecond
	for _, test := range []struct {
		rtt          time.Duration
		perSecond    float64
		withoutSlots time.Duration
	}{{80 * ms, 11, 80 * ms}, {80 * ms, 55, 88 * ms}, {80 * ms, 83, 94 * ms}, {130 * ms, 11, 130 * ms}, {130 * ms, 83, 154 * ms}} {
		t.Run(fmt.Sprint(test.rtt, "/", test.perSecond), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, leader := pacedCluster(t, test.rtt)
				leader.group.cfg.Load.sent(100) // in other shards
				if median := medianCommit(leader, 0, 300, test.perSecond); median > test.withoutSlots*105/100 {
					t.Errorf("the median is %s, and %s without slots", median, test.withoutSlots)
				}
			})
		})
	}
}

func TestPaceLatency_ALostNeighborIsNotCongestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rtt = 80 * time.Millisecond
		c, leader := pacedCluster(t, rtt)
		near := c.other(leader.name)
		c.net.SetLink(leader.name, near.name, simnet.Path{Delay: time.Millisecond})
		medianCommit(leader, 0, 50, 4)
		c.close(near.name)
		done := make(chan struct{})
		var others sync.WaitGroup
		others.Go(func() { // 50 rounds a second in the other shards
			load := leader.group.cfg.Load
			for load.sent(busyOps); ; load.sent(1) {
				select {
				case <-time.After(rtt / busyOps):
					load.resolved(1)
				case <-done:
					return
				}
			}
		})
		median := medianCommit(leader, 50, 120, 4)
		close(done)
		others.Wait()
		t.Logf("the median is %s", median)
		if median > rtt*105/100 {
			t.Errorf("the round trip is only %s", rtt)
		}
	})
}
