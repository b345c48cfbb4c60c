package consensus

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// installingHome gives a cluster whose home "c" comes back and takes in a snapshot for a
// while.
func installingHome(t *testing.T, seed uint64, takes time.Duration) (c *cluster, leader *simNode) {
	t.Helper()
	c = newCluster(t, seed)
	c.home, c.detour = "c", &detour{}
	few := testTimers()
	few.SnapshotEntries = 5000
	c.allTimers(few)
	c.start()
	c.crash("c", 0)
	leader = c.leader("c")
	id := wallet.ID{1, 1}
	leader.must(openWallet(id))
	for i := range 100 {
		leader.must(deposit(id, fmt.Sprint("d", i), 1))
	}
	c.cutLogs(leader, id, leader, c.other(leader.name, "c"))
	// Its successor has no call under way that was made before the snapshot.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := leader.group.GiveAway(ctx); err != nil {
		t.Fatal(err)
	}
	leader = c.leader(leader.name)
	settle(3 * time.Second) // nor one that still looks for the way to it
	c.detour.installing.Store(int64(takes))
	c.restart("c")
	return c, leader
}

// TestTransfer_HomeInstalls: a shard whose home takes in a snapshot for minutes answers
// all that time, and its leadership goes home afterwards.
func TestTransfer_HomeInstalls(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c, leader := installingHome(t, 901, 2*time.Minute)
		term := leader.group.raft.CurrentTerm()
		for i := range 110 {
			leader.must(deposit(wallet.ID{1, 1}, fmt.Sprint("x", i), 1))
			settle(time.Second)
		}
		if now := leader.group.raft.CurrentTerm(); now != term {
			t.Errorf("the leader changed: term %d, then %d", term, now)
		}
		poll.Until(t, "home leads", 2*time.Minute, c.nodes["c"].group.Leads)
		c.agree()
	})
}

// groupNow is the clock of the node's group.
func (n *simNode) groupNow() time.Time {
	if takes := n.sluggish.Load(); takes > 0 {
		settle(time.Duration(takes))
	}
	return n.now()
}

// TestTransfer_HomeReplays: a home that has the log, but needs a minute to apply it after
// its restart, leads only afterwards. Players would wait for it.
func TestTransfer_HomeReplays(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 902)
		c.home = "c"
		long := testTimers()
		long.SnapshotEntries = 5000
		c.allTimers(long)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		for i := range 400 {
			leader.must(deposit(id, fmt.Sprint("d", i), 1))
		}
		c.crash("c", 0)
		leader = c.leader("c")
		home := c.nodes["c"]
		home.sluggish.Store(int64(75 * time.Millisecond))
		c.restart("c")
		for i := range 40 {
			settle(time.Second)
			if home.group.Leads() {
				t.Fatalf("after %d s home leads at sequence %d", i+1, home.group.Status().Head.Seq)
			}
			if st := home.group.Status(); st.AppliedIndex > st.Head.Seq+2*strictraft.NearEntries {
				t.Fatalf("after %d s home claims entry %d at sequence %d", i+1, st.AppliedIndex, st.Head.Seq)
			}
			leader.must(deposit(id, fmt.Sprint("x", i), 1))
		}
		home.sluggish.Store(0)
		poll.Until(t, "home leads", 2*time.Minute, home.group.Leads)
		c.agree()
	})
}

// TestTransfer_StopWhileHomeInstalls: a leader that is to stop gives its office to the
// voter that has the log, not to the home that has not.
func TestTransfer_StopWhileHomeInstalls(t *testing.T) {
	for seed := range tier.Small[uint64](1, 3) {
		synctest.Test(t, func(t *testing.T) {
			c, leader := installingHome(t, 950+seed, 20*time.Second)
			settle(2 * time.Second)
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			began := time.Now()
			if err := leader.group.GiveAway(ctx); err != nil {
				t.Error(err)
			}
			if took := time.Since(began); took > time.Second {
				t.Errorf("it took %s", took)
			}
			if heir := c.leader(leader.name); heir.name == "c" {
				t.Error("who takes in a snapshot leads")
			}
			settle(30 * time.Second)
			c.agree()
		})
	}
}

// TestTransfer_NobodyStands: where those who are told to stand do not hear it, the old
// leader goes on answering.
func TestTransfer_NobodyStands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 960)
		c.detour = &detour{}
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		settle(time.Second)
		c.detour.deaf.Store(true)
		given := make(chan error, 1)
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			given <- leader.group.GiveAway(ctx)
		}()
		deposits := 0
		for done := false; !done; {
			select {
			case err := <-given:
				if err == nil {
					t.Error("leadership was given to nobody")
				}
				done = true
			default:
				asked := time.Now()
				leader.must(deposit(id, fmt.Sprint("d", deposits), 1))
				if took := time.Since(asked); took > time.Second {
					t.Errorf("a deposit took %s", took)
				}
				deposits++
			}
		}
		if deposits < 5 {
			t.Errorf("%d deposits in five seconds", deposits)
		}
		if !leader.group.Leads() {
			t.Error("the old leader leads no more")
		}
		c.agree()
	})
}

func TestTransfer_HomeLoadsGames(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 902)
		c.home = "a"
		c.start()
		c.kill("a")
		away := c.leader("a")
		loaded := time.Now().Add(2 * time.Minute)
		c.loading = func() bool { return time.Now().Before(loaded) }
		c.revive("a")
		settle(110 * time.Second)
		if c.leader("") != away {
			t.Error("leadership went to a home that cannot play its games yet")
		}
		poll.Until(t, "home leads", 2*time.Minute, c.nodes["a"].group.Leads)
	})
}
