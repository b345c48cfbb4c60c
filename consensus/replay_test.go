package consensus

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// longLog returns a cluster that a leads, with 400 entries and no snapshot.
func longLog(t *testing.T, cores *Cores) (*cluster, wallet.ID) {
	t.Helper()
	c := newCluster(t, 903)
	c.home, c.cores = "a", cores
	timers := quick()
	timers.SnapshotEntries = 5000
	c.allTimers(timers)
	c.start()
	poll.Until(t, "a leads", time.Minute, c.nodes["a"].group.Leads)
	leader := c.leader("")
	id := wallet.ID{1, 1}
	leader.must(openWallet(id))
	for i := range 400 {
		leader.must(deposit(id, fmt.Sprint("d", i), 1))
	}
	return c, id
}

func TestReplay_WaitsForACoreButCountsTowardTheQuorum(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c, id := longLog(t, NewCores(2))
		c.crash("c", 0)
		c.cores.replaying <- struct{}{} // another shard
		c.restart("c")
		settle(3 * time.Second)
		c.nodes["a"].must(deposit(id, "with b", 1))
		settle(time.Second)
		if a, b := c.nodes["a"].group.Status().Head, c.nodes["b"].group.Status().Head; a != b {
			t.Errorf("a follower without a backlog is at sequence %d of %d", b.Seq, a.Seq)
		}
		c.crash("b", 0)
		c.nodes["a"].must(deposit(id, "without b", 1))
		if seq := c.nodes["c"].group.Status().Head.Seq; seq != 0 {
			t.Errorf("the follower replayed %d operations on the last free core", seq)
		}
		c.close("c") // returns although the core is still taken
		<-c.cores.replaying
		c.open("c")
		c.restart("b")
		c.agree()
	})
}

func TestReplay_ReadyVoterWinsTheElection(t *testing.T) {
	for restarted, ready := range map[string]string{"b": "c", "c": "b"} {
		for _, silent := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s restarted, silent %t", restarted, silent), func(t *testing.T) {
				if restarted != "b" || !silent {
					tier.CI(t)
				}
				synctest.Test(t, func(t *testing.T) {
					c, id := longLog(t, nil)
					c.crash(restarted, 0)
					c.nodes[restarted].sluggish.Store(int64(20 * time.Millisecond))
					c.restart(restarted)
					settle(3 * time.Second)
					c.warm()
					gap := c.gap(id, "a", func() {
						if silent {
							c.crash("a", 0)
						} else {
							c.kill("a")
						}
					})
					if !c.nodes[ready].group.Leads() || gap > 300*time.Millisecond {
						t.Errorf("%s serves after %s of virtual time", c.nodes[ready].group.Leader(), gap)
					}
					c.nodes[restarted].sluggish.Store(0)
					c.agree()
				})
			})
		}
	}
}

func TestReplay_NewLeaderStopsWaiting(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c, id := longLog(t, NewCores(2))
		c.crash("c", 0)
		c.cores.replaying <- struct{}{} // another shard
		c.restart("c")
		settle(3 * time.Second)
		if err := c.nodes["a"].group.GiveTo(t.Context(), "c"); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, "c leads", time.Second, c.nodes["c"].group.Leads)
		c.nodes["c"].must(deposit(id, "x", 1))
	})
}

func TestReplay_SnapshotIsNoBacklog(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c, id := longLog(t, NewCores(2))
		c.agree()
		if err := c.nodes["c"].group.Snapshot(); err != nil {
			t.Fatal(err)
		}
		c.close("c")
		c.cores.replaying <- struct{}{} // another shard
		c.open("c")
		c.nodes["a"].must(deposit(id, "x", 1))
		c.agree()
	})
}
