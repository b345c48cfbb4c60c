package consensus

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestPipeline_GoesOnAfterARefusal: a follower that says no to entries now and then, while
// many are on their way, gets them all the same, and its leader can stop.
func TestPipeline_GoesOnAfterARefusal(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3300)
		c.detour = &detour{refuses: "c"}
		all := testTimers()
		all.SnapshotEntries, all.TrailingEntries = 1<<20, 1<<20
		c.allTimers(all)
		leader := c.start()
		if leader.name == "c" {
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			if err := leader.group.GiveAway(ctx); err != nil {
				t.Fatal(err)
			}
			leader = c.leader("c")
		}
		for i := range 16 {
			leader.must(openWallet(testWallet(i)))
		}
		stop := make(chan struct{})
		var players sync.WaitGroup
		for i := range 16 {
			players.Go(func() {
				for n := 0; ; n++ {
					select {
					case <-stop:
						return
					case <-time.After(time.Duration(1+i%3) * time.Millisecond):
					}
					leader.must(deposit(testWallet(i), fmt.Sprint("p", i, "-", n), 1))
				}
			})
		}
		missing := func() uint64 { return leader.group.raft.LastIndex() - c.nodes["c"].group.raft.LastIndex() }
		for range 100 {
			c.detour.refusals.Store(1)
			settle(60 * time.Millisecond)
			if n := missing(); n > 200 {
				t.Fatalf("c misses %d entries", n)
			}
		}
		close(stop)
		players.Wait()
		poll.Until(t, "c has all entries", 2*time.Second, func() bool { return missing() == 0 })
		c.agree()
	})
}
