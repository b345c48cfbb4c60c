package consensus

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/wallet"
)

// quick are the timers of a LAN without a measurement.
func quick() Timers {
	t := testTimers()
	t.Heartbeat, t.Election, t.Lease = 150*time.Millisecond, 150*time.Millisecond, 150*time.Millisecond
	return t
}

func (c *cluster) allTimers(t Timers) {
	for _, name := range c.names {
		c.timers[name] = t
	}
}

// distance sets how long packets travel between any two nodes.
func (c *cluster) distance(delay time.Duration) {
	for i, a := range c.names {
		for _, b := range c.names[:i] {
			c.net.SetLink(a, b, simnet.Path{Delay: delay, Jitter: delay / 5})
		}
	}
}

// apart lays all nodes as far from each other, with the timers that fit.
func (c *cluster) apart(delay time.Duration) Timers {
	timers := quick()
	path := simnet.Path{Delay: delay}
	if rtt := 2 * delay; rtt > 10*time.Millisecond {
		timers.Heartbeat, timers.Lease = FitHeartbeat(rtt+4*time.Millisecond), FitLease(rtt+4*time.Millisecond)
		timers.Election, path.Jitter = timers.Heartbeat, 2*time.Millisecond
	}
	c.allTimers(timers)
	for i, a := range c.names {
		for _, b := range c.names[i+1:] {
			c.net.SetLink(a, b, path)
		}
	}
	return timers
}

// gap measures how long a shard answers nothing after a fault: from then to the
// first operation that another node acknowledges.
func (c *cluster) gap(id wallet.ID, victim string, fault func()) time.Duration {
	c.t.Helper()
	start := time.Now()
	fault()
	for i := 0; ; i++ {
		for _, name := range c.names {
			n := c.nodes[name]
			if name == victim || !c.alive(n) || !n.group.Leads() {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			_, err := n.group.Submit(ctx, Propose(id, &wallet.Read{Wallet: id}))
			cancel()
			if err == nil {
				return time.Since(start)
			}
		}
		if time.Since(start) > time.Minute {
			c.t.Fatal("no leader within a minute")
		}
		settle(time.Millisecond)
	}
}

func median(d []time.Duration) time.Duration {
	slices.Sort(d)
	return d[len(d)/2]
}

// rounds repeats a fault against whoever leads and returns the gaps.
func (c *cluster) rounds(n int, id wallet.ID, fault func(name string), mend func(name string)) []time.Duration {
	c.t.Helper()
	var gaps []time.Duration
	for range n {
		leader := c.leader("")
		// Not always the same moment between two heartbeats.
		c.warm()
		settle(time.Second + time.Duration(c.rand.IntN(50_000))*time.Microsecond)
		if !leader.group.Leads() {
			leader = c.leader("")
		}
		gaps = append(gaps, c.gap(id, leader.name, func() { fault(leader.name) }))
		mend(leader.name)
		settle(time.Second)
	}
	return gaps
}

func (c *cluster) wallet(id wallet.ID) {
	c.t.Helper()
	c.leader("").must(openWallet(id))
}

// A killed process is noticed by its port, on a LAN and over a wide area, and
// faster than by any timer.
func TestGroup_DeathHint(t *testing.T) {
	for name, tc := range map[string]struct {
		delay  time.Duration
		hints  bool
		median time.Duration
		worst  time.Duration
	}{
		"LAN":              {200 * time.Microsecond, true, 120 * time.Millisecond, 200 * time.Millisecond},
		"LAN by timers":    {200 * time.Microsecond, false, 300 * time.Millisecond, 600 * time.Millisecond},
		"100 ms":           {50 * time.Millisecond, true, 1000 * time.Millisecond, 1800 * time.Millisecond},
		"100 ms by timers": {50 * time.Millisecond, false, 1300 * time.Millisecond, 1800 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "LAN" {
				tier.CI(t)
			}
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 250)
				c.noHints = !tc.hints
				c.apart(tc.delay)
				c.start()
				id := wallet.ID{1, 1}
				c.wallet(id)
				gaps := c.rounds(8, id, c.kill, c.revive)
				middle := median(gaps)
				t.Logf("median %s, from %s to %s", middle, gaps[0], gaps[len(gaps)-1])
				if worst := gaps[len(gaps)-1]; middle > tc.median || worst > tc.worst {
					t.Errorf("median %s, worst %s, want %s and %s: %v", middle, worst, tc.median, tc.worst, gaps)
				}
				c.agree()
			})
		})
	}
}

// The best candidate is often in the leader's own region. It gives up on the leader sooner than
// the distant voters do, which must not make it late.
func TestGroup_FailoverBesideTheLeader(t *testing.T) {
	tier.CI(t)
	const rtt = 100 * time.Millisecond
	timeout := FitHeartbeat(rtt + rtt/4) // the peaks of a busy machine
	for fault, want := range map[string]time.Duration{"kill": timeout, "freeze": timeout + 2*rtt} {
		t.Run(fault, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 252)
				for _, name := range []string{"b2", "c2"} { // c and c2 win ties, so they take turns
					c.names = append(c.names, name)
					c.net.AddHost(name)
					c.nodes[name] = &simNode{c: c, name: name, dir: filepath.Join(c.dir, name)}
				}
				timers := c.apart(rtt / 2)
				timers.Lease = leastSpreadLease
				c.allTimers(timers)
				c.net.SetLink("c", "c2", simnet.Path{Delay: time.Millisecond})
				c.net.SetLink("b", "b2", simnet.Path{Delay: time.Millisecond})
				retime := func(name string) { c.nodes[name].group.Retime(Timing{timeout, timeout, timeout}) }
				c.start()
				for _, name := range c.names {
					retime(name)
				}
				id := wallet.ID{1, 1}
				c.wallet(id)
				inject, mend := c.net.Isolate, c.net.Rejoin
				if fault == "kill" {
					inject, mend = c.kill, func(name string) { c.revive(name); retime(name) }
				}
				var gaps []time.Duration
				c.rounds(10, id, func(lost string) {
					start := time.Now()
					inject(lost)
					poll.Until(t, "an election", time.Minute, func() bool {
						return slices.ContainsFunc(c.names, func(name string) bool { return name != lost && c.nodes[name].group.isRaftLeader() })
					})
					gaps = append(gaps, time.Since(start))
				}, mend)
				if median(gaps) > want {
					t.Errorf("without a leader for %v, want a median of at most %s", gaps, want)
				}
				c.agree()
			})
		})
	}
}

// A frozen leader, one behind a black hole and one cut off one way leave no
// evidence: the timers decide, and what is acknowledged stays.
func TestGroup_NoHintWithoutEvidence(t *testing.T) {
	tier.CI(t)
	for name, tc := range map[string]struct {
		delay, worst time.Duration
	}{
		"LAN": {200 * time.Microsecond, 300 * time.Millisecond}, "100 ms": {50 * time.Millisecond, 1200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 251)
				timers := c.apart(tc.delay)
				c.start()
				id := wallet.ID{1, 1}
				c.wallet(id)
				gaps := c.rounds(10, id, c.net.Isolate, c.net.Rejoin)
				for _, gap := range gaps {
					if gap < timers.Heartbeat {
						t.Errorf("a leader cut off was deposed after %s, before its time", gap)
					}
				}
				t.Logf("cut off: median %s, worst %s", median(gaps), slices.Max(gaps))
				if worst := slices.Max(gaps); worst > tc.worst {
					t.Errorf("%s without a leader", worst)
				}
				c.agree()
			})
		})
	}
}

// A leader that is well is deposed by nothing that others say of its end:
// forged ICMP, stale evidence, a one-way cut that lets its heartbeats through.
func TestGroup_HealthyLeaderStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 252)
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		term := leader.group.raft.CurrentTerm()
		followers := slices.DeleteFunc(slices.Clone(c.names), func(n string) bool { return n == leader.name })
		steady := func(what string) {
			t.Helper()
			if now := leader.group.raft.CurrentTerm(); now != term || !leader.group.Leads() {
				t.Fatalf("%s: the leader of term %d was deposed, the term is %d", what, term, now)
			}
		}

		c.mu.Lock()
		c.forged = map[string]bool{leader.name: true}
		c.mu.Unlock()
		for range 200 {
			for _, f := range followers {
				c.nodes[f].group.Suspect(leader.name)
			}
			settle(10 * time.Millisecond)
		}
		steady("forged evidence everywhere")

		// One follower's packets do not get through, but it hears the leader.
		c.net.Cut(followers[0], leader.name)
		settle(5 * time.Second)
		c.net.Heal(followers[0], leader.name)
		steady("forged evidence and a one-way cut")

		// One follower hears nothing and believes in the leader's end; the other
		// one knows better, though the evidence is forged there too. In the end
		// the deaf one asks for votes, which its peers refuse.
		c.net.Cut(leader.name, followers[0])
		settle(5 * time.Second)
		steady("forged evidence at a follower that hears nothing")
		c.net.Heal(leader.name, followers[0])
		settle(2 * time.Second)
		c.mu.Lock()
		c.forged = nil
		c.mu.Unlock()
		c.leader("").must(deposit(id, "after", 1))
		c.agree()
	})
}

// A leader that comes back on its port within milliseconds does not lead; it
// says so itself, and is no obstacle. One that is elected again is not deposed
// by what its former process left behind.
func TestGroup_RestartWithinMilliseconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 253)
		c.allTimers(quick())
		c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		for range 10 {
			leader := c.leader("")
			settle(time.Second)
			start := time.Now()
			c.kill(leader.name)
			settle(3 * time.Millisecond)
			c.revive(leader.name)
			next := c.leader("")
			gap := time.Since(start)
			if gap > 600*time.Millisecond {
				t.Errorf("%s until a leader answered", gap)
			}
			term := next.group.raft.CurrentTerm()
			settle(3 * time.Second)
			if now := next.group.raft.CurrentTerm(); now != term {
				t.Errorf("the new leader was deposed: term %d, then %d", term, now)
			}
		}
		c.agree()
	})
}

// With one survivor of three there is no second observer and no majority: the
// hint does nothing, and the vote finds nobody.
func TestGroup_LoneSurvivorStandsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 254)
		c.allTimers(quick())
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		last := c.other(leader.name)
		gone := c.other(leader.name, last.name)
		c.kill(gone.name)
		settle(2 * time.Second)
		before := last.group.raft.CurrentTerm()
		c.kill(leader.name)
		settle(5 * time.Second)
		if now := last.group.raft.CurrentTerm(); now != before || last.group.Leads() {
			t.Errorf("a lone survivor raised the term from %d to %d", before, now)
		}
		c.revive(gone.name)
		c.leader(leader.name).must(deposit(id, "two again", 1))
		c.revive(leader.name)
		c.agree()
	})
}

func TestTestimony_Form(t *testing.T) {
	q := question{kind: askDisk, leader: "eu-west-1", term: 1<<40 + 7}
	if got, err := decodeQuestion(q.encode()); err != nil || got != q {
		t.Errorf("question %+v became %+v, %v", q, got, err)
	}
	a := testimony{term: 9, leading: true, gone: true, slow: true, leaving: true, silent: true, replaying: true, readiness: readinessServing, lastTerm: 8, lastIndex: 1 << 50}
	if got, err := decodeTestimony(a.encode()); err != nil || got != a {
		t.Errorf("testimony %+v became %+v, %v", a, got, err)
	}
	for _, b := range [][]byte{nil, {1}, {2, 0, 0, 0, 0, 0, 0, 0, 0, 0}, a.encode()[:25], append(a.encode(), 0)} {
		if _, err := decodeTestimony(b); err == nil {
			t.Errorf("testimony %v was read", b)
		}
	}
	for _, b := range [][]byte{nil, {1, 1}, {2, 1, 0, 0, 0, 0, 0, 0, 0, 0}, {1, 4, 0, 0, 0, 0, 0, 0, 0, 0}} {
		if _, err := decodeQuestion(b); err == nil {
			t.Errorf("question %v was read", b)
		}
	}
}
