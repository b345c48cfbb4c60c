package consensus

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// verdict is what AwaitVerdict says within a minute to the last difference that a node found.
func (n *simNode) verdict() (Difference, bool, error) {
	ctx, cancel := context.WithTimeout(n.c.t.Context(), time.Minute)
	defer cancel()
	found := n.found()
	return n.group.AwaitVerdict(ctx, found[len(found)-1])
}

func (n *simNode) doubted() *Difference {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	return n.doubt
}

// restartStopped opens a node again with the doubt that it has stored.
func (c *cluster) restartStopped(n *simNode) {
	c.close(n.name)
	n.undecided = n.doubted()
	c.open(n.name)
}

// bentWhileAway gives a cluster in which a follower holds a deposit of 500 differently from
// its leader, while the third voter is down.
func bentWhileAway(t *testing.T, seed uint64) (c *cluster, right, wrong, away *simNode) {
	t.Helper()
	c = newCluster(t, seed)
	c.guarded = true
	var bad atomic.Value
	bad.Store("")
	c.bend = func(node string, l *raft.Log) { respell(map[string]string{bad.Load().(string): "respelt-1"})(node, l) }
	right = c.start()
	wrong = c.other(right.name)
	away = c.other(right.name, wrong.name)
	right.must(openWallet(wallet.ID{1, 1}))
	c.agree()
	c.close(away.name)
	bad.Store(wrong.name)
	right.must(deposit(wallet.ID{1, 1}, "respelled", 500))
	bad.Store("")
	return c, right, wrong, away
}

// undecided is bentWhileAway once both have stopped.
func undecided(t *testing.T, seed uint64) (c *cluster, right, wrong, away *simNode) {
	t.Helper()
	c, right, wrong, away = bentWhileAway(t, seed)
	poll.Until(t, "both stop", 10*time.Second, func() bool { return len(right.found()) == 1 && len(wrong.found()) == 1 })
	if r, w := right.found()[0], wrong.found()[0]; r.Decided() || w.Decided() || !r.Led || w.Led {
		t.Fatalf("the leader found %+v, its follower %+v", r, w)
	}
	settle(3 * time.Second)
	return c, right, wrong, away
}

// The order of restarts does not decide who is right. The wrong replica starts first, and
// must not give its copy to the voter that was away.
func TestVerdict_RestartDecidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, right, wrong, away := undecided(t, 51)
		c.open(away.name)
		c.restartStopped(wrong)
		if d, _, err := wrong.verdict(); err == nil || away.group.Leader() != "" {
			t.Fatalf("it is decided as %+v, and %q leads", d, away.group.Leader())
		}
		// A person keeps the leader's copy.
		c.close(right.name)
		c.open(right.name)
		d, isRight, err := wrong.verdict()
		if err != nil || isRight || len(d.Agree) != 2 || slices.Contains(d.Agree, wrong.name) {
			t.Errorf("the wrong replica hears %+v, right %v, %v", d, isRight, err)
		}
		if a := c.leader(wrong.name).must(deposit(wallet.ID{1, 1}, "respelled", 500)); a.BalanceMinor != 500 {
			t.Errorf("the repeat of an acknowledged deposit of 500 leaves %d", a.BalanceMinor)
		}
		if found := right.found(); len(found) > 1 {
			t.Errorf("the copy that was kept stops again: %v", found[1])
		}
	})
}

// The wrong replica restarts while it still waits for the third voter's word.
func TestVerdict_RestartWhileDeciding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, right, wrong, away := bentWhileAway(t, 55)
		poll.Until(t, "both doubt", 5*time.Second, func() bool { return right.doubted() != nil && wrong.doubted() != nil })
		c.restartStopped(wrong)
		if found := wrong.found(); len(found) > 0 {
			t.Fatalf("it had stopped already: %v", found)
		}
		poll.Until(t, "the leader stops", 10*time.Second, func() bool { return len(right.found()) == 1 })
		c.open(away.name)
		if d, _, err := right.verdict(); err == nil || away.group.Leader() != "" {
			t.Errorf("it is decided as %+v, and %q leads", d, away.group.Leader())
		}
	})
}

// Two sound replicas restart, and one of them had not cleared its doubt yet. The other one
// cannot be elected alone, so it applies nothing and answers from its journal.
func TestVerdict_SoundPairRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers := differing(t, 56, func(_ string, f []string) map[string]string { return map[string]string{f[0]: "respelt-1"} })
		wrong := c.nodes[followers[0]]
		poll.Until(t, "the wrong one stops", 5*time.Second, func() bool { return len(wrong.found()) == 1 })
		d := wrong.found()[0]
		c.close(leader.name)
		c.close(followers[1])
		c.open(followers[1])
		leader.undecided = &Difference{Epoch: d.Epoch, Seq: d.Seq, Own: d.Majority}
		c.open(leader.name)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if d, right, err := leader.group.AwaitVerdict(ctx, *leader.undecided); err != nil || !right {
			t.Errorf("the sound replica hears %+v, right %v, %v", d, right, err)
		}
	})
}

// The others have gone on so far that only their journals know the place.
func TestVerdict_ShardHasGoneOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, right, wrong, away := undecided(t, 54)
		c.open(away.name)
		c.close(right.name)
		c.open(right.name)
		leader := c.leader(wrong.name)
		for i := range 3 {
			leader.must(deposit(wallet.ID{1, 1}, fmt.Sprint("d", i), 1))
		}
		settle(3 * time.Second)
		for _, n := range []*simNode{right, away} {
			n.group.View(n.group.machine.hashes.begin) // as after a snapshot
		}
		if d, isRight, err := wrong.verdict(); err != nil || isRight || len(d.Agree) != 2 {
			t.Errorf("the replica that was left behind hears %+v, right %v, %v", d, isRight, err)
		}
	})
}

// The third voter's disk hangs until the other two have stopped. Its late word decides.
func TestVerdict_SlowThird(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 52)
		var bad, stuck atomic.Value
		bad.Store("")
		stuck.Store("")
		free := make(chan struct{})
		c.bend = func(node string, l *raft.Log) {
			if stuck.Load() == node {
				<-free
			}
			respell(map[string]string{bad.Load().(string): "respelt-1"})(node, l)
		}
		leader := c.start()
		wrong := c.other(leader.name)
		slow := c.other(leader.name, wrong.name)
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		c.agree()
		bad.Store(wrong.name)
		stuck.Store(slow.name)
		leader.must(deposit(id, "respelled", 500))
		leader.must(deposit(id, "d2", 1))
		poll.Until(t, "both stop", 4*time.Second, func() bool { return len(leader.found()) == 1 && len(wrong.found()) == 1 })
		close(free)
		for n, want := range map[*simNode]bool{leader: true, wrong: false} {
			if d, right, err := n.verdict(); err != nil || right != want || !slices.Contains(d.Agree, slow.name) {
				t.Errorf("%s hears %+v, right %v, %v", n.name, d, right, err)
			}
		}
	})
}
