package consensus

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// balance reads the test wallet on a replica.
func (n *simNode) balance() (minor int64) {
	n.group.View(func(s *wallet.Shard) {
		if w, ok := s.View(wallet.ID{1}); ok {
			minor = w.BalanceMinor
		}
	})
	return minor
}

// withAndWithout runs a history twice: harmed is whether it did the harm that
// it must do without a guard and must not do with one.
func withAndWithout(t *testing.T, seed uint64, history func(c *cluster, leader *simNode) (harmed bool)) {
	for _, guarded := range []bool{false, true} {
		t.Run(fmt.Sprintf("guarded %v", guarded), func(t *testing.T) {
			guardedCluster(t, seed, guarded, func(c *cluster, leader *simNode) {
				c.fill(leader, "before", 3)
				if harmed := history(c, leader); harmed == guarded {
					t.Errorf("harm was done: %v", harmed)
				}
			})
		})
	}
}

// leads waits for whichever of the nodes comes to lead.
func (c *cluster) leads(names ...string) *simNode {
	for start := time.Now(); time.Since(start) < 20*time.Second; settle(10 * time.Millisecond) {
		for _, name := range names {
			if n := c.nodes[name]; c.alive(n) && n.group.Leads() {
				return n
			}
		}
	}
	return nil
}

// A voter acknowledges a deposit, loses its disk, and makes a majority with one
// that never heard of the deposit.
func TestGuard_LostAcknowledgement(t *testing.T) {
	withAndWithout(t, 301, func(c *cluster, leader *simNode) bool {
		witness := c.other(leader.name)
		late := c.other(leader.name, witness.name)
		c.isolate(late.name)
		leader.must(deposit(wallet.ID{1}, "acknowledged", 500))
		before := leader.balance()
		c.crash(leader.name, 0)
		c.crash(witness.name, 0)
		c.replaceFolder(witness.name, "")
		c.rejoin(late.name)
		c.restart(witness.name)
		if heir := c.leads(late.name, witness.name); heir != nil {
			settle(2 * time.Second)
			return heir.balance() < before
		}
		c.mustRefuse(witness.name, strictraft.ErrLostDisk)
		c.restart(leader.name)
		if got := c.leader("").balance(); got != before {
			c.t.Errorf("balance %d, acknowledged were %d", got, before)
		}
		return false
	})
}

// A voter elects one leader, loses its disk, and elects another in the same
// term.
func TestGuard_DoubleVote(t *testing.T) {
	withAndWithout(t, 302, func(c *cluster, first *simNode) bool {
		second := c.other(first.name)
		late := c.other(first.name, second.name)
		c.isolate(late.name)
		// The first leader votes for the second, one term later.
		if err := first.group.raft.LeadershipTransferToServer(raftID(second), raftAddress(second)).Error(); err != nil {
			c.t.Fatal(err)
		}
		if c.leads(second.name) == nil {
			c.t.Fatal("leadership did not move")
		}
		term := second.group.raft.CurrentTerm()
		c.isolate(second.name)
		c.crash(first.name, 0)
		c.replaceFolder(first.name, "")
		c.rejoin(late.name)
		c.net.Cut(late.name, second.name)
		c.net.Cut(second.name, late.name)
		c.restart(first.name)
		heir := c.leads(late.name, first.name)
		if heir == nil {
			c.mustRefuse(first.name, strictraft.ErrLostDisk)
			return false
		}
		return heir.group.raft.CurrentTerm() == term
	})
}

// Two of three disks are lost at once while the third node is down. What is
// left looks like a new cluster, and must not become one.
func TestGuard_FoundingTakesAll(t *testing.T) {
	withAndWithout(t, 303, func(c *cluster, leader *simNode) bool {
		before := leader.group.raft.LastIndex()
		c.crash(leader.name, 0)
		lost := []string{c.other(leader.name).name, ""}
		lost[1] = c.other(leader.name, lost[0]).name
		for _, name := range lost {
			c.crash(name, 0)
			c.replaceFolder(name, "")
		}
		for _, name := range lost {
			c.restart(name)
		}
		if c.leads(lost...) != nil {
			return true
		}
		c.restart(leader.name)
		for _, name := range lost {
			c.mustRefuse(name, strictraft.ErrLostDisk)
		}
		if got := leader.group.raft.LastIndex(); got < before {
			c.t.Errorf("the survivor's log ends at %d, it was at %d", got, before)
		}
		return false
	})
}

// A voter acknowledges a deposit and loses the end of its log, and the leader is gone. The
// third one has no entry of it, but the leader has told it how far that voter was.
func TestGuard_ToldOfAcknowledgement(t *testing.T) {
	guardedCluster(t, 304, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		witness := c.other(leader.name)
		late := c.other(leader.name, witness.name)
		c.net.Isolate(late.name) // hellos have a way of their own
		c.fill(leader, "acknowledged", 3)
		c.crash(leader.name, 0)
		c.close(witness.name)
		c.cutLog(witness)
		c.net.Rejoin(late.name)
		c.restart(witness.name)
		c.mustRefuse(witness.name, strictraft.ErrLostLog)
	})
}

// A voter says hello when its group is founded, and gets no entry. It takes part after its
// next start although not all founders are up.
func TestGuard_FoundedWithoutEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 305)
		c.guarded = true
		c.net.Isolate("c") // hellos have a way of their own
		leader := c.start()
		leader.must(openWallet(wallet.ID{1}))
		c.fill(leader, "without it", 3)
		c.crash("c", 0)
		c.crash(c.other(leader.name, "c").name, 0)
		c.net.Rejoin("c")
		c.restart("c")
		c.leader("").must(deposit(wallet.ID{1}, "with it", 1))
	})
}

// While one voter is away, another gets a new disk under its old name. At the next start of
// all, the one that was away remembers the old disk, and is heard first.
func TestGuard_NewDiskWhileOneWasAway(t *testing.T) {
	guardedCluster(t, 306, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		c.addHost("d")
		c.join("d")
		c.admit("d")
		away := c.other(leader.name, "d").name
		renewed := c.other(leader.name, "d", away).name
		settle(3 * time.Second)
		c.crash(away, 0)
		c.crash(renewed, 0)
		c.replaceFolder(renewed, "")
		c.rejoins = renewed
		c.expel(renewed)
		c.restart(renewed)
		c.admit(renewed)
		settle(3 * time.Second)
		for _, name := range []string{leader.name, "d", renewed} {
			c.crash(name, 0)
		}
		c.restart(away)
		settle(time.Second) // it has asked in vain, and is asked before it asks again
		c.restart(renewed)
		settle(3 * time.Second)
		c.restart(leader.name)
		c.restart("d")
		c.leader("").must(deposit(wallet.ID{1}, "after", 1))
		poll.Until(t, "it takes part", 20*time.Second, c.nodes[renewed].group.TakesPart)
		checkFatal(t, c)
	})
}

// A node comes back with a new disk and gets its shard by a snapshot, which does not say
// since when it is a member. Before it votes, a voter that was away tells of the old disk.
func TestGuard_NewDiskOfALearner(t *testing.T) {
	guardedCluster(t, 307, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		c.addHost("d")
		c.join("d")
		c.admit("d")
		away := c.other(leader.name, "d").name
		renewed := c.other(leader.name, "d", away).name
		settle(3 * time.Second)
		c.crash(away, 0)
		c.crash(renewed, 0)
		c.replaceFolder(renewed, "")
		c.rejoins = renewed
		c.expel(renewed)
		leader = c.leader("")
		c.restart(renewed)
		poll.Until(t, "it hears the others", 20*time.Second, c.nodes[renewed].group.TakesPart)
		c.net.Isolate(renewed) // hellos have a way of their own
		c.change("let it learn", func(ctx context.Context, m *Members) (bool, error) {
			_, err := m.Admit(ctx, renewed)
			return true, err
		})
		c.fill(leader, "without it", 50)
		c.cutLogs(leader, wallet.ID{1}, leader)
		c.net.Rejoin(renewed)
		settle(3 * time.Second)
		rest := []string{leader.name, "d"}
		for _, name := range rest {
			c.isolate(name)
			c.net.Rejoin(name)
		}
		c.net.Isolate(away) // of all hellos only those between the two get through
		c.restart(away)
		settle(3 * time.Second)
		for _, name := range append(rest, away) {
			c.rejoin(name)
		}
		c.admit(renewed)
		checkFatal(t, c)
	})
}

// A replica that has heard nobody takes no part, and stands for no election, although
// another one would vote for it.
func TestGuard_WaitsToBeHeard(t *testing.T) {
	guardedCluster(t, 308, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		deaf := c.other(leader.name)
		c.crash(leader.name, 0)
		c.crash(deaf.name, 0)
		c.isolate(deaf.name)
		c.net.Rejoin(deaf.name) // hellos have a way of their own
		c.restart(deaf.name)
		term := deaf.group.raft.CurrentTerm()
		settle(10 * time.Second)
		if now := deaf.group.raft.CurrentTerm(); now != term || deaf.group.TakesPart() || deaf.group.Leads() {
			t.Errorf("takes part: %v, leads: %v, in term %d after %d", deaf.group.TakesPart(), deaf.group.Leads(), now, term)
		}
		c.rejoin(deaf.name)
		c.leader("").must(deposit(wallet.ID{1}, "after", 1))
	})
}

// After a power loss the nodes start one by one. The first one asks again as soon as there is
// somebody to answer, not when its turn comes.
func TestGuard_HearsWhoCame(t *testing.T) {
	guardedCluster(t, 310, true, func(c *cluster, leader *simNode) {
		first, second := leader.name, c.other(leader.name).name
		for _, n := range c.nodes {
			c.crash(n.name, 0)
		}
		for apart := 10 * time.Second; apart < 11*time.Second; apart += 300 * time.Millisecond {
			c.restart(first)
			settle(apart)
			c.restart(second)
			poll.Until(t, "the first one takes part", 200*time.Millisecond, c.nodes[first].group.TakesPart)
			c.crash(first, 0)
			c.crash(second, 0)
		}
	})
}

// A voter loses the end of its log and hears first one that does not know. It stops when it
// hears another, also where it was not founded with its shard.
func TestGuard_HearsLate(t *testing.T) {
	for _, joined := range []bool{false, true} {
		t.Run(fmt.Sprintf("joined %v", joined), func(t *testing.T) {
			guardedCluster(t, 309, true, func(c *cluster, leader *simNode) {
				c.fill(leader, "before", 3)
				witness := c.other(leader.name)
				late := c.other(leader.name, witness.name)
				c.isolate(late.name)
				c.fill(leader, "acknowledged", 3)
				c.crash(leader.name, 0)
				c.close(witness.name)
				c.cutLog(witness)
				c.rejoin(late.name)
				c.net.Isolate(witness.name) // hellos have a way of their own
				if joined {
					c.rejoins = witness.name
				}
				c.restart(witness.name)
				poll.Until(t, "it takes part", 20*time.Second, witness.group.TakesPart)
				c.restart(leader.name)
				c.mustRefuse(witness.name, strictraft.ErrLostLog)
			})
		})
	}
}

// A shard is stopped in order right after an entry. What its leader heard last counts at the
// next start.
func TestGuard_StoppedInOrder(t *testing.T) {
	guardedCluster(t, 310, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		witness := c.other(leader.name)
		for i := range 3 {
			leader.must(deposit(wallet.ID{1}, fmt.Sprint("last", i), 1))
		}
		c.close(leader.name)
		c.close(witness.name)
		c.cutLog(witness)
		c.net.Isolate(witness.name) // hellos have a way of their own
		c.restart(leader.name)
		c.restart(witness.name)
		c.mustRefuse(witness.name, strictraft.ErrLostLog)
	})
}

// An older build's marks name no voters, and a snapshot stands for the entry that did.
func TestGuard_NamesVotersOfASnapshot(t *testing.T) {
	guardedCluster(t, 311, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 50)
		c.cutLogs(leader, wallet.ID{1}, leader)
		c.close(leader.name)
		store, err := storage.Open(storage.Config{Dir: leader.dir, Cluster: testCluster, Node: leader.name, OnFatal: leader.onFatal, Now: time.Now})
		if err == nil {
			err = errors.Join(store.SetMark("marks/7", []byte(`{"v":1,"config":1,"marks":{}}`)), store.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		c.restart(leader.name)
		if got := leader.group.Hello(Hello{}).Voters; len(got) != 3 {
			t.Errorf("it names the voters %v", got)
		}
	})
}

// A voter with a new disk remembers nothing. To have heard it is not to have heard a majority.
func TestGuard_HearsOneThatForgot(t *testing.T) {
	guardedCluster(t, 312, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		witness := c.other(leader.name)
		empty := c.other(leader.name, witness.name)
		c.crash(leader.name, 0)
		c.crash(empty.name, 0)
		c.replaceFolder(empty.name, "")
		c.close(witness.name)
		c.cutLog(witness)
		c.restart(witness.name)
		c.restart(empty.name)
		c.mustRefuse(empty.name, strictraft.ErrLostDisk)
		settle(3 * time.Second)
		if witness.group.TakesPart() {
			t.Error("it takes part")
		}
		c.restart(leader.name)
		c.mustRefuse(witness.name, strictraft.ErrLostLog)
	})
}

// A node is back with an empty disk before it was taken out. It waits, and takes part as
// soon as the others have forgotten its old disk.
func TestGuard_WaitsForItsRemoval(t *testing.T) {
	guardedCluster(t, 313, true, func(c *cluster, leader *simNode) {
		c.fill(leader, "before", 3)
		victim := c.other(leader.name)
		c.crash(victim.name, 0)
		c.replaceFolder(victim.name, "")
		c.rejoins = victim.name
		c.restart(victim.name)
		settle(3 * time.Second)
		if victim.group.TakesPart() {
			t.Error("it takes part beside what is remembered of its old disk")
		}
		c.expel(victim.name)
		poll.Until(t, "it takes part", 20*time.Second, victim.group.TakesPart)
		checkFatal(t, c)
	})
}

// A leader is elected and dies at once. It still knows who voted in its term.
func TestGuard_RemembersVotesAtOnce(t *testing.T) {
	guardedCluster(t, 314, true, func(c *cluster, first *simNode) {
		c.fill(first, "before", 3)
		second := c.other(first.name)
		if err := first.group.raft.LeadershipTransferToServer(raftID(second), raftAddress(second)).Error(); err != nil {
			t.Fatal(err)
		}
		if c.leads(second.name) == nil {
			t.Fatal("leadership did not move")
		}
		term := second.group.raft.CurrentTerm()
		c.crash(second.name, 0)
		c.isolate(second.name)
		c.restart(second.name)
		if m := second.group.Hello(Hello{}).Marks[first.name]; m.Term != term {
			t.Errorf("it remembers term %d of %s, which voted in %d", m.Term, first.name, term)
		}
	})
}
