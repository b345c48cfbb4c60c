package consensus

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func (n *simNode) bend(skew time.Duration) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.skew = skew
}

func (n *simNode) shardTime() (at time.Time) {
	n.group.View(func(s *wallet.Shard) { at = time.UnixMilli(s.Head().TimeMS) })
	return at
}

// TestGroup_ClockSteps is PROTOCOL 2: a leader whose wall clock jumps ahead
// cannot carry shard time along, and stops leading at the next comparison.
func TestGroup_ClockSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 60)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		leader.bend(8 * time.Hour)
		settle(10 * time.Second)
		leader.must(deposit(id, "d1", 1))
		if ahead := time.Until(leader.shardTime()); ahead.Abs() > time.Second {
			t.Errorf("shard time is %s ahead", ahead)
		}
		poll.Until(t, "another leads", 3*time.Minute, func() bool { return !leader.group.Leads() })
		next := c.leader(leader.name)
		next.must(deposit(id, "d2", 1))
		if ahead := time.Until(next.shardTime()); ahead.Abs() > time.Second {
			t.Errorf("shard time is %s ahead under the next leader", ahead)
		}
	})
}

// TestGroup_PeerClockOff: the first peer to answer has a wrong clock, the other
// a right one; the leader stays.
func TestGroup_PeerClockOff(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		for _, skew := range []time.Duration{8 * time.Hour, -8 * time.Hour} {
			c := newCluster(t, 65)
			leader := c.start()
			c.other(leader.name).bend(skew)
			id := wallet.ID{1, 1}
			leader.must(openWallet(id))
			settle(3 * time.Minute)
			if a := leader.must(deposit(id, "d1", 1)); time.Until(time.UnixMilli(a.TimeMS)).Abs() > time.Second {
				t.Errorf("a peer %s off carries shard time to %s", skew, time.UnixMilli(a.TimeMS).UTC())
			}
			for _, name := range c.names {
				c.close(name)
			}
		}
	})
}

// With a few seconds of drift, the leader stays, and shard time neither stalls nor leaves the
// range of the clocks. With more, two voters cannot tell which of them is right.
func TestGroup_ClocksDrift(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		const drift = 3 * time.Second
		c := newCluster(t, 67)
		c.builds = map[string]uint8{"a": wallet.Version, "b": wallet.Version, "c": wallet.Version}
		leader, id, deposits := c.start(), wallet.ID{1, 1}, 0
		leader.must(openWallet(id))
		check := func(n *simNode, seconds int, limit time.Duration) {
			t.Helper()
			var last time.Time
			for range seconds {
				deposits++
				at := time.UnixMilli(n.must(deposit(id, fmt.Sprint("d", deposits), 1)).TimeMS)
				if time.Until(at).Abs() > limit || !at.After(last) {
					t.Fatalf("at deposit %d, shard time is off by %s and has advanced by %s", deposits, time.Until(at), at.Sub(last))
				}
				last = at
				settle(time.Second)
			}
		}
		leader.bend(-drift)
		c.other(leader.name).bend(drift)
		check(leader, 70, time.Second)

		c.close(leader.name)
		next := c.leader(leader.name)
		check(next, 5, drift)

		next.bend(time.Minute)
		if _, err := next.group.ConfirmClocks(t.Context(), wallet.Meta{Actor: "operator", Reason: "test"}); err == nil {
			t.Error("two clocks that are a minute apart set shard time")
		}
	})
}

// TestGroup_AnchorRenewed: time goes on over many anchors, and over a stretch
// in which no clocks can be compared.
func TestGroup_AnchorRenewed(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 61)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		settle(5 * time.Minute)
		a := leader.must(deposit(id, "d1", 1))
		if off := time.Until(time.UnixMilli(a.TimeMS)); off.Abs() > time.Second {
			t.Errorf("shard time is off by %s", off)
		}
		anchors := 0
		err := leader.journal.Scan(1, 1<<62, func(r journal.Record) error {
			op, err := wallet.DecodeOp(r.Input)
			if _, ok := op.(*wallet.Clock); ok {
				anchors++
			}
			return err
		})
		if err != nil || anchors < 4 {
			t.Errorf("%d anchors in five minutes, %v", anchors, err)
		}
		if c.leader("") != leader {
			t.Error("leadership moved")
		}
	})
}

// TestGroup_ConfirmClocks: all clocks jump by a year under a shard that measured a minute.
// Its time goes on as it did until somebody says why they are right, and the ledger has
// the reason.
func TestGroup_ConfirmClocks(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		const year = 365 * 24 * time.Hour
		// An idle shard stands at its last anchor. The next is due after a minute, and then has to commit.
		const idleLag = time.Minute + 15*time.Second
		c := newCluster(t, 66)
		c.builds = map[string]uint8{"a": wallet.Version, "b": wallet.Version, "c": wallet.Version}
		leader := c.start()
		poll.Until(t, "the newest version", time.Minute, func() bool { return leader.version() == wallet.Version })
		leader.must(openWallet(wallet.ID{1, 1}))
		settle(2 * time.Minute)
		for _, n := range c.nodes {
			n.bend(year)
		}
		settle(3 * time.Minute)
		if ahead := time.Until(leader.shardTime()); ahead.Abs() > idleLag {
			t.Errorf("nobody said why, and shard time is %s ahead", ahead)
		}
		refusal := (*wallet.Refusal)(nil)
		if _, err := leader.group.ConfirmClocks(t.Context(), wallet.Meta{Actor: "operator", Reason: ""}); !errors.As(err, &refusal) || refusal.Code != wallet.CodeInvalid {
			t.Errorf("without a reason: %v", err)
		}
		follower, failed := c.other(leader.name), (*Error)(nil)
		if _, err := follower.group.ConfirmClocks(t.Context(), wallet.Meta{Actor: "operator", Reason: "battery"}); !errors.As(err, &failed) || failed.Code != CodeNotLeader {
			t.Errorf("at a follower: %v", err)
		}
		for range 2 {
			res, err := leader.group.ConfirmClocks(t.Context(), wallet.Meta{Actor: "operator", Reason: "battery"})
			if off := time.Until(time.UnixMilli(res.TimeMS)) - year; err != nil || off.Abs() > time.Second {
				t.Fatalf("confirmed: %v, and shard time is off by %s", err, off)
			}
			rec, err := leader.journal.Get(res.Seq)
			if err != nil {
				t.Fatal(err)
			}
			if op, err := wallet.DecodeOp(rec.Input); err != nil || op.(*wallet.Clock).Reason != "battery" {
				t.Errorf("the ledger has %+v, %v", op, err)
			}
		}
		settle(3 * time.Minute)
		if off := time.Until(leader.shardTime()) - year; off.Abs() > idleLag {
			t.Errorf("minutes later shard time is off by %s", off)
		}
	})
}

// TestGroup_Home: leadership goes home by itself once the home is well, and not
// before.
func TestGroup_Home(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 62)
		leader := c.start()
		home := c.other(leader.name)
		c.home = home.name
		for _, name := range c.names {
			c.close(name)
		}
		for _, name := range c.names {
			if name != home.name {
				c.open(name)
			}
		}
		away := c.leader("")
		c.open(home.name)
		settle(5 * time.Second)
		if c.leader("") != away {
			t.Error("leadership went to a home that just started")
		}
		poll.Until(t, "the home leads", 2*time.Minute, home.group.Leads)
		home.must(openWallet(wallet.ID{1, 1}))
	})
}

// TestOpen_HalfFounded: a crash between raft's first term and the first
// configuration, on all voters at once, does not leave them without one.
func TestOpen_HalfFounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 63)
		for _, name := range c.names {
			s, err := storage.Open(storage.Config{Dir: c.nodes[name].dir, Cluster: testCluster, Node: name, Now: time.Now})
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Group(testShard).SetUint64([]byte("CurrentTerm"), 1); err != nil {
				t.Fatal(err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
		c.start().must(openWallet(wallet.ID{1, 1}))
		c.agree()
	})
}

// TestGroup_Restart: everything stands after all replicas were down, from logs
// and snapshots.
func TestGroup_Restart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 64)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		var last Answer
		for i := range 100 {
			last = leader.must(deposit(id, string(rune('A'+i)), 1))
		}
		for _, name := range c.names {
			c.crash(name, 0)
		}
		for _, name := range c.names {
			c.restart(name)
		}
		leader = c.leader("")
		if a := leader.must(deposit(id, string(rune('A'+99)), 1)); !a.Repeat || a.Hash != last.Hash || a.BalanceMinor != 100 {
			t.Errorf("the last deposit is %+v, was %+v", a.Result, last.Result)
		}
		c.agree()
		checkFatal(t, c)
	})
}
