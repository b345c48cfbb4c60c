package consensus

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

// TestBacklog: a voter was away and has thousands of entries to get when the other
// one is lost. The shard goes on as soon as it has them, not a few entries at a time.
func TestBacklog(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 61)
		timers := testTimers()
		timers.Commit = 500 * time.Millisecond // as nodes have it
		timers.SnapshotEntries, timers.TrailingEntries = 1<<30, 1<<20
		c.allTimers(timers)
		c.distance(25 * time.Millisecond)
		leader := c.start()
		late := c.other(leader.name)
		lost := c.other(leader.name, late.name)
		missing := func() uint64 { return leader.present().raft.LastIndex() - late.present().raft.LastIndex() }

		c.isolate(late.name)
		stop := make(chan struct{})
		var players sync.WaitGroup
		for i := range 32 {
			players.Go(func() {
				id := testWallet(i)
				leader.must(openWallet(id))
				for n := 0; ; n++ {
					select {
					case <-stop:
						return
					case <-time.After(time.Duration(i+1) * time.Millisecond):
					}
					leader.must(deposit(id, fmt.Sprintf("d%d-%d", i, n), 1))
				}
			})
		}
		for missing() < 1500 {
			settle(10 * time.Millisecond)
		}
		c.rejoin(late.name)
		for missing() >= 1200 {
			settle(time.Millisecond)
		}
		t.Logf("%s is lost while %s misses %d entries", lost.name, late.name, missing())
		c.isolate(lost.name)
		// What was under way may still be answered by it; what comes now is not.
		settle(50 * time.Millisecond)
		began := time.Now()
		leader.must(openWallet(testWallet(1000)))
		if took := time.Since(began); took > time.Second {
			t.Errorf("the shard stood still for %s", took)
		} else {
			t.Logf("the shard went on after %s", took)
		}
		close(stop)
		players.Wait()
		c.rejoin(lost.name)
		c.agree()
	})
}
