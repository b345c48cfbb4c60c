package consensus

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/wallet"
)

// A planned move costs players less than 50 ms on a LAN and leaves nothing
// unknown.
func TestGroup_PlannedMoveIsShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 280)
		c.allTimers(quick())
		for i, a := range c.names {
			for _, b := range c.names[i+1:] {
				c.net.SetLink(a, b, simnet.Path{Delay: 200 * time.Microsecond})
			}
		}
		c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		var gaps []time.Duration
		for range 10 {
			leader := c.leader("")
			c.warm()
			settle(time.Second)
			gaps = append(gaps, c.gap(id, "", func() {
				ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
				defer cancel()
				if err := leader.group.GiveAway(ctx); err != nil {
					t.Error(err)
				}
			}))
			if leader.group.Leads() {
				t.Error("the leader that gave leadership away leads")
			}
		}
		middle := median(gaps)
		t.Logf("median %s, worst %s", middle, gaps[len(gaps)-1])
		if worst := gaps[len(gaps)-1]; worst > 50*time.Millisecond {
			t.Errorf("a planned move took %s: %v", worst, gaps)
		}
		c.agree()
	})
}

// When all nodes of a cluster drain at once, leadership does not go round.
func TestGroup_AllDrainAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 281)
		c.allTimers(quick())
		leader := c.start()
		c.wallet(wallet.ID{1, 1})
		settle(time.Second)
		before := leader.group.raft.CurrentTerm()
		start, drained := time.Now(), make(chan error, len(c.names))
		for _, name := range c.names {
			go func() {
				ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
				defer cancel()
				drained <- c.nodes[name].group.Drain(ctx)
			}()
		}
		for range c.names {
			if err := <-drained; err != nil {
				t.Error(err)
			}
		}
		if took := time.Since(start); took > time.Second {
			t.Errorf("draining all took %s", took)
		}
		settle(3 * time.Second)
		if now := leader.group.raft.CurrentTerm(); now > before+1 {
			t.Errorf("leadership went round: term %d, then %d", before, now)
		}
	})
}

// Leadership goes home once home has been well for a while, and does not
// follow a home that comes and goes.
func TestGroup_HomeWithoutFlapping(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 282)
		c.home = "a"
		c.allTimers(quick())
		c.start()
		c.wallet(wallet.ID{1, 1})
		home := c.nodes["a"]
		poll.Until(t, "home leads", 2*time.Minute, home.group.Leads)
		c.kill("a")
		c.leader("a")
		term := func() uint64 { return c.nodes["b"].group.raft.CurrentTerm() }
		before := term()
		for range 5 {
			c.revive("a")
			settle(10 * time.Second)
			c.kill("a")
			settle(5 * time.Second)
		}
		if now := term(); now != before {
			t.Errorf("a home that was never well for long moved leadership: term %d, then %d", before, now)
		}
		c.revive("a")
		poll.Until(t, "home leads again", 2*time.Minute, home.group.Leads)
		moved := term()
		settle(5 * time.Minute)
		if now := term(); now != moved || !home.group.Leads() {
			t.Errorf("leadership did not stay at home: term %d, then %d", moved, now)
		}
		c.agree()
	})
}

// TestGroup_NoWayToADeadHome: who takes over from the home does not give
// leadership back to it because the news of its death is late.
func TestGroup_NoWayToADeadHome(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 283)
		c.home, c.lateNews = "a", 3*time.Second
		c.allTimers(quick())
		c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		for i := range tier.Small(1, 5) { // another moment between two looks for the home each time
			poll.Until(t, "home leads", 3*time.Minute, c.nodes["a"].group.Leads)
			settle(20*time.Second + time.Duration(i)*time.Second)
			c.kill("a")
			next := c.leader("a")
			longest, began := time.Duration(0), time.Now()
			for n := 0; time.Since(began) < 4*time.Second; n++ {
				asked := time.Now()
				next.must(deposit(id, fmt.Sprint("d", i, "-", n), 1))
				longest = max(longest, time.Since(asked))
				settle(10 * time.Millisecond)
			}
			if longest > 100*time.Millisecond {
				t.Errorf("round %d: an operation took %s", i, longest)
			}
			c.revive("a")
		}
		c.agree()
	})
}
