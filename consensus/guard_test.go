package consensus

import (
	"bytes"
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

// fill commits some deposits and lets the marks spread.
func (c *cluster) fill(leader *simNode, name string, n int) {
	c.t.Helper()
	for i := range n {
		leader.must(deposit(wallet.ID{1}, fmt.Sprintf("%s-%d", name, i), 1))
	}
	settle(3 * time.Second)
}

func TestGuard_Permits(t *testing.T) {
	cases := map[string]func(c *cluster, leader *simNode){
		"a restart": func(c *cluster, leader *simNode) {
			other := c.other(leader.name)
			c.close(other.name)
			leader.must(deposit(wallet.ID{1}, "while down", 5))
			c.open(other.name)
		},
		"a cold start of all": func(c *cluster, _ *simNode) {
			for _, name := range c.names {
				c.crash(name, 0)
			}
			for _, name := range c.names {
				c.restart(name)
			}
		},
		"a cold start with one down": func(c *cluster, leader *simNode) {
			for _, name := range c.names {
				c.crash(name, 0)
			}
			for _, name := range c.names {
				if name != leader.name {
					c.restart(name)
				}
			}
			c.leader("")
			c.restart(leader.name)
		},
		"a log that was truncated by a newer term": func(c *cluster, leader *simNode) {
			c.isolate(leader.name)
			// Two entries that only the old leader has.
			for i := range 2 {
				_, _ = leader.submit(deposit(wallet.ID{1}, fmt.Sprintf("lost-%d", i), 1))
			}
			c.leader(leader.name).must(deposit(wallet.ID{1}, "kept", 1))
			c.rejoin(leader.name)
			c.leader("")
			settle(3 * time.Second)
			c.crash(leader.name, 0)
			c.restart(leader.name)
		},
		"the start counts of copies, which v0.5.0 stored": func(c *cluster, _ *simNode) {
			for _, name := range c.names {
				n := c.nodes[name]
				c.close(name)
				store, err := storage.Open(storage.Config{Dir: n.dir, Cluster: testCluster, Node: name, OnFatal: n.onFatal, Now: time.Now})
				if err != nil {
					c.t.Fatal(err)
				}
				clean, _ := store.Mark("marks/7")
				stuck := bytes.ReplaceAll(clean, []byte(`"boot":0,"run":""`), []byte(`"boot":99,"run":"copy"`))
				if err := errors.Join(store.SetMark("marks/7", stuck), store.Close()); err != nil || bytes.Equal(stuck, clean) {
					c.t.Fatalf("no start count was planted in %s: %v", clean, err)
				}
			}
			for _, name := range c.names {
				c.open(name)
			}
		},
		"one after the other": func(c *cluster, _ *simNode) {
			for _, name := range c.names {
				c.crash(name, 0)
				settle(time.Second)
				c.restart(name)
				c.leader("")
			}
		},
	}
	seed := uint64(100)
	for name, fn := range cases {
		seed++
		t.Run(name, func(t *testing.T) {
			guardedCluster(t, seed, true, func(c *cluster, leader *simNode) {
				c.fill(leader, "before", 5)
				fn(c, leader)
				c.leader("").must(deposit(wallet.ID{1}, "after", 5))
				poll.Until(t, "all take part", 20*time.Second, func() bool {
					for _, name := range c.names {
						if n := c.nodes[name]; !n.group.TakesPart() {
							return false
						}
					}
					return true
				})
				for _, name := range c.names {
					if fatal := c.nodes[name].fatals(); len(fatal) > 0 {
						t.Errorf("%s stopped: %v", name, fatal)
					}
				}
				c.agree()
			})
		})
	}
}

func TestGuard_Refuses(t *testing.T) {
	cases := map[string]struct {
		harm   func(c *cluster, victim *simNode)
		reason error
	}{
		"a lost disk": {func(c *cluster, victim *simNode) {
			c.crash(victim.name, 0)
			c.replaceFolder(victim.name, "")
			c.restart(victim.name)
		}, strictraft.ErrLostDisk},
		"an older copy that ran since": {func(c *cluster, victim *simNode) {
			c.close(victim.name)
			c.leader(victim.name) // after this election, the copy differs only in its log
			c.open(victim.name)
			c.fill(c.leader(""), "new term", 1)
			c.close(victim.name)
			kept := c.copyFolder(victim.name)
			c.open(victim.name)
			c.fill(c.leader(""), "more", 3)
			c.crash(victim.name, 0)
			c.replaceFolder(victim.name, kept)
			c.restart(victim.name)
		}, strictraft.ErrLostLog},
		"a log cut short": {func(c *cluster, victim *simNode) {
			c.close(victim.name)
			c.cutLog(victim)
			c.open(victim.name)
		}, strictraft.ErrLostLog},
	}
	seed := uint64(200)
	for name, tc := range cases {
		seed++
		for _, leads := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/leads %v", name, leads), func(t *testing.T) {
				guardedCluster(t, seed, true, func(c *cluster, leader *simNode) {
					c.fill(leader, "before", 5)
					victim := leader
					if !leads {
						victim = c.other(leader.name)
					}
					tc.harm(c, victim)
					c.mustRefuse(victim.name, tc.reason)
					c.leader(victim.name).must(deposit(wallet.ID{1}, "after", 5))
				})
			})
		}
	}
}

// Two disks return to snapshots of different ages while the only voter that knows better is down.
// The newer disk can tell that the older one has lost entries, so it must not rely on its word.
func TestGuard_TwoDisksRollBack(t *testing.T) {
	guardedCluster(t, 246, true, func(c *cluster, _ *simNode) {
		kept := map[string]string{}
		for _, name := range []string{"a", "b"} {
			c.close(name)
			kept[name] = c.copyFolder(name)
			c.open(name)
			c.fill(c.leader(""), "after the snapshot of "+name, 3)
		}
		for _, name := range c.names {
			c.crash(name, 0)
		}
		for _, name := range []string{"a", "b"} {
			c.replaceFolder(name, kept[name])
			c.restart(name)
		}
		poll.Until(t, "a is refused", 20*time.Second, func() bool { return len(c.nodes["a"].fatals()) > 0 })
		settle(3 * time.Second) // b polls at least once a second
		if c.nodes["b"].group.TakesPart() {
			t.Fatal("b takes part, although only a disk that it knows to be outdated has responded")
		}
		c.restart("c")
		poll.Until(t, "b is refused", 20*time.Second, func() bool { return len(c.nodes["b"].fatals()) > 0 })
	})
}

// TestGuard_AfterInstall: a replica whose log is empty behind the snapshot it
// installed has all that is remembered of it, also after a restart with nothing
// new in between.
func TestGuard_AfterInstall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 247)
		c.guarded, c.kind = true, storage.LogSegments
		leader := c.start()
		id := wallet.ID{1}
		leader.must(openWallet(id))
		away := c.other(leader.name)
		c.crash(away.name, 0)
		settle(3 * time.Second) // no call is on its way to it any more, with entries that it could do with
		for i := range 100 {
			leader.must(deposit(id, fmt.Sprintf("d%d", i), 1))
		}
		c.cutLogs(leader, id, leader)
		c.restart(away.name)
		c.agree()
		if last, err := away.store.Group(testShard).LastIndex(); err != nil || last != 0 {
			t.Fatalf("the log ends at %d, %v: it has more than the snapshot", last, err)
		}
		settle(3 * time.Second) // the others store what they remember
		c.close(away.name)
		c.restart(away.name)
		poll.Until(t, "the replica takes part again", 10*time.Second, func() bool { return away.group.TakesPart() })
		leader.must(deposit(id, "after", 1))
		c.agree()
		if f := away.fatals(); len(f) != 0 {
			t.Error(f)
		}
	})
}
